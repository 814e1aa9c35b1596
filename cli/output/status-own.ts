/** The end of `status`: this worktree's tasks, and this machine's other submissions. */
import { taskOrTicketName } from "../../src/landing/client/commands/presentation.ts";
import { spell } from "../../src/advice/spell.ts";
import type { StatusDocument, TaskSummary } from "../../src/landing/client/commands/schemas.ts";
import { escapeLine } from "./escape.ts";
import { STAGE_WORDS, wordForTask } from "./states.ts";
import { truncate } from "./table.ts";
import { shortOid } from "../../src/git/objects/oid.ts";

const MAX_TITLE = 80;

/** Two blocks of lines. */
export function describeOwnWork(
  { tasks = [], open = [], submissions, tickets, branch }: StatusDocument,
  columns: number,
): string[][] {
  const stages = new Map<number | null, string>(
    tickets.map((one) => [one.ticket, STAGE_WORDS[one.stage]]),
  );
  const hasRow = ({ number, state, ticket, branch: target }: TaskSummary): boolean =>
    target === branch && state !== "unqueued" &&
    open.some((task) => task.number === number && (task.needs !== null || stages.has(ticket)));
  const lines = tasks.filter((task) => !hasRow(task)).map((task) => {
    const isListed = task.state === "waiting" && (task.branch ?? branch) === branch;
    const state = isListed ? stages.get(task.ticket) : undefined;
    return truncate(
      `  ${
        escapeLine(describeTask(task, branch, state) + (task.reason ? ` (${task.reason})` : ""))
      }`,
      columns,
    );
  });
  const inTable = new Set(open.flatMap((task) => task.tickets.map(({ ticket }) => ticket)));
  // A task stands for its tickets, but does not explain a failed delivery.
  const others = submissions.filter(({ task, ticket, state }) =>
    task === undefined && !inTable.has(ticket!) || ticket === null || state === "lost"
  )
    .map((one) =>
      one.state === "queued" ? { ...one, state: stages.get(one.ticket) ?? one.state } : one
    );
  return [
    lines.length > 0
      ? [`${tasks.some(hasRow) ? "other " : ""}tasks of this worktree:`, ...lines]
      : [],
    others.length > 0 ? [describeSubmissions(others)] : [],
  ];
}

/** @param usual the branch that need not be named */
export function describeTask(
  task: TaskSummary,
  usual: string,
  state: string = wordForTask(task),
): string {
  const { name, number, ticket, branch, title } = task;
  const named = ticket === null || number !== undefined ? "" : `, ticket ${ticket}`;
  const where = branch === null || branch === usual ? "" : ` on ${branch}`;
  return `${taskOrTicketName(number, name)} ${state}${named}${where}: ${
    truncate(title, MAX_TITLE)
  }`;
}

const explanations = (): Readonly<Record<string, string>> => ({
  lost: `lost: the origin no longer has this ticket; run ${spell("submit")} again`,
  recorded: `recorded, but not delivered: run ${spell("submit")} again, or ${spell("flush")}`,
  unknown: "not known now: the origin cannot be reached",
});

/** This machine's submissions, one a line below a heading. */
export function describeSubmissions(
  submissions: readonly { ticket: number | null; candidate: string; state: string }[],
): string {
  const lines = submissions.map(({ ticket, candidate, state }) =>
    `  ${ticket === null ? "no ticket yet" : `ticket ${ticket}`} ${shortOid(candidate)} ${
      explanations()[state] ?? state
    }`
  );
  return ["from this machine:", ...lines].join("\n");
}
