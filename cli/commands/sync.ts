/** `agentq sync [--abort | --discard | --set-aside COMMIT…]` */
import { taskOrTicketName } from "../../src/landing/client/commands/presentation.ts";
import type { SyncDocument } from "../../src/landing/client/commands/schemas.ts";
import type { CommandModule } from "../args/spec.ts";
import { command } from "../client-command.ts";
import { escapeLine } from "../output/escape.ts";
import { shortOid } from "../../src/git/objects/oid.ts";

export const { run }: CommandModule = command(async ({ client, options, print }) => {
  const document = await client.sync(options);
  print(document, () => [describe(document), ...unlandedLines(document)].join("\n"));
  return document.outcome === "conflict" ? 1 : 0;
});

const LISTED = 10;

function unlandedLines({ unlanded: all = [], setAside }: SyncDocument): string[] {
  const tasks = [
    ...new Set(all.flatMap(({ task, number }) => task ? taskOrTicketName(number, task) : [])),
  ]
    .reverse();
  const stack = tasks.length === 0 ? [] : [`these tasks have not landed yet: ${tasks.join(", ")}`];
  const unlanded = all.filter(({ task }) => task === undefined);
  if (unlanded.length === 0) return stack;
  return [
    ...stack,
    "these commits have not landed, and are part of your next submit:",
    ...unlanded.slice(0, LISTED).map(({ commit, subject }) => `  ${shortOid(commit)} ${subject}`),
    ...unlanded.length > LISTED ? [`  and ${unlanded.length - LISTED} more`] : [],
    `To abandon one that you no longer want, run ${setAside}`,
  ].map((line) => escapeLine(line));
}

function describe(document: SyncDocument): string {
  const { outcome, onTicket, head, conflicts, hint, saved } = document;
  const upstream = onTicket === undefined ? document.upstream : `ticket ${onTicket}`;
  const at = head ? shortOid(head) : undefined;
  switch (outcome) {
    case "up-to-date":
      return `already up to date with ${upstream}`;
    case "fast-forward":
      return `fast-forwarded to ${upstream} (${at})`;
    case "moved":
      return `your commits have landed; moved to ${upstream} (${at})`;
    case "merged":
      return `merged ${upstream ?? "the branch"} as ${at}`;
    case "rebuilt":
      return `rebuilt your own commits on ${upstream} (${at}); the old ones are saved as ${saved}`;
    case "aborted":
      return `aborted the merge; back at ${at}`;
    case "discarded":
      return `started again from ${upstream} (${at}); ` +
        (saved ? `your work is saved as ${saved}` : "there was no work to save");
    case "conflict":
      return [
        upstream === null ? "a merge is still in progress" : `merging ${upstream} has conflicts`,
        ...conflicts.map(({ path, message }) => escapeLine(`  ${path}: ${message}`)),
        ...saved ? [`your commits are saved as ${saved}`] : [],
        escapeLine(`hint: ${hint}`),
      ].join("\n");
  }
}
