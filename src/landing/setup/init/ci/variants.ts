/** A CI often runs the same thing in several ways. This chooses the plainest. */
import { groupBy } from "../../../../platform/group-by.ts";
import type { Command } from "./types.ts";

export interface Candidate extends Command {
  /** Commands with the same suite differ only in their options. */
  readonly suite: string;
}

const MEASURES = /( |\w[:-])(cov|cover|coverage|perf|bench(marks?)?)\b/;
/** A command that names no part of the tests. */
const ALL_TESTS = /^[\w./]+( run| task)?[ /]tests?( --workspace| \.\/\.\.\.)?$|pytest$/;

/** Words that do not change what a command checks. */
const COSMETIC = / (run|--|--coverage|--verbose|--reporters?=\S+)(?= |$)/g;

const operandsOf = ({ run }: Candidate): string =>
  run.replace(COSMETIC, "").replace(/ -[\w-]+(?= |$)/g, "");

/** A run with the race detector finds all that the plain one does. */
const byPlainness = (a: Candidate, b: Candidate): number =>
  Number(/ -race\b/.test(b.run)) - Number(/ -race\b/.test(a.run)) ||
  a.skippedSteps.length - b.skippedSteps.length ||
  Object.keys(a.env).length - Object.keys(b.env).length || a.run.length - b.run.length;

/** @param candidates the commands of one package, in the order of the CI */
export function withoutVariants<T extends Candidate>(candidates: readonly T[]): T[] {
  const chosen = [...groupBy(candidates, ({ suite }) => suite.replace(COSMETIC, "")).values()]
    .map((same) => same.toSorted(byPlainness)[0]!);
  const hasAllTests = chosen.some(({ run, isOwn }) => isOwn && ALL_TESTS.test(run));
  const onlyMeasures = ({ run, kinds }: Candidate) =>
    hasAllTests && kinds.join() === "tests" && MEASURES.test(run);
  const needsMore = (one: Candidate) =>
    chosen.some((other) =>
      other.skippedSteps.length < one.skippedSteps.length && operandsOf(other) === operandsOf(one)
    );
  return chosen.filter((one) => !onlyMeasures(one) && !needsMore(one));
}
