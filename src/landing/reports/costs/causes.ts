/** Counts the failed runs and the conflicts, by the tasks, checks and files that they involved. */
import { isChangelog } from "../../../merge/names/changelog.ts";
import { groupBy } from "../../../platform/group-by.ts";
import { REASONS } from "../../queue/chain/reasons.ts";
import { between, validTime } from "../history.ts";
import { type Attempt, clipped, MAX_LISTED, median, sum } from "./attempt.ts";
import type { Costs } from "./schema.ts";

interface Failure {
  readonly ms: number;
  readonly command: string | undefined;
  readonly culprit: Attempt | undefined;
}

/** No train is longer. */
const MAX_RANGE = 128;
const LOCK_FILE = /(?:\.lock|-lock\.\w+|(?:^|\/)go\.sum)$/;

export function failedRuns(attempts: readonly Attempt[]): Costs["failedRuns"] {
  const failures = failuresIn(attempts);
  function costliest<Key>(
    keyOf: (one: Failure) => Key | undefined,
  ): { one: Failure; count: number; ms: number }[] {
    return [...groupBy(failures.filter((one) => keyOf(one) !== undefined), keyOf).values()]
      .map((same) => ({ one: same[0]!, count: same.length, ms: sum(same.map(({ ms }) => ms)) }))
      .sort((a, b) => b.ms - a.ms).slice(0, MAX_LISTED);
  }
  return {
    count: failures.length,
    medianMs: median(failures.map(({ ms }) => ms)),
    tasks: costliest(({ culprit }) => culprit?.task).map(({ one, ...cost }) => ({
      ...one.culprit!.name,
      ...cost,
    })),
    checks: costliest(({ command }) => command && clipped(command))
      .map(({ one, ...cost }) => ({ command: clipped(one.command!), ...cost })),
  };
}

function failuresIn(attempts: readonly Attempt[]): Failure[] {
  const byTicket = new Map(attempts.map((one) => [one.name.ticket, one]));
  /** The run's first ticket that was blamed, or else the first that was withdrawn before it could be. */
  function culpritIn(
    first: number,
    last: number,
    tasks: readonly number[] | undefined,
  ): Attempt | undefined {
    const length = Math.min(MAX_RANGE, last - first + 1);
    // A run's range spans the tickets that its train leaves out.
    const covered = Array.from({ length }, (_, i) => byTicket.get(first + i) ?? []).flat()
      .filter(({ name: { number } }) => number === null || (tasks?.includes(number) ?? true));
    return covered.find(({ blame }) => blame === "ticket") ??
      covered.find(({ reason }) => reason === REASONS.cancelled);
  }

  const deciding = new Map<string, Failure>();
  const others: Failure[] = [];
  for (const attempt of attempts) {
    const { run, hasLanded, blame, name, otherRuns = [] } = attempt;
    if (run && !hasLanded && attempt.reason !== REASONS.lost) {
      deciding.set(run.id, { ...run, culprit: blame === "branch" ? undefined : attempt });
    }
    for (const other of otherRuns.filter(({ passed }) => !passed)) {
      const { first, coversFrom = first, control, command, tasks } = other;
      others.push({
        ms: between(validTime(other.startedAt), validTime(other.endedAt)) ?? 0,
        command,
        culprit: control
          ? undefined
          : culpritIn(first, name.ticket, tasks) ?? culpritIn(coversFrom, first - 1, undefined),
      });
    }
  }
  return [...deciding.values(), ...others];
}

export function conflicts(attempts: readonly Attempt[]): Costs["conflicts"] {
  const refused = attempts.filter(({ reason }) => reason === REASONS.merge);
  const files = [...groupBy(refused.flatMap(({ files }) => files), (path) => path)]
    .map(([path, { length: count }]) => ({ path, count, setting: settingFor(path) }))
    .sort((a, b) => b.count - a.count || (a.path < b.path ? -1 : 1));
  return {
    count: refused.length,
    tasks: new Set(refused.map(({ task }) => task)).size,
    files: files.slice(0, MAX_LISTED),
  };
}

function settingFor(path: string): Costs["conflicts"]["files"][number]["setting"] {
  if (LOCK_FILE.test(path)) return "regenerate";
  if (isChangelog(path)) return "mergeByName";
  return path === "agentq.json" ? null : "keepBoth";
}
