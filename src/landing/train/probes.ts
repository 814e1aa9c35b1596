/**
 * A required check that mentions `$AGENTQ_FAILED` can run single test files. A probe runs only those that have just
 * failed. It takes seconds whether it passes or not, so it finds a suspect without keeping a job slot for a whole run.
 *
 *     they fail on a car, pass on its base, and fail on the car again ──▶ that car is set aside (guesses.ts)
 *     they pass on the last car, fail on the tip too, or are slow ──────▶ whole runs go on as usual
 *
 * The board keeps probes apart from the facts, so no rule can take one for evidence. For older landers, a probe is
 * a screening run of a check and a target that no car has.
 */
import type { Oid } from "../../git/types.ts";
import { testFileOf } from "../runs/failure-names.ts";
import { type Car, checksBefore, type Span, spanOf } from "./cars.ts";
import { digest, type Fact, hasFailed, hasPassed, isRunning } from "./facts.ts";
import { costOf } from "./outlived.ts";
import { isControl, isScreening, PROBE } from "./run-kind.ts";
import type { Train } from "./train.ts";

/** A probe that takes more than this share of a whole run saves too little. */
const MAX_COST = 1 / 3;
const INSTANT = { startedAt: 0, at: 0 };

export interface ProbeSource {
  /** The cars of the train that have not passed yet. */
  readonly cars: readonly Car[];
  readonly facts: readonly Fact[];
  readonly probes: readonly Fact[];
  /** How long a whole run takes. */
  readonly passMs: number;
}

const failedFiles = ({ verdict }: Fact): string[] => [
  ...new Set(verdict?.failedTests?.flatMap((name) => testFileOf(name) ?? [])),
];

/** The last step of a search. Only such a probe is posted. */
export const pointsToTicket = (probe: Fact): boolean =>
  probe.subject.retry === true && hasFailed(probe);

/** The id of the check that the probe has narrowed. */
export const probedCheck = ({ subject }: Fact): string => subject.checks[0]!.split(":")[1]!;

/** The next probe of this machine, for the newest failure that it has seen itself. */
export function nextProbe(train: Train, source: ProbeSource): Span | undefined {
  const { facts, passMs } = source;
  const failure = facts.findLast((fact) =>
    fact.local && !isControl(fact) && !isScreening(fact) && failedFiles(fact).length > 0
  );
  if (failure === undefined) return undefined;
  // A second ticket may break the same tests, so a train that has changed is probed before its whole run.
  const end = train.facts.includes(failure) ? failure.subject.last : Infinity;
  const cars = source.cars.filter(({ number }) => number <= end);
  const isFailed = ({ id }: { id: string }): boolean => id === failure.verdict!.failed!.check;
  const holder = cars.find(({ checks }) => checks.some(isFailed));
  const check = holder?.checks.find(isFailed);
  if (check?.by !== "branch" || !/\bAGENTQ_FAILED\b/.test(check.command)) return undefined;
  const base = cars[0]!.base;
  const isBeingChecked = train.facts.some((fact) =>
    !hasFailed(fact) && !isControl(fact) && fact.subject.last === cars.at(-1)!.number
  );
  if (cars.length < 2 || base === null || isBeingChecked) return undefined;

  const tests = failedFiles(failure);
  const id = `${PROBE}${check.id}:${digest(tests)}`;
  const probes = source.probes.filter(({ subject, local }) => local && subject.checks[0] === id);
  const isSlow = [INSTANT, ...probes].some((probe) => costOf(probe, passMs) > MAX_COST);
  if (isSlow || probes.some(isRunning)) return undefined;
  const commits = [base, ...cars.map(({ merge }) => merge.commit)];
  const step = nextStep(commits, probes);
  if (step === undefined) return undefined;

  const [commit, held] = [commits[step.index]!, cars.slice(0, Math.max(1, step.index))];
  const target = digest(id, commit);
  const { subject } = spanOf(held.slice(-1));
  return {
    cars: held,
    checks: [...checksBefore(check, holder!), check].map((one) => ({ ...one, id })),
    subject: {
      ...subject,
      ...{ key: digest(target, step.retry), commit, from: target, target, checks: [id] },
      ...{ alone: true, retry: step.retry, tests },
    },
  };
}

/** Bisects `commits`, beginning with the last. The failure is repeated at the end, in case an outage has just ended. */
function nextStep(
  commits: readonly Oid[],
  probes: readonly Fact[],
): { index: number; retry: boolean } | undefined {
  const on = (commit: Oid): Fact[] => probes.filter(({ subject }) => subject.commit === commit);
  const bad = commits.findIndex((commit) => on(commit).some(hasFailed));
  const good = commits.findLastIndex((commit) => on(commit).some(hasPassed));
  const last = commits.length - 1;
  if (bad < 0) return good < last ? { index: last, retry: false } : undefined;
  if (bad - good > 1) return { index: (good + bad + 1) >> 1, retry: false };
  const isFound = good >= 0 && good < bad && on(commits[bad]!).length === 1;
  return isFound ? { index: bad, retry: true } : undefined;
}
