/** `agentq scrub [REV] [--accept ID…]` */
import { describeScrub } from "../output/secrets.ts";
import type { CommandModule } from "../args/spec.ts";
import { command } from "../client-command.ts";

export const { run }: CommandModule = command(async ({ client, args, options, print }) => {
  const document = await client.scrub({ ...options, revision: args[0] });
  print(document, () => describeScrub(document, { ...options, revision: args[0] }));
  return 0;
});
