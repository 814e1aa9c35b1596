/** How messages name runs, and the waits for them. */
import { groupBy } from "../../platform/group-by.ts";
import { taskOrTicketName } from "../chain/task-names.ts";
import { hostOfMachine } from "./machine-name.ts";
import type { RunSubject } from "./types.ts";

const MAX_NAMED = 6;

function listTasks(tasks: readonly number[]): string {
  if (tasks.length === 1) return `task ${tasks[0]}`;
  if (tasks.length > MAX_NAMED) return `${tasks.length} tasks`;
  return `tasks ${tasks.slice(0, -1).join(", ")} and ${tasks.at(-1)}`;
}

export function labelOf(
  { first, last, control, tasks }: Pick<RunSubject, "first" | "last" | "tasks"> & {
    readonly control?: boolean;
  },
): string {
  const tickets = first === last ? `ticket ${last}` : `tickets ${first} to ${last}`;
  const label = tasks ? listTasks([...new Set(tasks)]) : tickets;
  return control ? `without ${label}` : label;
}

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
    return `${
      labelOf(failure)
    } has failed twice, and is likely to be refused (output from ${machine})`;
  }
  const doubt = failure.first === failure.last
    ? "it may still land; act only if your change is the cause"
    : "agentq is finding out which is the cause";
  return `unconfirmed failure of ${labelOf(failure)} on ${machine} (${doubt})`;
}

const slotHeldBy = (holders: readonly string[]): string =>
  `a job slot on this machine${holders.length > 0 ? `, held by ${holders.join(" and ")}` : ""}`;

/** What a run waits for when the machine's job slots are taken. */
export function describeSlotWait(holders: readonly string[] = []): string {
  return `${slotHeldBy(holders)} (--jobs or "jobs" in agentq.json adds slots)`;
}

export const MACHINE_IS_BUSY = "this machine is checking";

/** The same as a line of progress. */
export const slotNotice = (holders: readonly string[] = []): string =>
  `${MACHINE_IS_BUSY} ${holders.join(" and ") || "other work"} first`;

export const ONLY_RECENT =
  "checks see only recent commits and no tags, because the lander has no full clone. " +
  'If they need more, set "fullHistory": true in agentq.json';

/** The folder `.git`, and addresses such as `git+https:` or `git@host`, say nothing about history. */
const POINTS_TO_GIT = /(?<!\.)\bgit\b(?![+@])|^fatal: |\bshallow (clone|repo)|setuptools.scm/im;

/** The caveats that may explain a failure, given the failed command and its output. */
export const caveatsFor = (caveats: readonly string[], failure: string): string[] =>
  caveats.filter((caveat) => caveat !== ONLY_RECENT || POINTS_TO_GIT.test(failure));

export interface ChangedFile {
  readonly path: string;
  readonly how: "added" | "changed" | "removed";
}

/** A name in an error, and what a change did to its declaration. */
export interface ChangedName {
  readonly name: string;
  readonly how: "changed" | "removed";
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
    how === "removed" ? `removed ${name} from ${path}` : `changed ${name} in ${path}`
  ).join(", ");
}

/** One sentence for each of the other tasks. */
export function describeMeanwhile(changes: readonly OtherChange[] = []): string[] {
  return [...groupBy(changes, ({ ticket }) => ticket).values()].map((files) => {
    const { task, ticket, title, hasLanded } = files[0]!;
    const name = `${taskOrTicketName(task ?? undefined, ticket)} ${JSON.stringify(title)}`;
    const what = files.map(describeChange).join(", ");
    const state = hasLanded ? "" : " It has not landed yet, so keep waiting.";
    return `Meanwhile ${name} ${what}.${state}`;
  });
}
