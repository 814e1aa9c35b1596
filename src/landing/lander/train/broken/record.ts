/**
 * Writes what a refusal records about a broken branch. One agent is asked to repair it. The others get a time
 * each, at which they are asked in turn.
 */
import { numberOf, type TicketEntry } from "../../../queue/chain/chain.ts";
import type { Breakage } from "../../../queue/chain/message-schemas.ts";
import { controlsOn } from "../controls.ts";
import { type Fact, hasFailed, siteOf } from "../facts.ts";
import { historyOf } from "../past-results.ts";
import type { Place } from "../train.ts";
import { recordedFailedReverts, withFailedReverts } from "./failed-reverts.ts";
import { type Branch, sinceLastPass } from "./since-last-pass.ts";
import { describeProcess } from "../../../queue/chain/process-name.ts";

/** An agent has this long to queue a repair, or as long as this many runs take. */
const MIN_PATIENCE_MS = 10 * 60_000;
const PATIENCE_RUNS = 3;

const MAX_SITES = 2;
const MAX_NAME = 200;

export interface BreakageSource extends Branch {
  readonly facts: readonly Fact[];
  readonly runMs: number;
  readonly now: number;
}

/** The records of those places that blame the branch, by ticket. */
export async function breakagesIn(
  line: readonly Place[],
  source: BreakageSource,
  signal: AbortSignal,
): Promise<Map<number, Breakage>> {
  const { chains, snapshot, facts } = source;
  const records = new Map<number, Breakage>();
  for (const place of line) {
    if (place.state !== "failed" || place.finding.on !== "branch") continue;
    const { ticket, finding: { check, failure } } = place;
    const before = [...records.values()].findLast((one) => one.check === check.id) ??
      (await historyOf(chains, snapshot, check, signal)).breakage;
    const sites = controlsOn(snapshot.tip, check, facts).filter(hasFailed).map(siteOf);
    const runMs = Math.max(source.runMs, failure.at - failure.startedAt);
    // A stack belongs to one agent, who gets one turn.
    const isStacked = ticket.message.agentq?.after?.some((below) => records.has(below.ticket));
    const patience = Math.max(MIN_PATIENCE_MS, PATIENCE_RUNS * runMs);
    const record = {
      ...before ?? await sinceLastPass(source, check, signal, failure),
      ...turnOf(ticket, before, isStacked ? 0 : patience, source.now),
      check: check.id,
      failedOn: [...new Set([...before?.failedOn ?? [], ...sites])].slice(0, MAX_SITES),
    };
    const earlier = before || record.count === 0
      ? []
      : await recordedFailedReverts(chains, snapshot, check.id, signal);
    const suspect = ticket.message.agentq?.suspect;
    records.set(numberOf(ticket), withFailedReverts(record, earlier.concat(suspect ?? [])));
  }
  return records;
}

/** A ticket is asked at once if it is the first, is urgent or repeats the asked task, or if all turns are over. */
function turnOf(
  { message: { ticket, submitter, agentq } }: TicketEntry,
  before: Breakage | undefined,
  patience: number,
  now: number,
): Pick<Breakage, "asked" | "dueAt"> {
  // A failed revert is not tried again, so the turn stays with a task that can find out when an outage has ended.
  if (before && agentq?.suspect) return { asked: before.asked, dueAt: before.dueAt };
  const task = agentq?.task;
  const isRepairing = agentq?.urgent || task !== undefined && task === before?.asked.task;
  if (before && !isRepairing && before.dueAt + patience >= now) {
    return { asked: before.asked, dueAt: before.dueAt + patience };
  }
  const name = agentq?.author ?? describeProcess(submitter);
  const who = agentq?.worktree ? `${name}, in the worktree ${agentq.worktree}` : name;
  return {
    asked: { ticket, task, who: who.slice(0, MAX_NAME).toWellFormed(), at: now },
    dueAt: now,
  };
}
