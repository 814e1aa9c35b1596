/**
 * Divides the time from each task's first submit to its landing.
 *
 *     first submit ── attempts ── last submit ── waiting ── run starts ── check ── run ends ── publishing ── result
 */
import { groupBy } from "../../../platform/group-by.ts";
import { HOST } from "../../lander/train/facts.ts";
import { type Attempt, median, sum } from "./attempt.ts";
import type { Costs, Shares } from "./schema.ts";
import { explainWaits } from "./waits.ts";

/** The numbers of the landed tasks whose first ticket is not among `attempts`. */
export function tasksBegunEarlier(attempts: readonly Attempt[]): number[] {
  const tickets = new Set(attempts.map(({ name }) => name.ticket));
  return attempts.flatMap(({ hasLanded, name: { number, ticket } }) =>
    hasLanded && number !== null && number < ticket && !tickets.has(number) ? number : []
  );
}

/** @param firstSubmits the times of the tasks that have begun earlier. Those that it lacks are left out. */
export function timeToLand(
  attempts: readonly Attempt[],
  firstSubmits: ReadonlyMap<number, number>,
): Costs["timeToLand"] {
  const byTask = groupBy(attempts, ({ task }) => task);
  const earlier = new Set(tasksBegunEarlier(attempts));
  function firstSubmitOf({ task, name: { number } }: Attempt): number | null {
    if (number !== null && earlier.has(number)) return firstSubmits.get(number) ?? null;
    return byTask.get(task)!.reduce((a, b) => a.name.ticket < b.name.ticket ? a : b).submittedAt;
  }
  const landings = attempts.filter(({ hasLanded }) => hasLanded).flatMap((landing) => {
    const first = firstSubmitOf(landing);
    if (first === null || landing.endedAt === null) return [];
    const shares = sharesOf(landing, first, landing.endedAt);
    const from = first + shares.attempts;
    const wait = { from, to: from + shares.waiting };
    return { ...landing, shares, wait, ms: sum(Object.values(shares)) };
  });
  if (landings.length === 0) return null;

  const longest = landings.reduce((a, b) => b.ms > a.ms ? b : a);
  const runs = [...new Map(landings.flatMap(({ run }) => run ? [[run.id, run]] : [])).values()];
  const reused = new Set(attempts.filter((one) => one.hasReusedPass).map(({ run }) => run?.id));
  const sites = new Set(runs.map(({ site }) => site));
  const total = (share: keyof Shares): number => sum(landings.map(({ shares }) => shares[share]));
  return {
    tasks: landings.length,
    medianMs: median(landings.map(({ ms }) => ms))!,
    longest: { ...longest.name, ms: longest.ms },
    checkMs: median(runs.filter(({ id }) => !reused.has(id)).map(({ ms }) => ms)),
    ...machinesOf(runs),
    ...(sites.has(HOST) && { hosted: true }),
    repeatedTasks: landings.filter(({ shares }) => shares.attempts > 0).length,
    totalMs: sum(landings.map(({ ms }) => ms)),
    sharesMs: {
      attempts: total("attempts"),
      waiting: total("waiting"),
      check: total("check"),
      publishing: total("publishing"),
      unknown: total("unknown"),
    },
    waitedMs: explainWaits(landings.map(({ wait }) => wait), attempts),
  };
}

/** A host gets a new name with each boot, and older landers record none, so each site counts under its last one. */
function machinesOf(
  runs: readonly NonNullable<Attempt["run"]>[],
): { machines: number; containers?: number; runsOnFullHost?: number } {
  const hosts = new Map<string, string>();
  for (const { site, host } of runs) hosts.set(site, host ?? hosts.get(site) ?? site);
  const machines = new Set(hosts.values()).size;
  const runsOnFullHost = runs.filter(({ wasHostFull }) => wasHostFull).length;
  return {
    machines,
    ...(hosts.size > machines && { containers: hosts.size }),
    ...(runsOnFullHost > 0 && { runsOnFullHost }),
  };
}

function sharesOf({ submittedAt, startedAt, run }: Attempt, first: number, end: number): Shares {
  let reached = first;
  /** The times come from several clocks, so each is kept between its neighbours. */
  function until(time: number | null): number {
    const from = reached;
    reached = Math.max(reached, Math.min(time ?? reached, end));
    return reached - from;
  }
  const attempts = until(submittedAt);
  if (startedAt === null) {
    return { attempts, waiting: 0, check: 0, publishing: 0, unknown: until(end) };
  }
  const waiting = until(startedAt);
  const check = until(reached + (run?.ms ?? 0));
  return { attempts, waiting, check, publishing: until(end), unknown: 0 };
}
