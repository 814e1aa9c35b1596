/** `agentq commit -m MSG [--amend] [PATH…]` */
import { isAbsolute, relative, resolve } from "node:path";
import { addedAndDeleted } from "../../src/landing/client/commands/presentation.ts";
import { counted } from "../../src/platform/format.ts";
import { currentDirectory } from "../../src/platform/fs/directory.ts";
import type { CommandModule } from "../args/spec.ts";
import { command } from "../client-command.ts";
import { shortOid } from "../../src/git/objects/oid.ts";

export const { run }: CommandModule = command(async ({ client, context, args, options, print }) => {
  // Paths start at the current directory, unless --repo names a clone somewhere else.
  const fromHere = (path: string): string => {
    const here = currentDirectory();
    const way = relative(context.repository().workTree ?? here, here);
    return path === "" || isAbsolute(way) || /^\.\.($|[/\\])/.test(way)
      ? path
      : resolve(here, path);
  };
  const document = await client.commit({ ...options, paths: args.map(fromHere) });
  const { amended, commit, files, subject } = document;
  const count = `${counted(files.length, "file")} changed`;
  const made = `${amended ? "amended as" : "committed"} ${shortOid(commit)}: ${subject} (${count})`;
  const { objects } = context.repository();
  print(document, () => [made, ...addedAndDeleted(document, objects)].join("\n"));
  return 0;
});
