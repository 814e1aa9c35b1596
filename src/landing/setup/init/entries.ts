/**
 * Spells the commands of the packages as entries of `verify`. The tests come last, in entries of their own. A control
 * run ends with the entry that failed, so a lint error then costs no run of a suite.
 */
import type { Command } from "./ci/types.ts";
import { commandLine, inFolder } from "./ecosystems/ecosystem.ts";
import type { FoundPackage } from "./ecosystems/find-packages.ts";
import type { CheckKind, Kind } from "./kinds.ts";
import { builds, isSkippable, narrowed } from "./probes/commands.ts";
import { canGuard, unlessProbing } from "./probes/spelling.ts";
import type { Project } from "./project.ts";

/** One of the commands that a detected check joins with `&&`. */
export interface DetectedCommand {
  /** As the check has it, without its folder and variables. */
  readonly text: string;
  /** Runs it alone from the top folder, with its variables and its package's environment. */
  readonly run: string;
  /** The first of `kinds`, so a command that runs any tests counts as tests. */
  readonly kind: Kind;
  readonly kinds: readonly CheckKind[];
  /** The steps that its CI job runs first, and that were left out. */
  readonly skippedSteps: readonly string[];
}

export interface DetectedCheck {
  /** The entry of `verify`. */
  readonly run: string;
  /** The folder of its package, or "" for the top. */
  readonly folder: string;
  readonly commands: readonly DetectedCommand[];
  /** Whether this entry or another one is known to run tests of its package. */
  readonly isTested: boolean;
}

export interface Checked {
  readonly found: FoundPackage;
  readonly commands: readonly Step[];
  /** The package's install comes first, because `setup` lacks it. */
  readonly installs?: boolean;
  /** Its tests also build something, so they stay ahead of the later packages. */
  readonly buildsInTests?: boolean;
  readonly followsProbedSuite?: boolean;
}

type Step = Command & { readonly skipsProbes?: boolean };

const isTest = ({ kinds }: Command): boolean => kinds.includes("tests");

export function buildsInTests(project: Project, { found, commands }: Checked): boolean {
  return commands.some(isTest) &&
    commands.slice(commands.findIndex(isTest)).some(({ run }) =>
      builds(project, found.folder, run)
    );
}

/** Splits each package before its tests. Entries share a checkout, so the tests find what was installed and built. */
export function testsLast(checked: readonly Checked[]): Checked[] {
  const early: Checked[] = [];
  const tests: Checked[] = [];
  for (const [index, one] of checked.entries()) {
    if (checked[index - 1]?.buildsInTests) early.push(...tests.splice(0));
    const first = one.commands.findIndex(isTest);
    // The linter of a later package may need what this one installs.
    const installsEarly = one.installs &&
      checked.slice(index + 1).some(({ commands }) => !isTest(commands[0]!));
    if (first < 0) early.push(one);
    else if (first === 0 && !installsEarly) tests.push(one);
    else {
      early.push({ ...one, commands: one.commands.slice(0, first) });
      tests.push({ ...one, commands: one.commands.slice(first), installs: false });
    }
  }
  return [...early, ...tests];
}

/** The entries, with `$AGENTQ_FAILED` where it narrows the tests. */
export function entriesWithProbes(project: Project, checked: readonly Checked[]): string[] {
  return testsLast(withProbes(project, checked)).map((entry) => {
    const run = checkCommand(entry);
    // A probe ends before the tests of a later package.
    const isSkipped = entry.followsProbedSuite && !entry.commands.some(isTest);
    return isSkipped && canGuard(run) ? unlessProbing(run) : run;
  });
}

/**
 * A probe runs the checks up to the failed one, all with the same files. A runner fails on the files of another suite, so
 * only the first suite that can take them gets them, and the commands around it skip themselves.
 */
function withProbes(project: Project, checked: readonly Checked[]): readonly Checked[] {
  const suite = checked.flatMap(({ found, commands }, index) =>
    commands.map((command) => ({ index, command, run: narrowed(project, found.folder, command) }))
  ).find(({ run }) => run !== null);
  if (suite === undefined) return checked;
  return checked.map((one, index) => {
    if (index > suite.index) return { ...one, followsProbedSuite: true };
    const { found, commands } = one;
    const suiteAt = index === suite.index ? commands.indexOf(suite.command) : Infinity;
    const steps = commands.map((command, at): Step => {
      if (at === suiteAt) return { ...command, run: suite.run! };
      const isUnneeded = at > suiteAt || isSkippable(project, found.folder, command);
      return { ...command, skipsProbes: isUnneeded && canGuard(command.run) };
    });
    return { ...one, commands: steps };
  });
}

export function detectedCheck(checked: Checked, ofPackage: Checked = checked): DetectedCheck {
  const { found } = checked;
  const commands = checked.commands.map((command): DetectedCommand => ({
    text: command.run,
    run: checkCommand({ found, commands: [command] }),
    kind: command.kinds[0] ?? "other",
    kinds: command.kinds,
    skippedSteps: command.skippedSteps,
  }));
  if (checked.installs && found.install) {
    const text = found.install.run;
    commands.unshift({
      text,
      run: inFolder(found.folder, text),
      kind: "other",
      kinds: [],
      skippedSteps: [],
    });
  }
  const isTested = ofPackage.commands.some(isTest);
  return { run: checkCommand(checked), folder: found.folder, commands, isTested };
}

export function checkCommand({ found, commands, installs }: Checked): string {
  const { folder, install, activate } = found;
  const steps = [installs ? install?.run : undefined, activate, ...withVariables(commands)];
  const command = steps.filter((step) => step !== undefined).join(" && ");
  // A check has its own shell.
  return folder === "" ? command : inFolder(folder, command).slice(1, -1);
}

/** Neighbouring commands with the same variables share a subshell that sets them. */
function withVariables(commands: readonly Step[]): string[] {
  const groups: { assignments: string; steps: Step[] }[] = [];
  for (const step of commands) {
    const assignments = commandLine(
      Object.entries(step.env).map(([name, value]) => `${name}=${value}`),
    );
    if (groups.at(-1)?.assignments !== assignments) groups.push({ assignments, steps: [] });
    groups.at(-1)!.steps.push(step);
  }
  return groups.map(({ assignments, steps }) =>
    assignments === "" ? joined(steps) : `(export ${assignments} && ${joined(steps)})`
  );
}

/** Neighbouring commands that a probe skips share one condition. */
function joined(steps: readonly Step[]): string {
  const groups: { skipsProbes: boolean; runs: string[] }[] = [];
  for (const { run, skipsProbes = false } of steps) {
    if (groups.at(-1)?.skipsProbes !== skipsProbes) groups.push({ skipsProbes, runs: [] });
    groups.at(-1)!.runs.push(run);
  }
  return groups.map(({ skipsProbes, runs }) =>
    skipsProbes ? unlessProbing(runs.join(" && ")) : runs.join(" && ")
  ).join(" && ");
}
