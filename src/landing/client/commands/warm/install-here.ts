/**
 * Installs in a worktree in which somebody works. Each command of the settings meets one of these:
 *
 *   packages that somebody else has installed or changed     They stay.
 *   packages from an earlier call, for the same manifests    They stay.
 *   a sealed installation of the same manifests              It is copied (sealed-copy.ts).
 *   none of these                                            The command runs, as it does for a check.
 *
 * The worktree shares no file with a check, a manager's store or another worktree.
 */
import process from "node:process";
import type { Env } from "../../../../git/config/config-sources.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import {
  takeWorktreeLock,
  watchSilence,
  type WorktreeLock,
} from "../../../../git/worktree/worktree-lock.ts";
import { systemClock } from "../../../../platform/clock.ts";
import { stripColour } from "../../../../platform/colour.ts";
import { byteString } from "../../../../platform/fs/path-bytes.ts";
import { isReadOnly } from "../../../../platform/fs/read-only.ts";
import { type OnOutput, runCommand } from "../../../../platform/process/process.ts";
import { withoutSecrets } from "../../../../secrets/redactor.ts";
import { checkEnvironment } from "../../../checks/checkouts/check-environment.ts";
import { isWritable } from "../../../checks/checkouts/checkouts.ts";
import type { Place } from "../../../checks/installs/family.ts";
import { hookCommands, node } from "../../../checks/installs/node.ts";
import { splitOf } from "../../../checks/installs/npm-scripts.ts";
import { familyOf, inFolder } from "../../../checks/installs/plan.ts";
import { canCopy, copySealed } from "../../../checks/installs/sealed-copy.ts";
import { copyHardLinks } from "../../../checks/installs/shared-stores.ts";
import type { BranchConfig } from "../../../settings/branch-config.ts";
import { locksOf } from "../../../settings/install.ts";
import type { WarmDocument } from "../../../setup/init/schemas.ts";
import { linkWarnings } from "../../call/lock-files.ts";
import { watchByProducts } from "./by-products.ts";
import { fingerprintOf, type InstallRecord, readRecord, stateOf, writeRecord } from "./record.ts";
import { sealedCheckouts } from "./sealed-checkouts.ts";
import { hasPackages, placeIn, type Step, stepsOf, unaffectedBy } from "./steps.ts";

export type StepReport = NonNullable<WarmDocument["here"]>["steps"][number];

export interface HereOptions {
  /** The state directory and the origin's URL, which lead to the checks' installations. */
  readonly state: string | null;
  readonly url: string | null;
  readonly signal: AbortSignal;
  /** The worktree has unlanded commits, to which the files that the install writes may belong. */
  readonly hasCommits: boolean;
  /** The clone's copy of the branch, which tells what those commits change. */
  readonly tip?: Oid | null;
  /** Changes to the commands' environment. */
  readonly env?: Env;
  readonly onOutput?: OnOutput;
  onStart(command: string): void;
  warn(text: string): void;
}

export interface HereResult {
  /** Those after a failed one were not run, and are missing. */
  readonly steps: StepReport[];
  /** The end of a failed command's output, and how it ended. */
  readonly report: string;
}

const LOCK = "agentq-installing";
const LOCK_POLL_MS = 200;
const REPORT_LINES = 20;

/** @param clone it has a work tree @throws `io-error`, `command-not-started`; the signal's reason */
export async function installHere(
  clone: Repository,
  config: BranchConfig,
  options: HereOptions,
): Promise<HereResult> {
  const steps = stepsOf(clone, config);
  if (steps.length === 0) return { steps: [], report: "" };
  const lock = await lockWorktree(clone, options.signal);
  try {
    const [place, record] = [placeIn(clone), readRecord(clone)];
    // One command may fill the folder of the next, so all are judged first.
    const states = steps.map((step) => stateOf(place, step, record));
    for (const { command, folders } of steps.filter((_, i) => states[i] === "kept")) {
      for (const text of linkWarnings(place.files, folders(place))) options.warn(text);
      if (!record.running.includes(command)) continue;
      options.warn(
        `${command} was killed here. Unless you have repeated it, its packages are incomplete`,
      );
    }
    const due = steps.filter((_, i) => states[i] === "due");
    writeRecord(clone, { ...record, running: due.map(({ command }) => command) });
    const { outcomes, report } = await runSteps(clone, config, { due, record }, options);
    const reports = steps.flatMap((step, i) => {
      const outcome = states[i] === "due" ? outcomes.get(step) : states[i];
      return outcome ? [{ command: step.command, outcome }] : [];
    });
    return { steps: reports, report };
  } finally {
    lock?.release();
  }
}

/** Waits for another call in this worktree. Null if the git directory is read-only. */
async function lockWorktree(
  { gitDir }: Repository,
  signal: AbortSignal,
): Promise<WorktreeLock | null> {
  if (isReadOnly(gitDir) || !isWritable(gitDir)) return null;
  const watcher = watchSilence(gitDir, systemClock);
  for (;;) {
    const lock = takeWorktreeLock(gitDir, LOCK);
    if (lock !== null) return lock;
    await systemClock.sleep(LOCK_POLL_MS, signal);
    watcher.breakSilent(LOCK);
  }
}

async function runSteps(
  clone: Repository,
  { setup, cache, sandbox, verifyTimeout }: BranchConfig,
  { due, record }: { readonly due: readonly Step[]; readonly record: InstallRecord },
  options: HereOptions,
): Promise<{ outcomes: Map<Step, StepReport["outcome"]>; report: string }> {
  const outcomes = new Map<Step, StepReport["outcome"]>();
  if (due.length === 0) return { outcomes, report: "" };
  const { signal, onOutput } = options;
  const installs = setup!.installs ?? [];
  const ofNode = installs.filter((one) => familyOf(one) === node);
  const dueOfNode = due.filter(({ install }) => install && ofNode.includes(install));

  /** Returns the report of a failure, or null. */
  async function run({ command, env }: Step, script: string): Promise<string | null> {
    const { exit, killedBy, timedOut, tail } = await runCommand(script, {
      ...{ cwd: clone.workTree!, timeoutMs: verifyTimeout * 1000, signal, wrapper: sandbox },
      env: {
        ...checkEnvironment(process.env),
        CI: process.env.CI ?? "true",
        ...env,
        ...options.env,
      },
      ...onOutput && { onOutput },
    });
    if (exit === 0) return null;
    const how = timedOut
      ? `timed out after ${verifyTimeout} s`
      : killedBy
      ? `got ${killedBy}`
      : `exited ${exit}`;
    const output = withoutSecrets(stripColour(new TextDecoder().decode(tail)));
    return [...output.split("\n").filter(Boolean).slice(-REPORT_LINES), `${command} ${how}`].join(
      "\n",
    );
  }

  /** One seal lists the packages of all installs for JavaScript. */
  async function copy(): Promise<boolean> {
    if (dueOfNode.length < ofNode.length || !ofNode.every(canCopy)) return false;
    const place = placeIn(clone);
    const replaceable = dueOfNode.flatMap(({ folders }) => folders(place));
    return await copySealed(place, ofNode, sealedCheckouts(clone, options), {
      replaceable,
      signal,
    });
  }

  /** What an install does that no seal lists. */
  function scriptsAfterCopy({ install }: Step): string[] {
    const place = placeIn(clone);
    const split = splitOf(place, installs);
    return [
      ...hookCommands(install!, place),
      ...split ? [inFolder(install!, split.scripts(true))] : [],
    ];
  }

  const locks = installs.flatMap(locksOf).map(byteString);
  const { hasCommits, tip = null, warn } = options;
  const tidy = watchByProducts(clone, {
    cache: cache ?? [],
    locks,
    hasCommits,
    tip,
    unaffectedBy: (work) => unaffectedBy(placeIn(clone), setup!, work),
  }, warn);
  let isCopied = false;
  try {
    for (const step of due) {
      outcomes.set(step, "failed");
      if (step === dueOfNode[0]) isCopied = await copy();
      const isCopy = isCopied && dueOfNode.includes(step);
      if (!isCopy) options.onStart(step.command);
      for (const script of isCopy ? scriptsAfterCopy(step) : [step.script(placeIn(clone))]) {
        const report = await run(step, script);
        if (report !== null) return { outcomes, report };
      }
      outcomes.set(step, isCopy ? "copied" : "installed");
    }
    return { outcomes, report: "" };
  } finally {
    const added = tidy();
    const place = placeIn(clone);
    const folders = due.flatMap((step) => step.folders(place));
    if (!isCopied || due.length > dueOfNode.length) {
      copyHardLinks(place, [...new Set([...folders, ...added])]);
    }
    writeRecord(clone, recordAfter(place, record, due, outcomes));
  }
}

/** What a failed command has left is recorded too, so that the next call may replace it. */
function recordAfter(
  place: Place,
  record: InstallRecord,
  due: readonly Step[],
  outcomes: ReadonlyMap<Step, StepReport["outcome"]>,
): InstallRecord {
  const [commands, folders] = [{ ...record.commands }, { ...record.folders }];
  for (const step of due) {
    const all = step.folders(place);
    const filled = all.filter((folder) => hasPackages(place, folder));
    for (const folder of all) delete folders[folder];
    for (const folder of filled) folders[folder] = fingerprintOf(place, folder);
    delete commands[step.command];
    if ((outcomes.get(step) ?? "failed") === "failed") continue;
    commands[step.command] = { recipe: step.recipe(place), isEmpty: filled.length === 0 };
  }
  return { commands, folders, running: [] };
}
