/**
 * Orders the commands of a package. Tests come last, so that a lint error costs no run of a suite. They stay ahead of
 * each build whose output they lack in the CI, because they could otherwise pass on that output.
 */
import { groupBy } from "../../../../platform/group-by.ts";
import { type CiJob, type Command, isBuild, isTest } from "./types.ts";

interface Placed extends Command {
  /** The builds that its job runs before and after it. */
  readonly buildsBefore: readonly string[];
  readonly buildsAfter: readonly string[];
  /** Its job has no files but the checkout's and those that its adopted commands make. */
  readonly isSelfContained: boolean;
}

/** @param commands all that were adopted from the job, in its order */
export function withBuildsOfJob<T extends Command>(
  commands: readonly T[],
  { mayGetOutput }: CiJob,
): (T & Placed)[] {
  const buildsIn = (part: readonly T[]) =>
    part.filter(({ kinds }) => kinds.includes("build")).map(({ run }) => run);
  return commands.map((command, index) => ({
    ...command,
    buildsBefore: buildsIn(commands.slice(0, index)),
    buildsAfter: buildsIn(commands.slice(index + 1)),
    isSelfContained: !mayGetOutput && command.skippedSteps.length === 0,
  }));
}

/**
 * @param chosen in the order of the CI
 * @param occurrences the commands of all jobs, which may repeat a chosen one
 */
export function inRunOrder<T extends Placed>(
  chosen: readonly T[],
  occurrences: readonly Placed[],
): T[] {
  const byRun = groupBy(occurrences, ({ run }) => run);
  const runsWithout = (command: Placed, { run: build }: Placed): boolean =>
    byRun.get(command.run)!.some(({ buildsBefore, buildsAfter, isSelfContained }) =>
      buildsAfter.includes(build) && !buildsBefore.includes(build) ||
      buildsBefore.length === 0 && isSelfContained
    );
  const tests = chosen.filter(isTest);
  const early: T[] = [];
  const late: T[] = [];
  const lateBuilds: T[] = [];
  const needsLateBuild = (command: T) => lateBuilds.some((build) => !runsWithout(command, build));
  for (const command of chosen.filter((one) => !isTest(one))) {
    const isLate = needsLateBuild(command) ||
      isBuild(command) && tests.some((test) => runsWithout(test, command));
    (isLate ? late : early).push(command);
    if (isLate && isBuild(command)) lateBuilds.push(command);
  }
  return [
    ...early,
    ...tests.filter((test) => !needsLateBuild(test)),
    ...late,
    ...tests.filter(needsLateBuild),
  ];
}
