/** Everybody's tasks that have stopped, for `status` and `wait --all`. */
import type { OpenTask } from "../../src/landing/client/presentation.ts";
import { formatDuration } from "../../src/platform/format.ts";
import { table, truncate } from "./table.ts";

const MAX_LISTED = 40;
const MAX_TITLE = 50;

/** The waiting ones are left to the table of tickets. */
export function describeOpenTasks(all: readonly OpenTask[], now: number): string[] {
  const tasks = all.filter(({ needs }) => needs !== null);
  if (tasks.length === 0) return [];
  const rows = tasks.slice(0, MAX_LISTED).map((task) => [
    String(task.number),
    task.needs!,
    task.worktree ?? task.author ?? "-",
    truncate(task.title, MAX_TITLE),
    nextFor(task, now),
  ]);
  const more = tasks.length - rows.length;
  return [
    "open tasks:",
    ...table(["TASK", "NEEDS", "FROM", "TITLE", "NEXT"], rows),
    ...more > 0 ? [`and ${more} more, which --json lists`] : [],
  ];
}

function nextFor({ claimedBy, reservedUntil, command, parent }: OpenTask, now: number): string {
  if (claimedBy === null) return command ?? `waits for task ${parent}`;
  return `${claimedBy.replace(/ <.*/, "")} is repairing it, for up to ${
    formatDuration(reservedUntil! - now)
  }`;
}

/** As text names one of this clone's tasks. */
export const taskLabel = (name: string, number: number | undefined): string =>
  number === undefined ? name : `task ${number}`;
