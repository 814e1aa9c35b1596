/** Reads what the records of landed tasks say about the search for their reverts. */
import { lastTicket, type Task } from "./task.ts";

export function isWatched(task: Task): boolean {
  const { ticket, landed } = lastTicket(task);
  return ticket !== null && landed !== undefined;
}

/**
 * The first ticket that may be an unnoticed revert. It is undefined if an earlier release has written all the records.
 * @param tasks those of one worktree in one queue
 */
export function firstUnreadTicket(tasks: readonly Task[]): number | undefined {
  const noted = tasks.flatMap((task) => lastTicket(task).revertWatch?.from ?? []);
  return noted.length > 0 ? Math.max(...noted) : undefined;
}
