/** Computes the figures of `stats` and `report` from finished tickets. */
import { groupBy } from "../../platform/group-by.ts";
import { REASONS } from "../queue/chain/reasons.ts";
import type { Queue, Snapshot } from "../queue/chain/snapshot.ts";
import { countWaiting } from "./activity.ts";
import { type Attempt, attemptOf, clipped, MAX_LISTED, sum } from "./costs/attempt.ts";
import { conflicts, failedRuns } from "./costs/causes.ts";
import { installs } from "./costs/installs.ts";
import type { Costs } from "./costs/schema.ts";
import { tasksBegunEarlier, timeToLand } from "./costs/time-to-land.ts";
import { between, type Finished, validTime } from "./history.ts";
import type { StatsDocument } from "./schemas.ts";
import type { Withdrawal } from "./withdrawals.ts";

const HOUR_MS = 3_600_000;

/** Collects figures one ticket at a time, so that the results themselves need not stay in memory. */
export interface Tally {
  add(ticket: Finished, withdrawal?: Withdrawal): void;
  /** After the last `add`: reads when the tasks began whose first ticket was not added. */
  readFirstSubmits(queue: Queue, snapshot: Snapshot, signal?: AbortSignal): Promise<void>;
  document(queue: Queue, snapshot: Snapshot): StatsDocument;
}

export function createTally(): Tally {
  const waits: number[] = [];
  const durations: number[] = [];
  const refusals = new Map<string, number>();
  const flaky = new Map<string, number>();
  const flakyTests = new Map<string, Map<string, number>>();
  const attempts: Attempt[] = [];
  const firstSubmits = new Map<number, number>();
  const unfit = new Map<string, number>();
  const ticketsOfTask = new Map<string, number>();
  const landedTasks = new Set<string>();
  let [tickets, landed, runs, ticketsWithRuns] = [0, 0, 0, 0];
  const withdrawn = new Map<string, number>();
  let replaced = 0;
  let failedInBatch = 0;
  let [from, to] = [Infinity, -Infinity];
  let [first, last] = [Infinity, -Infinity];
  return {
    async readFirstSubmits({ chains }, { queue: head }, signal) {
      for (const number of tasksBegunEarlier(attempts)) {
        const entry = await chains.find("queue", head!, number, signal);
        const time = entry && validTime(entry.message.agentq?.submittedAt ?? entry.seconds * 1000);
        if (time) firstSubmits.set(number, time);
      }
    },
    add(finished, withdrawal = {}) {
      const { result: { message }, submittedAt, endedAt, durationMs } = finished;
      const attempt = attemptOf(finished);
      attempts.push(attempt);
      const { agentq } = message;
      tickets++;
      [first, last] = [Math.min(first, message.ticket), Math.max(last, message.ticket)];
      if (message.landed) landed++;
      else increment(refusals, message.reason);
      if (withdrawal.withdrawn) increment(withdrawn, message.reason);
      if (withdrawal.replacedBy !== undefined) replaced++;
      if (agentq?.task) increment(ticketsOfTask, agentq.task);
      if (agentq?.task && message.landed) landedTasks.add(agentq.task);
      for (const command of new Set(agentq?.flaky)) {
        increment(flaky, command);
        const tests = flakyTests.get(clipped(command)) ?? new Map();
        flakyTests.set(clipped(command), tests);
        for (const name of agentq?.flakyTests ?? []) increment(tests, name);
      }
      if (agentq?.failedInBatch) failedInBatch++;
      for (const machine of new Set(agentq?.unfit)) increment(unfit, machine);
      // Version 0.1 does not count runs, and made one for a ticket. Of weave nothing is known.
      if (agentq) {
        ticketsWithRuns++;
        // A failed batch whose bad ticket has left is recorded only among the other runs.
        const hasOwnRun = Boolean(agentq.runs) &&
          (!message.landed || agentq.run?.commit === message.landed);
        const drawn = (agentq.otherRuns?.length ?? 0) + Number(hasOwnRun);
        runs += Math.max(drawn, agentq.runs ?? (agentq.verify ? 1 : 0));
      }
      const wait = between(submittedAt, endedAt);
      if (wait !== null) waits.push(wait);
      if (durationMs !== undefined && agentq?.verify && !attempt.hasReusedPass) {
        durations.push(durationMs);
      }
      for (const time of [submittedAt, endedAt]) {
        if (time !== null) [from, to] = [Math.min(from, time), Math.max(to, time)];
      }
    },
    document: ({ origin, names }, snapshot) => ({
      schema: "agentq.stats/1",
      url: origin.url,
      branch: names.branchName,
      namespace: names.namespace,
      waiting: countWaiting(snapshot),
      tickets,
      first: tickets > 0 ? first : null,
      last: tickets > 0 ? last : null,
      from: from <= to ? from : null,
      to: from <= to ? to : null,
      landed,
      refused: tickets - landed,
      ...(withdrawn.size > 0 && { withdrawn: sum([...withdrawn.values()]), replaced }),
      landedPerHour: from < to ? rounded(landed * HOUR_MS / (to - from)) : null,
      waitMs: quantiles(waits),
      durationMs: quantiles(durations),
      runs,
      runsPerTicket: ticketsWithRuns > 0 ? rounded(runs / ticketsWithRuns) : null,
      ...(ticketsOfTask.size > 0 &&
        { tasks: taskFigures([...ticketsOfTask.values()], landedTasks.size) }),
      refusals: mostFrequent(refusals).map(([reason, count]) => ({
        reason,
        count,
        ...(withdrawn.has(reason) && { withdrawn: withdrawn.get(reason) }),
      })),
      flaky: mostFrequent(flaky).map(([command, count]) => {
        const tests = mostFrequent(flakyTests.get(command)!).map(([name, count]) => ({
          name,
          count,
        }));
        return { command, count, ...(tests.length > 0 && { tests }) };
      }),
      ...(failedInBatch > 0 && { failedInBatch }),
      ...costsOf(attempts, firstSubmits),
      ...(unfit.size > 0 &&
        { unfitMachines: mostFrequent(unfit).map(([machine, count]) => ({ machine, count })) }),
    }),
  };
}

function costsOf(attempts: readonly Attempt[], firstSubmits: ReadonlyMap<number, number>): Costs {
  const time = timeToLand(attempts, firstSubmits);
  const installed = installs(attempts);
  const lacksRuns = ({ startedAt, reason, otherRuns }: Attempt): boolean =>
    startedAt === null || reason === REASONS.cancelled && otherRuns === undefined;
  return {
    timeToLand: time,
    failedRuns: failedRuns(attempts),
    ...(installed && { installs: installed }),
    conflicts: conflicts(attempts),
    notRecorded: {
      firstSubmits: attempts.filter(({ hasLanded }) => hasLanded).length - (time?.tasks ?? 0),
      runs: attempts.filter(lacksRuns).length,
    },
  };
}

const rounded = (value: number): number => Number(value.toPrecision(4));

/** @param counts the number of tickets of each task */
function taskFigures(counts: readonly number[], landed: number): StatsDocument["tasks"] {
  return {
    count: counts.length,
    landed,
    ticketsPerTask: rounded(sum(counts) / counts.length),
    byTickets: [...groupBy(counts, (tickets) => tickets)]
      .map(([tickets, tasks]) => ({ tickets, count: tasks.length }))
      .sort((a, b) => a.tickets - b.tickets),
  };
}

function increment(counts: Map<string, number>, text: string): void {
  const name = clipped(text);
  counts.set(name, (counts.get(name) ?? 0) + 1);
}

const mostFrequent = (counts: ReadonlyMap<string, number>): [string, number][] =>
  [...counts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1)).slice(0, MAX_LISTED);

/** By the nearest-rank method, so that each figure is a time that some ticket took. */
function quantiles(values: readonly number[]): StatsDocument["waitMs"] {
  if (values.length === 0) return null;
  const sorted = values.toSorted((a, b) => a - b);
  const at = (percent: number) => sorted[Math.ceil(sorted.length * percent / 100) - 1]!;
  return { median: at(50), p95: at(95) };
}
