/** `agentq approve TICKET` */
import { createInterface } from "node:readline";
import { isatty } from "node:tty";
import type { Review } from "../../src/landing/client/commands/mod.ts";
import type { CommandModule } from "../args/spec.ts";
import { command, exitOf, targetOf, ticketOrTask } from "../client-command.ts";
import { escapeLine } from "../output/escape.ts";
import { printPatch } from "./diff.ts";
import { shortOid } from "../../src/git/objects/oid.ts";

export const { run }: CommandModule = command(
  async ({ context, client, args, flags, options, print, describe }) => {
    async function onReview(review: Review): Promise<boolean> {
      printPatch(review.patch);
      print(null, () => describeReview(review));
      if (flags.yes || !isatty(0) || !isatty(1)) return false;
      print(null, () => "Approve it? [y/N]");
      return /^y(es)?$/i.test((await readLine(context.signal)).trim());
    }
    const [target, rest] = targetOf(args[0], options);
    const document = await client.approve(
      typeof target === "object" ? target : ticketOrTask(args[0]),
      {
        ...rest,
        ...(!context.json && { onReview }),
        onResult: (result) => print(result, (room) => describe(result, { room })),
      },
    );
    return document.outcome === "queued" && flags["no-wait"] ? 0 : exitOf(document);
  },
  "no check output",
);

/** It follows the patch, so that it is still on the screen with the question. */
function describeReview({ ticket, candidate, branch, subject, files, verifyCmd }: Review): string {
  return [
    "",
    `ticket ${ticket} for ${branch}: ${shortOid(candidate)} ${subject ?? ""}`,
    ...files.map((path) => `  needs approval: ${path}`),
    ...verifyCmd === null ? [] : [`  also runs its own check: ${verifyCmd}`],
  ].map(escapeLine).join("\n");
}

/** Empty at the end of the input. */
async function readLine(signal: AbortSignal): Promise<string> {
  const lines = createInterface({ input: process.stdin, terminal: false, signal });
  const line = await new Promise<string>((resolve) => {
    lines.once("line", resolve).once("close", () => resolve(""));
  });
  lines.close();
  signal.throwIfAborted();
  return line;
}
