/** Lists everybody's open tasks, and says what each needs. */
import { spell } from "../../../../advice/spell.ts";
import { BACK_OFF_MS, endOfClaim, plausibleEnd } from "../../../queue/chain/claims.ts";
import type { Snapshot } from "../../../queue/chain/snapshot.ts";
import { readControl } from "../../../queue/lease/control.ts";
import { ledgerFile } from "./cache.ts";
import { isUnfinished, type Ledger, ledgerOf, newestTicket, type SharedTask } from "./derive.ts";
import type { LedgerOptions, QueueView } from "./read.ts";

/** For this long after a refusal, `reopen --next` leaves a task to a submitter that may be waiting. */
export const AUTHORS_TURN_MS = 10 * 60_000;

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

/** The time until which the task is somebody's to repair, or rests after an abort. Null if anybody may take it. */
export function reservedUntil(task: SharedTask, now: number): number | null {
  const { needs, row, result, claim } = task;
  if (needs === undefined) return null;
  const refusedAt = task.closing?.at ?? result?.endedAt;
  const isAuthors = needs === "repair" && row.task !== undefined && !row.unattended &&
    refusedAt !== undefined;
  let until = isAuthors ? plausibleEnd(refusedAt + AUTHORS_TURN_MS, AUTHORS_TURN_MS, now) : 0;
  if (claim?.holder && claim.ticket === newestTicket(task)) {
    const isForAgents = needs === "repair" || needs === "requeue";
    const retryAt = plausibleEnd(claim.retryAt ?? 0, BACK_OFF_MS.later, now);
    until = Math.max(endOfClaim(claim, now), isForAgents ? retryAt : 0);
  }
  return until > now ? until : null;
}

/** Whether the task is reserved only because its last repair was aborted. */
export function isResting(task: SharedTask, now: number): boolean {
  const { claim } = task;
  return !!claim && claim.until <= now && reservedUntil(task, now) === claim.retryAt;
}

/** Whether an agent is repairing the task, or may still do so. One that waits for the task below it shares that one's answer. */
export function isWithAgent(ledger: Ledger, task: SharedTask, now: number): boolean {
  const deciding = ledger.taskOf(task.carrier ?? -1) ?? task;
  if (deciding.state === "waiting") return true;
  if (reservedUntil(deciding, now) !== null && !isResting(deciding, now)) return true;
  const parent = deciding.needs === "parent" ? parentIn(ledger, deciding) : undefined;
  return parent !== undefined && parent.number < task.number && isWithAgent(ledger, parent, now);
}

/** The refs that tasks are derived from, apart from the lock with its cancellations. */
export const headsOf = (
  { tip, queueHead, doneHead, earlyHead, decisionsHead, claimsHead }: Snapshot,
): string => [tip, queueHead, doneHead, earlyHead, decisionsHead, claimsHead].join();

/** The unfinished tasks and their parents. While no ref has moved, they come from one small file. */
export async function readUnfinished(
  view: QueueView,
  { state, signal }: LedgerOptions,
): Promise<Ledger> {
  const { queue, snapshot } = view;
  if (snapshot.queueHead === null) return ledgerOf([], 0);
  const { cancelled } = await readControl(queue, snapshot.lock, signal);
  const key = [headsOf(snapshot), cancelled].join();
  const file = ledgerFile<Pick<Ledger, "tasks" | "from"> & { key: string }>(state, queue, "open");
  const cached = file.read();
  if (cached?.key === key) return ledgerOf(cached.tasks, cached.from);
  const ledger = await (await import("./recall.ts")).readLedger(view, { state, signal });
  const parents = new Set(ledger.tasks.filter(isUnfinished).map(({ parent }) => parent));
  const tasks = ledger.tasks.filter((task) => isUnfinished(task) || parents.has(task.id));
  file.write({ key, tasks, from: ledger.from });
  return ledgerOf(tasks, ledger.from);
}
