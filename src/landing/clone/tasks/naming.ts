/** What text and commands call a task: the number of its first ticket, which is the same in every clone. */
import type { Word } from "../../../advice/command.ts";
import { taskOrTicketName } from "../../queue/chain/task-names.ts";
import type { TaskStore } from "./store.ts";
import type { Task } from "./task.ts";

const MAX_SHOWN_TITLE = 80;

export const ticketNumbers = ({ tickets }: Pick<Task, "tickets">): number[] =>
  tickets.flatMap(({ ticket }) => ticket ?? []);

/** Undefined until it has a ticket. */
export const firstTicket = (task: Task): number | undefined =>
  task.imported?.number ?? ticketNumbers(task)[0];

/** The value of `--replace` or `--after`. */
export const argumentFor = (task: Task): string | number => firstTicket(task) ?? task.name;

/** The last words of a suggested command that takes the task. */
export function wordsFor(task: Task): Word[] {
  const namesBranch = firstTicket(task) !== undefined && (task.needsBranch || !task.isDefault);
  return [argumentFor(task), namesBranch ? { branch: task.branch } : undefined];
}

/** Such as `task 41`, `task 2 of release` or `t3`. */
export function labelOf(task: Task): string {
  const number = firstTicket(task);
  const namesBranch = number !== undefined && !task.isDefault && task.branch !== null;
  return taskOrTicketName(number, task.name) + (namesBranch ? ` of ${task.branch}` : "");
}

export const quoteTitle = (title: string): string =>
  JSON.stringify(title.slice(0, MAX_SHOWN_TITLE));

/** Such as `task 41 "Add search"`. */
export const describeTask = (task: Task): string => `${labelOf(task)} ${quoteTitle(task.title)}`;

/** The label of the task with this name, whose record may be gone. */
export function labelIn(store: TaskStore, name: string): string {
  const task = store.get(name);
  return task ? labelOf(task) : name;
}

/** The fields by which a document names a task. */
export function fieldsFor(task: Task): { task: string; number?: number } {
  const number = firstTicket(task);
  return { task: task.name, ...(number !== undefined && { number }) };
}

/** Changes whenever this clone submits the task. */
export const submissionMark = ({ name, tickets }: Task): string =>
  `${name}:${tickets.filter(({ isForeign }) => !isForeign).length}`;
