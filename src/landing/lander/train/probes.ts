/**
 * A required check with `rerun` or `$AGENTQ_FAILED` can run single test files. A probe runs only a few. It takes seconds whether
 * it passes or not, so it finds a suspect without keeping a job slot for a whole run. probe-search.ts and
 * flakes.ts say which probes to make.
 *
 * The board keeps probes apart from the facts, so no rule can take one for evidence. A probe is stored as
 * a screening run of a check and a target that no car has.
 */
import type { Oid } from "../../../git/types.ts";
import { canProbe, passesFailedFiles } from "../../checks/runs/failed-files.ts";
import { testFileOf } from "../../checks/runs/failure-names.ts";
import type { Check, RunSubject } from "../../checks/runs/types.ts";
import { type Car, checksBefore, type Span, spanOf } from "./cars.ts";
import { digest, type Fact, hasFailed } from "./facts.ts";
import { costOf } from "./outlived.ts";
import { PROBE } from "./run-kind.ts";

/** A probe that takes more than this share of a whole run saves too little. */
export const MAX_COST = 1 / 3;

/** What a probe runs. */
export interface Probe {
  readonly id: string;
  readonly check: Check;
  /** The required checks up to that one, without other suites. A check with `rerun` needs none before it. */
  readonly checks: readonly Check[];
  readonly tests: readonly string[];
}

/** What it runs on. See `Car.inputs`. */
export interface Version {
  readonly commit: Oid;
  readonly inputs?: string | undefined;
}

export const beforeCar = ({ base, inputs }: Car): Version => ({
  commit: base!,
  inputs: inputs?.before,
});
export const afterCar = ({ merge, inputs }: Car): Version => ({
  commit: merge.commit,
  inputs: inputs?.after,
});

const targetOf = (id: string, { commit, inputs }: Version): string => digest(id, inputs ?? commit);

export const isOn = ({ subject }: Fact, version: Version): boolean =>
  subject.target === targetOf(subject.checks[0]!, version);

export const failedFiles = ({ verdict }: Fact): string[] => [
  ...new Set(verdict?.failedTests?.flatMap((name) => testFileOf(name) ?? [])),
];

/** Only the probe's own machine knows them. */
export const testsOf = ({ subject }: { subject: RunSubject }): readonly string[] =>
  subject.tests ?? [];

/** The last step of a search, whose verdict is posted. */
export const pointsToTicket = (probe: Fact): boolean =>
  probe.subject.retry === true && hasFailed(probe);

/** The id of the check that the probe has narrowed. */
export const probedCheck = ({ subject }: Fact): string => subject.checks[0]!.split(":")[1]!;

/** A probe passes without running anything if its commit lacks the files. */
export const hasRunTests = ({ verdict }: Fact): boolean => (verdict?.verify?.ms ?? 0) > 0;

/** How long a probe has taken. The next run would need the same `setup`, so that does not count. */
const lengthOf = ({ subject, startedAt, checkStarts, at }: Fact): number =>
  at - (checkStarts ? checkStarts[subject.checks[0]!] ?? at : startedAt);

export const areProbesCheap = (probes: readonly Fact[], passMs: number): boolean =>
  [0, ...probes.map(lengthOf)].every((at) => costOf({ startedAt: 0, at }, passMs) <= MAX_COST);

/** The checks of these cars that can be probed. */
const probedChecksOf = (cars: readonly Car[]): Check[] =>
  cars[0]?.base
    ? cars.flatMap(({ checks }) => checks).filter((check) =>
      check.by === "branch" && canProbe(check)
    )
    : [];

export function probeOf(
  check: Check,
  cars: readonly Car[],
  tests: readonly string[],
): Probe {
  // Another suite would run the files too, although they are not its own.
  const before = checksBefore(check, cars.find((car) => car.checks.includes(check))!)
    .filter(({ command, rerun }) => !rerun && !passesFailedFiles(command));
  const checks = check.rerun ? [check] : [...before, check];
  return { id: `${PROBE}${check.id}:${digest(tests)}`, check, checks, tests };
}

/** The probe of the files that a run of these cars has failed. */
export function probeOfFailure(failure: Fact, cars: readonly Car[]): Probe | undefined {
  const failed = failure.verdict!.failed!.check;
  const check = probedChecksOf(cars).find(({ id }) => id === failed);
  return check && probeOf(check, cars, failedFiles(failure));
}

/** The run belongs to the last of `cars`. */
export function probeSpan(
  { id, checks, tests }: Probe,
  cars: readonly Car[],
  version: Version,
  retry = false,
): Span {
  const target = targetOf(id, version);
  return {
    cars,
    checks: checks.map((one) => ({ ...one, id })),
    subject: {
      ...spanOf(cars.slice(-1)).subject,
      ...{ key: digest(target, retry), commit: version.commit, from: target, target, checks: [id] },
      ...{ alone: true, retry, tests },
    },
  };
}
