/** `agentq show TICKET`, `agentq show COMMIT` */
import type { CommandModule } from "../args/spec.ts";
import { command, targetOf } from "../client-command.ts";
import { describeCommit, describeLog, describeTicket } from "../output/show.ts";
import { printPatch } from "./diff.ts";

export const { run }: CommandModule = command(
  async ({ context, client, args, flags, options, print }) => {
    let patch: Uint8Array | undefined;
    const [target, rest] = targetOf(args[0], options);
    await client.show(target, {
      ...rest,
      onPatch: (bytes) => patch = bytes,
      onResult: (document) =>
        print(
          document,
          () =>
            document.schema === "agentq.show-commit/1"
              ? describeCommit(document)
              : (flags.log ? describeLog : describeTicket)(document),
        ),
    });
    if (patch && !context.json) {
      printPatch(patch);
    }
    return 0;
  },
);
