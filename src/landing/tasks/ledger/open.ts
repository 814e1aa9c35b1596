/** Lists everybody's open tasks, and says what each needs. */
import * as z from "zod/mini";
import { spell } from "../../../advice/spell.ts";
import { WITHDRAWAL } from "../../chain/decisions.ts";
import { count } from "../../chain/message-schemas.ts";
import type { Flags } from "../../../advice/command.ts";
import { readControl } from "../../lease/control.ts";
import { ledgerFile } from "./cache.ts";
import { liveClaim, NEEDS, newestTicket, type SharedTask } from "./derive.ts";
import type { Ledger, LedgerOptions, QueueView } from "./read.ts";

/** For this long after a refusal, `reopen --next` leaves a task to a submitter that may be waiting. */
const AUTHORS_TURN_MS = 10 * 60_000;

export const openTaskSchema = z.object({
  /** The number of its first ticket, which is the same in every clone. */
  number: count,
  /** The ticket that says what has become of it, and that ticket's result. */
  ticket: count,
  reason: z.nullable(z.string()),
  /** When that result was recorded. */
  endedAt: z.nullable(z.number()),
  title: z.string(),
  author: z.nullable(z.string()),
  worktree: z.nullable(z.string()),
  /** Null while its ticket waits. */
  needs: z.nullable(z.enum(NEEDS)),
  /** The number of the unlanded task that it is stacked on. */
  parent: z.nullable(count),
  /** Who is repairing it. */
  claimedBy: z.nullable(z.string()),
  /** Until this time, `reopen --next` leaves it to that agent, or else to its submitter. */
  reservedUntil: z.nullable(z.number()),
  takeovers: count,
  /** The command that moves it on, if there is one. */
  command: z.nullable(z.string()),
});

export type OpenTask = z.infer<typeof openTaskSchema>;

export interface OpenTasks {
  readonly tasks: OpenTask[];
  /** Tickets below this number were not searched. */
  readonly from: number;
}

export const isUnfinished = ({ state, needs }: SharedTask): boolean =>
  state === "waiting" || needs !== undefined;

export const parentIn = (
  { tasks }: Pick<Ledger, "tasks">,
  { parent }: SharedTask,
): SharedTask | undefined =>
  parent === undefined ? undefined : tasks.find(({ id }) => id === parent);

export const isAboveCancelled = (ledger: Pick<Ledger, "tasks">, task: SharedTask): boolean =>
  isUnfinished(task) && parentIn(ledger, task)?.state === "closed";

export const offerWithoutParent = (ledger: Pick<Ledger, "tasks">, task: SharedTask): string =>
  `If task ${task.number} should land without task ${parentIn(ledger, task)!.number}, run ${
    spell("reopen", task.number)
  }`;

/** A repair's commit has a subject of its own, and its ticket names the title. */
export const titleOfShared = ({ rows }: SharedTask): string => rows.at(-1)!.title;

/** The time until which the task is somebody's to repair. Null if anybody may take it. */
export function reservedUntil(task: SharedTask, now: number): number | null {
  const { needs, row, result, claim } = task;
  if (needs === undefined) return null;
  const isAuthors = needs === "repair" && row.shared && !row.unattended && result;
  let until = isAuthors ? result.endedAt + AUTHORS_TURN_MS : 0;
  if (claim?.holder && claim.ticket === newestTicket(task)) until = claim.until;
  return until > now ? until : null;
}

/** @param flags those that the commands need for the queue */
export function openTasksIn(
  ledger: Pick<Ledger, "tasks" | "from">,
  flags: Flags,
  now: number,
): OpenTasks {
  const tasks = ledger.tasks.filter(isUnfinished).map((task): OpenTask => {
    const { number, last, rows: [first], needs = null } = task;
    const parent = parentIn(ledger, task);
    const claim = needs === null ? undefined : liveClaim(task, now);
    return {
      number,
      ticket: last.ticket,
      reason: last.withdrawn ? WITHDRAWAL : last.reason,
      endedAt: task.result?.endedAt ?? null,
      title: titleOfShared(task),
      author: first!.author ?? null,
      worktree: first!.worktree ?? null,
      needs,
      parent: parent && parent.state !== "landed" ? parent.number : null,
      claimedBy: claim?.by ?? null,
      reservedUntil: reservedUntil(task, now),
      takeovers: task.claim?.takeovers ?? 0,
      command: claim ? null : commandFor(task, flags),
    };
  });
  return { tasks, from: ledger.from };
}

function commandFor({ needs, number, last }: SharedTask, flags: Flags): string | null {
  if (needs === "repair" || needs === "requeue") return spell("reopen", number, flags);
  // An approval is for one commit, so it names the ticket.
  if (needs === "approval") return spell("approve", last.ticket, flags);
  return needs === "person" || needs === "branch" ? spell("show", last.ticket, flags) : null;
}

/** The unfinished tasks and their parents. While no ref has moved, they come from one small file. */
export async function readUnfinished(
  view: QueueView,
  { state, signal }: LedgerOptions,
): Promise<Pick<Ledger, "tasks" | "from">> {
  const { queue, snapshot } = view;
  const { tip, queueHead, doneHead, earlyHead, decisionsHead, claimsHead } = snapshot;
  if (queueHead === null) return { tasks: [], from: 0 };
  const { cancelled } = await readControl(queue, snapshot.lock, signal);
  const key = [tip, queueHead, doneHead, earlyHead, decisionsHead, claimsHead, cancelled].join();
  const file = ledgerFile<Pick<Ledger, "tasks" | "from"> & { key: string }>(state, queue, "open");
  const cached = file.read();
  if (cached?.key === key) return cached;
  const ledger = await (await import("./read.ts")).readLedger(view, { state, signal });
  const parents = new Set(ledger.tasks.filter(isUnfinished).map(({ parent }) => parent));
  const tasks = ledger.tasks.filter((task) => isUnfinished(task) || parents.has(task.id));
  file.write({ key, tasks, from: ledger.from });
  return { tasks, from: ledger.from };
}
