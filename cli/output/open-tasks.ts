/** The list of open tasks in `status` and `wait --all`: one row for each, under a heading that says what it needs. */
import type { TaskStatusDocument } from "../../src/landing/client/commands/presentation.ts";
import { formatDuration, widthOf } from "../../src/platform/format.ts";
import { escapeLine } from "./escape.ts";
import { fittedTable, shortAge } from "./table.ts";

const HEADINGS = {
  person: "Needs a person",
  repair: "Needs a repair",
  queue: "In the queue",
} as const;
const MAX_STOPPED = 40;
/** A note that needs more of the terminal gets a line of its own, because a command must stay whole. */
const NOTE_SHARE = 0.25;
const MIN_COLUMNS_WITH_NOTES = 64;

export interface TaskRow {
  readonly section: keyof typeof HEADINGS;
  readonly number: number;
  readonly state: string;
  readonly from: string;
  readonly title: string;
  readonly since: number | null;
  /** The command that moves it on, or what it waits for. */
  readonly note: string;
}

/** The tasks that have no ticket in the queue. */
export function stoppedRows(all: readonly TaskStatusDocument[], now: number): TaskRow[] {
  function sectionOf({ needs, parent, number }: TaskStatusDocument): TaskRow["section"] {
    const below = needs === "parent" && all.find((one) => one.number === parent && parent < number);
    if (below) return sectionOf(below);
    return needs === "person" || needs === "approval" ? "person" : "repair";
  }
  return all.filter(({ needs }) => needs !== null).map((task) => ({
    section: sectionOf(task),
    number: task.number,
    state: task.state,
    from: task.worktree ?? task.author ?? "-",
    title: task.title,
    since: task.endedAt,
    note: nextFor(task, now),
  }));
}

function nextFor(
  { claimedBy, reservedUntil, command, parent }: TaskStatusDocument,
  now: number,
): string {
  if (claimedBy === null) return command ?? `waits for task ${parent}`;
  return `${claimedBy.replace(/ <.*/, "")} is repairing it, for up to ${
    formatDuration(reservedUntil! - now)
  }`;
}

export function describeRows(rows: readonly TaskRow[], now: number, columns = Infinity): string[] {
  const fits = (note: string): boolean =>
    note === "" || columns >= MIN_COLUMNS_WITH_NOTES && widthOf(note) <= columns * NOTE_SHARE;
  const cells = rows.map((
    { number, state, from, title, since, note },
  ) => [
    `  ${number}`,
    state,
    from,
    title,
    shortAge(since, now).padEnd("59m".length),
    fits(note) ? note : "",
  ]);
  const lines = fittedTable(cells, columns, { name: 2, title: 3 });
  return Object.entries(HEADINGS).flatMap(([name, heading]) => {
    const all = rows.flatMap(({ section, note }, index) =>
      section === name ? [[lines[index]!, ...fits(note) ? [] : [`      ${escapeLine(note)}`]]] : []
    );
    const listed = name === "queue" ? all : all.slice(0, MAX_STOPPED);
    const more = all.length > listed.length
      ? [`  and ${all.length - listed.length} more, which --json lists`]
      : [];
    return all.length === 0 ? [] : [heading, ...listed.flat(), ...more];
  });
}
