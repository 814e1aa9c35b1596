/**
 * What `status` says beyond the list of tickets: the runs in progress, a failing branch and the
 * expected wait. Nothing here reads the clock, so that an answer stays valid until the refs change.
 */
import type { ChainReader, ResultEntry } from "../queue/chain/chain.ts";
import type { Breakage } from "../queue/chain/message-schemas.ts";
import type { Result } from "../queue/chain/messages.ts";
import { reusedPassIn } from "../queue/chain/report-parser.ts";
import type { Queue, Snapshot } from "../queue/chain/snapshot.ts";
import type { Control } from "../queue/lease/control.ts";
import { checkDuration } from "./durations.ts";
import type { StatusDocument } from "./schemas.ts";
import { lifetimeOf } from "../lander/train/claims.ts";
import { HOST, type PostedFact } from "../lander/train/facts.ts";
import { isProbe } from "../lander/train/run-kind.ts";

export type RunInProgress = StatusDocument["runs"][number];

/** The default of `--lease-ttl`. It applies when the lock does not state its holder's. */
const DEFAULT_TTL_MS = 120_000;
/** How many refusals in a row are read in search of the last landing. */
const MAX_RECENT = 8;

export const ttlOfHolder = ({ ttl }: Control): number => ttl ?? DEFAULT_TTL_MS;

/**
 * Who is landing. Monitors read a missing holder as a stalled queue, so while the lock is free, the machine that
 * renewed its claim on a run most recently stands in for the holder.
 */
export function lockStatus(
  { lock }: Snapshot,
  control: Control,
  claims: readonly PostedFact[],
): StatusDocument["lock"] {
  const ttl = ttlOfHolder(control);
  const claim = claims.toSorted((a, b) => a.at - b.at).at(-1);
  if (claim && lock?.message.holder == null) {
    const { machine, at } = claim;
    return { holder: machine, by: machine, at, expiresAt: at + ttl, claim: true };
  }
  if (lock === null) return null;
  const { holder = null, by, at } = lock.message;
  return { holder, by, at, ...(holder !== null && { expiresAt: at + ttl }) };
}

/** The runs that the lanes and the lock announce, and those of this machine, in ticket order. */
export async function runsInProgress(
  queue: Queue,
  snapshot: Snapshot,
  control: Control,
  options: {
    readonly localRuns?: readonly RunInProgress[];
    /** Receives the runs that the lanes list, also the finished ones. */
    readonly onPosted?: (run: PostedFact) => void;
    /** Whether an announced run is known to have ended, although its machine has not said so yet. */
    readonly hasEnded?: (run: Omit<RunInProgress, "expiresAt">) => boolean;
    readonly onWarning?: (text: string) => void;
    readonly signal?: AbortSignal;
  },
): Promise<RunInProgress[]> {
  if (snapshot.unacked === 0) return [];
  const ttl = ttlOfHolder(control);
  const announced = control.running
    ? [{ ...control.running, control: false, probe: false, ttl }]
    : [];
  if (snapshot.lanes) {
    const { openLanes } = await import("../lander/train/lanes.ts");
    const lanes = openLanes(queue, options.onWarning ?? (() => {}));
    for (const posted of await lanes.read(snapshot, options.signal)) {
      const { verdict, subject, ...fact } = posted;
      options.onPosted?.(posted);
      if (verdict !== null) continue;
      announced.push({ ...fact, ...subject, probe: isProbe(posted), ttl: lifetimeOf(posted, ttl) });
    }
  }
  const runs: RunInProgress[] = [
    ...announced.filter((run) => !options.hasEnded?.(run)).map(
      ({ first, last, control, probe, machine, startedAt, at, ttl }) => {
        const expiresAt = at + ttl;
        return { first, last, control, ...(probe && { probe }), machine, startedAt, expiresAt };
      },
    ),
    ...options.localRuns ?? [],
  ];
  // A local run replaces its own announcement.
  const distinct = new Map(runs.map((run) => [`${run.last} ${run.control} ${run.machine}`, run]));
  return [...distinct.values()].filter(({ last }) => last >= snapshot.next)
    .sort((a, b) => a.last - b.last);
}

/**
 * The newest results, back to the last landing. The snapshot has read two of them already, so only a
 * series of refusals costs a request.
 */
export async function recentResults(
  chains: ChainReader,
  { done }: Snapshot,
  signal?: AbortSignal,
): Promise<ResultEntry[]> {
  const results: ResultEntry[] = [];
  for (let at = done; at !== null;) {
    results.push(at);
    const hasEnough = results.length >= 2 && results.some(({ message }) => message.landed);
    if (hasEnough || results.length === MAX_RECENT) break;
    at = await chains.before("done", at, signal, MAX_RECENT - results.length);
  }
  return results;
}

/** How many tickets have no result. An urgent ticket has its result before its number comes. */
export const countWaiting = ({ unacked, next, early = [] }: Snapshot): number =>
  unacked - early.filter(({ message }) => message.ticket >= next).length;

/** The newest refusal for a failed check, if it blames the branch as it is now. */
export function branchFailure(
  recent: readonly ResultEntry[],
  { tip }: Snapshot,
): StatusDocument["branchFailure"] {
  const found = recent.find(({ message }) => message.agentq?.blame && message.tip === tip)?.message;
  if (found?.agentq?.blame !== "branch") return null;
  const { verify, broken } = found.agentq;
  return {
    ticket: found.ticket,
    command: verify?.cmd ?? null,
    ...(broken && { asked: broken.asked }),
  };
}

export const describeAsked = ({ ticket, who }: Breakage["asked"]): string =>
  `The agent of ticket ${ticket} (${who.slice(0, 200)}) was asked to repair it. `;

/** A conflict has no run, and neither has a landing that no check reads or whose checks `try` had passed. */
function hasRunChecks({ landed, report = "", agentq }: Result): boolean {
  if (!landed) return Boolean(agentq?.verify);
  return (Boolean(agentq?.verify) || agentq?.run?.machine === HOST) &&
    reusedPassIn(report).length === 0;
}

/**
 * The mean time of the runs that decided recent tickets, or else the time that the newest result has carried forward.
 * Null if unknown.
 */
export function typicalDuration(recent: readonly ResultEntry[]): number | null {
  const times = recent.flatMap(({ message }) =>
    message.agentq && hasRunChecks(message) ? [checkDuration(message.agentq)] : []
  );
  if (times.length === 0) return recent[0]?.message.agentq?.recent?.runMs || null;
  const mean = times.reduce((sum, ms) => sum + ms, 0) / times.length;
  return Number.isFinite(mean) ? Math.round(mean) : null;
}

/**
 * How many runs in a row decide the ticket that has `ahead` tickets in front of it. The queue is
 * assumed to keep covering as many tickets at once as it does now, and at least one batch.
 */
export function roundsFor(ahead: number, covered: number, batch: number): number {
  if (ahead < covered) return 1;
  return Math.sign(covered) + Math.ceil((ahead - covered + 1) / Math.max(covered, batch));
}
