/** `agentq init` */
import type { CommandModule } from "../args/spec.ts";
import { command } from "../client-command.ts";
import { escapeLine } from "../output/escape.ts";

export const init: CommandModule = command(async ({ client, options, print }) => {
  const document = await client.init(options);
  const { files, checks, hosted, origin } = document;
  const hasWritten = files.some(({ action }) => action === "created" || action === "appended");
  print(document, () =>
    [
      ...files.map(({ action, path }) => `${action.padEnd(8)}  ${path}`),
      ...checks.map((check) => `Required check: ${escapeLine(check)}`),
      ...hosted
        ? [
          `Required on ${hosted.host}: ${escapeLine(hosted.checks.join(", ")) || "a pull request"}`,
        ]
        : [],
      ...origin
        ? [
          `This repository had no remote, so origin is now ${escapeLine(origin.path)}`,
          `Work lands on its branch ${origin.branch}. agentq sync brings it into a worktree.`,
        ]
        : [],
      hasWritten
        ? 'Review these files, then land them: agentq submit -m "Set up agentq"'
        : origin
        ? "The files were set up already."
        : "Nothing was changed.",
    ].join("\n"));
  return 0;
});
