/** How messages describe a failure that has no result yet, and the other tasks that it involves. */
import { groupBy } from "../../../platform/group-by.ts";
import { taskOrTicketName } from "../../queue/chain/task-names.ts";
import { labelOf } from "./labels.ts";
import { hostOfMachine } from "./machine-name.ts";

/** A failed run whose cause is not settled. The tickets from `first` to `last` may have caused it. */
export interface UnconfirmedFailure {
  readonly first: number;
  readonly last: number;
  readonly tasks?: number[];
  readonly machine: string;
  readonly report: string;
  /** It has been repeated, and the work ahead of this one ticket seems to lack it. */
  readonly isNarrowed?: boolean;
}

export function describeUnconfirmed(failure: UnconfirmedFailure): string {
  const machine = hostOfMachine(failure.machine);
  if (failure.isNarrowed) {
    return `${labelOf(failure)} has failed twice (output from ${machine})`;
  }
  const doubt = failure.first === failure.last
    ? "it may still land; act only if your change is the cause"
    : "agentq is finding out which is the cause";
  return `unconfirmed failure of ${labelOf(failure)} on ${machine} (${doubt})`;
}

export const offerIfCause = (task: string, reopen: string): string =>
  `If ${task} caused that failure, you can repair it now: ${reopen}`;

export interface ChangedFile {
  readonly path: string;
  readonly how: "added" | "changed" | "removed";
}

/** A name in an error, and what a change did to its declaration. */
export interface ChangedName {
  readonly name: string;
  /** `used`: it adds a use of a name whose declaration the failed task has changed. */
  readonly how: "changed" | "removed" | "used";
}

/** A file that another task has changed since the failed one's base. The log mentions it, or a name that it declared. */
export interface OtherChange extends ChangedFile {
  readonly names?: ChangedName[] | undefined;
  readonly task: number | null;
  readonly ticket: number;
  readonly title: string;
  readonly hasLanded: boolean;
}

function describeChange({ how, path, names }: OtherChange): string {
  if (!names) return `${how} ${path}`;
  if (how === "removed") {
    return `removed ${path} with ${names.map(({ name }) => name).join(" and ")}`;
  }
  return names.map(({ name, how }) =>
    how === "removed" ? `removed ${name} from ${path}` : `${how} ${name} in ${path}`
  ).join(", ");
}

/** A mere edit of a file that the log mentions says little, because many tasks add to the same test files. */
export const isStrongClue = ({ how, names }: OtherChange): boolean =>
  names !== undefined || how === "removed";

/** One change of each task on top of which a repair can be made, in the order of the queue. */
export function collidingAmong(changes: readonly OtherChange[] = []): OtherChange[] {
  const clues = changes.filter((one) => isStrongClue(one) && one.task !== null);
  return [...groupBy(clues, ({ ticket }) => ticket).values()].map((files) => files[0]!)
    .sort((a, b) => a.ticket - b.ticket);
}

/** One sentence for each of the other tasks with the best clues. */
export function describeMeanwhile(changes: readonly OtherChange[] = []): string[] {
  const best = changes.some(isStrongClue) ? changes.filter(isStrongClue) : changes;
  return [...groupBy(best, ({ ticket }) => ticket).values()].map((files) => {
    const { task, ticket, title, hasLanded } = files[0]!;
    const name = `${taskOrTicketName(task ?? undefined, ticket)} ${JSON.stringify(title)}`;
    const what = files.map(describeChange).join(", ");
    const state = hasLanded ? "" : " It has not landed yet.";
    return `Meanwhile ${name} ${what}.${state}`;
  });
}
