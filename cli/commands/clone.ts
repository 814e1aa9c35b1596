/** `agentq clone URL [DIR]` */
import type { CommandModule } from "../args/spec.ts";
import { command } from "../client-command.ts";
import { shortOid } from "../../src/git/objects/oid.ts";

export const { run }: CommandModule = command(async ({ client, args, options, print }) => {
  const document = await client.clone(args[0]!, { ...options, directory: args[1] });
  const { branch, head, directory } = document;
  const at = head === null ? "" : ` at ${shortOid(head)}`;
  print(document, () => `cloned ${branch}${at} into ${directory}`);
  return 0;
});
