/** Which tasks must be derived together for their states to be right. It mirrors what derive.ts looks at. */
import type { Oid } from "../../../../git/types.ts";
import { fateOf, isOnBranch } from "../task.ts";
import { landedBelow, type Ledger, revertedTicket, type SharedTask } from "./derive.ts";

export const parentTickets = ({ rows }: SharedTask): number[] =>
  rows.flatMap(({ after = [] }) => after.map(({ ticket }) => ticket));

/** The older tickets that a task names. One that is over needs no parents, or a stack would never end. */
export function ticketsNamedBy(task: SharedTask): number[] {
  const isOver = ["landed", "closed"].includes(fateOf(task.last));
  return [task.number, revertedTicket(task) ?? task.number, ...isOver ? [] : parentTickets(task)];
}

/** The commits by which a task can carry another. */
export const carriedCommits = (task: SharedTask): Oid[] => [
  ...task.tickets.map(({ candidate }) => candidate),
  ...task.rows.flatMap(({ includes = [] }) => includes),
  ...landedBelow(task),
];

/** The commits by which another task can carry this one. */
export const unlandedCandidates = ({ last, tickets }: SharedTask): Oid[] =>
  isOnBranch(last) ? [] : tickets.map(({ candidate }) => candidate);

/** The pairs of tasks of which one reverts the other, or may carry it. Each pair comes in both orders. */
export function linkedTasks({ tasks, taskOf }: Ledger): [SharedTask, SharedTask][] {
  const byCandidate = new Map(
    tasks.flatMap((task) => unlandedCandidates(task).map((oid) => [oid, task])),
  );
  return tasks.flatMap((task) =>
    [taskOf(revertedTicket(task) ?? -1), ...carriedCommits(task).map((oid) => byCandidate.get(oid))]
      .flatMap((other): [SharedTask, SharedTask][] =>
        other && other !== task ? [[task, other], [other, task]] : []
      )
  );
}
