/** The text output of `status --worktrees`. */
import { shownPath } from "../../src/git/paths/path-quote.ts";
import type { WorktreesDocument } from "../../src/landing/client/commands/schemas.ts";
import { counted, formatDuration } from "../../src/platform/format.ts";
import { escapeLine } from "./escape.ts";
import { describeTask } from "./status-own.ts";
import { paragraphs } from "./status.ts";
import { table, truncate } from "./table.ts";

const MAX_OVERLAPS = 20;

/** Lines are cut to `columns`, except for commands and paths. */
export function describeWorktrees(
  { branch, worktrees, orphaned, overlaps }: WorktreesDocument,
  columns: number,
  now = Date.now(),
): string {
  const rows = worktrees.flatMap((worktree) => {
    const { name, state, changedAt } = worktree;
    const [first = "-", ...rest] = describeWork(worktree, branch);
    const age = changedAt === null ? "-" : formatDuration(now - changedAt);
    return [[name, state, age, first], ...rest.map((line) => ["", "", "", line])];
  });
  const shared = overlaps.slice(0, MAX_OVERLAPS).map(({ path, worktrees }) =>
    `${shownPath(path)}: ${worktrees.join(", ")}`
  );
  if (overlaps.length > MAX_OVERLAPS) {
    shared.push(`and ${overlaps.length - MAX_OVERLAPS} more, which --json lists`);
  }
  const fit = (line: string): string => truncate(line, columns);
  return paragraphs([
    table(["WORKTREE", "STATE", "AGE", "TASK"], rows).map(fit),
    block("Open tasks of removed worktrees:", orphaned.map((task) => describeTask(task, branch)))
      .map(fit),
    block("Changed in more than one worktree:", shared),
    block(
      "To remove the finished ones, with their ignored files, run:",
      worktrees.flatMap(({ remove }) => remove ?? []),
    ),
  ]).join("\n");
}

const block = (heading: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : [heading, ...lines.map((line) => `  ${escapeLine(line)}`)];

function describeWork(
  { tasks, unsubmitted, uncommitted, drafts }: WorktreesDocument["worktrees"][number],
  branch: string,
): string[] {
  const lines = tasks.map((task) => describeTask(task, branch));
  if (unsubmitted.length > 0) {
    lines.push(`${counted(unsubmitted.length, "commit")}: ${unsubmitted[0]}`);
  }
  if (uncommitted > 0) lines.push(counted(uncommitted, "uncommitted file"));
  return [...lines, ...drafts.map((name) => `draft ${name}`)];
}
