/**
 * Decides which commands of the CI become checks. A command is adopted only if an ecosystem recognises it, and
 * if nothing suggests that it needs more than a checkout and the install.
 */

import type { FoundPackage } from "../ecosystems/find-packages.ts";
import type { Kind } from "../kinds.ts";
import { pathWithin } from "../project.ts";
import { type ShellCommand, splitScript } from "./shell.ts";
import { type CiJob, type LeftOut, NEEDS, type ShellStep } from "./types.ts";

export interface Command {
  readonly run: string;
  readonly kind: Kind;
  /** The steps that its CI job runs first, and that were left out. */
  readonly skippedSteps?: readonly string[];
  /** The variables with fixed values that the CI sets for it. */
  readonly env?: Readonly<Record<string, string>>;
}

/** What the CI does with one package. */
export interface CiUse {
  readonly tests: Command[];
  readonly others: Command[];
  /** Why a step that runs its tests cannot run on a lander. */
  testsNeed: string | null;
}

export interface Adoption {
  readonly uses: ReadonlyMap<FoundPackage, CiUse>;
  readonly leftOut: readonly LeftOut[];
}

/** Commands that neither check anything nor change what a later command does. */
const HARMLESS =
  /^(echo|printf|set|ls|pwd|cat|env|which|corepack|rustup|(source|\.) \S*activate|git (config|status|log|fetch|submodule|lfs))( |$)|^\S+ (--version|-v|version)$|^npm (i|install) (-g|--global) (npm|pnpm|yarn|corepack)\b/;
/** Commands that later ones can usually do without. */
const ADJUSTS = /^(chmod|source|\.) [^>|]*$/;
const STARTS_SERVICES =
  /\b(docker|podman|compose|systemctl|service|postgres\w*|mysql|redis|mongo\w*)\b/i;
/** Variables that only suit the CI's machines. */
const CI_SETTING =
  /COLOR|VERSION|RUNNER|TOOLCHAIN|CACHE|TOKEN|WRAPPER|TELEMETRY|HOME|PATH|^(CI|HUSKY|CARGO_\w+|GIT_\w+|UV_\w+|PIP_\w+|NODE_ENV)$/i;

/** Words by which a step that no ecosystem knows appears to run tests or a linter. */
const CHECK_WORD =
  /(tests?|lint(er)?|checks?)(\b|_)|\b(r?spec|verify|ci|e2e|cover(age)?|[tn]ox|jest|mocha|cypress|phpunit|pre-commit|fmt|format|prettier|biome|tsc|ruff|black|flake8|mypy|pyright|clippy|vet|rubocop)\b/i;
const PREPARES =
  /\b(install|setup|upload|download)\b|^(sudo|curl|wget|mkdir|cp|mv|rm|echo|cat|tar)\b/;
/** A command or a task whose name says nothing, because each job fills it in. */
const NAMED_BY_MATRIX = /^(\S+ (run |task )?)?"?\$\{\{ *matrix\./;
/** Steps that stand for other files, which may hold any number of tests. */
const INCLUDES = /^include$|\.ya?ml$/;

const looksLikeCheck = (text: string): boolean =>
  NAMED_BY_MATRIX.test(text) ||
  text.split("\n").some((line) =>
    CHECK_WORD.test(line.replace(/latest/g, "")) && !PREPARES.test(line.trim())
  );

const REASONS = {
  action: "only the CI can run it",
  unknown: "init cannot tell what it needs",
  notLiteral: "it uses variables or shell syntax",
  unprepared: "it follows a step that was left out",
} as const;

/** What the steps so far mean for the rest of a job. */
interface JobState {
  needs: string | null;
  skippedSteps: string[];
  hasCheck: boolean;
}

interface Rejection {
  readonly reason: string;
  /** Whether later steps may depend on it. */
  readonly prepares: boolean;
  /** Tests and linters are listed first. */
  readonly isCheck: boolean;
}

/** @param packages in the order of `findPackages` */
export function adoptCi(packages: readonly FoundPackage[], jobs: readonly CiJob[]): Adoption {
  const uses = new Map<FoundPackage, CiUse>(
    packages.map((found) => [found, { tests: [], others: [], testsNeed: null }]),
  );
  // Several jobs often run one command. It is left out only if none of them had it adopted.
  const verdicts = new Map<string, LeftOut | null>();
  const checks = new Set<string>();
  /** The steps of the jobs that check something. Other jobs label, publish or deploy. */
  const relevant = new Set<string>();
  for (const { source, needs, steps } of jobs) {
    const ownSteps: string[] = [];
    const job: JobState = { needs, skippedSteps: [], hasCheck: false };
    const record = (step: string, rejection: Rejection | null) => {
      if (rejection === null) return verdicts.set(step, null);
      if (!verdicts.has(step)) verdicts.set(step, { source, step, reason: rejection.reason });
      ownSteps.push(step);
      if (rejection.isCheck) checks.add(step);
      job.hasCheck ||= rejection.isCheck;
      if (rejection.prepares) job.skippedSteps.push(step);
      if (rejection.prepares && STARTS_SERVICES.test(step)) job.needs ??= NEEDS.services;
    };
    for (const step of steps) {
      if ("action" in step) {
        const isCheck = INCLUDES.test(step.action) || looksLikeCheck(step.action);
        record(step.action, { reason: REASONS.action, prepares: step.prepares, isCheck });
        continue;
      }
      for (const command of splitScript(step.script, step.folder)) {
        const { folder, text } = command;
        record(folder === "" ? text : `cd ${folder} && ${text}`, adopt(uses, job, step, command));
      }
    }
    if (job.hasCheck) ownSteps.forEach((step) => relevant.add(step));
  }
  const listed = [...new Set([...checks, ...relevant])];
  return { uses, leftOut: listed.flatMap((step) => verdicts.get(step) ?? []) };
}

/** Adds the command to its package's use. Returns null if that was done, or if there is nothing to add. */
function adopt(
  uses: Adoption["uses"],
  job: JobState,
  step: ShellStep,
  command: ShellCommand,
): Rejection | null {
  if (HARMLESS.test(command.words.join(" ")) && !/[>|]/.test(command.text)) return null;
  if (ADJUSTS.test(command.text)) {
    return { reason: REASONS.unknown, prepares: false, isCheck: false };
  }
  const found = recognize([...uses.keys()], command);
  if (found === null) {
    const reason = step.optional ?? step.needs ??
      (command.isLiteral ? REASONS.unknown : REASONS.notLiteral);
    // The text of a compound command is only its first line.
    const isCheck = looksLikeCheck(command.words.length > 0 ? command.text : step.script);
    return { reason, prepares: !isVerdictOnly(command), isCheck };
  }
  const { owner, recognized } = found;
  if (recognized.purpose === "install") return null;
  job.hasCheck = true;
  const { purpose, run } = recognized;
  const reject = (reason: string) => ({
    reason,
    prepares: purpose === "build",
    isCheck: purpose !== "build" || looksLikeCheck(command.text),
  });
  if (typeof run !== "string") return reject(run.reason);
  if (step.optional !== null) return reject(step.optional);

  const use = uses.get(owner)!;
  const need = step.needs ?? (purpose === "lint" ? null : job.needs);
  if (purpose === "test") use.testsNeed ??= need;
  if (need !== null) return reject(need);
  const commands = purpose === "test" ? use.tests : use.others;
  if (commands.some((known) => known.run === run)) return null;
  // The usual tests become a check in any case, and the CI's selection of them is the safer one.
  const isUsual = purpose === "test" && commands.length === 0 && typeof owner.test === "string" &&
    `${run} `.startsWith(`${owner.test} `) && !/[$`]/.test(run);
  if (!isUsual && !command.isLiteral) return reject(REASONS.notLiteral);
  if (!isUsual && job.skippedSteps.length > 0) return reject(REASONS.unprepared);
  const kind = purpose === "test" ? "tests" : purpose;
  commands.push({
    run,
    kind,
    skippedSteps: [...job.skippedSteps],
    env: fixedVariables({ ...step.env, ...command.env }),
  });
  return null;
}

/** Asks the innermost package first. */
function recognize(packages: readonly FoundPackage[], { words, folder }: ShellCommand) {
  for (const owner of packages.toReversed()) {
    const below = pathWithin(owner.folder, folder);
    const recognized = below === null ? null : owner.recognize?.(words, below);
    if (recognized) return { owner, recognized };
  }
  return null;
}

/** Whether an unknown command looks like a check, on which later steps do not depend. */
const isVerdictOnly = ({ text }: ShellCommand): boolean =>
  /(\b|_)(check|lint|test|verify|audit|diff)/.test(text) &&
  !/\b(install|setup|prepare|docker|cp)\b/.test(text);

const fixedVariables = (env: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(
    Object.entries(env).filter(([name, value]) =>
      /^[A-Za-z_]\w*$/.test(name) && !CI_SETTING.test(name) && !/[$`\0]/.test(value)
    ),
  );
