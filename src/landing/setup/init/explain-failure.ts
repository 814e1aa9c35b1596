/** Suggests why the checks failed in `init --try` or in a set-up, from what differs between the clone and a clean checkout. */
import fs from "node:fs";
import { join } from "node:path";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { type BranchConfig, CONFIG_FILE } from "../../settings/branch-config.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import type { IsIgnored } from "../../checks/checkouts/ignored-paths.ts";
import type { StepResult } from "../../checks/runs/step-schema.ts";
import type { DetectedCheck, DetectedCommand } from "./entries.ts";
import { missingPrograms } from "./programs.ts";

export interface FailedTrial {
  readonly config: BranchConfig;
  readonly top: string;
  readonly isIgnored: IsIgnored;
  /** The files that `init` looks after. */
  readonly written: readonly string[];
  /** The real path of the folder that holds the checkouts. Empty if they are on another machine. */
  readonly checkouts: string;
  readonly failures: readonly FailedCommand[];
}

export interface FailedCommand extends Pick<StepResult, "isSetup" | "outcome" | "output"> {
  /** What `init` knows about it, if it is part of an unedited check. */
  readonly detected?: (DetectedCommand & { readonly check: DetectedCheck }) | undefined;
}

/** How shells, env and make report a missing program. */
const NOT_FOUND =
  /([\w.+-]+): (?:command |inaccessible or )?not found$|^(?:make\S*|\S*env): ['‘]?([\w.+-]+)['’]?: No such file/gm;
const HIDDEN_FOLDER = /^.*?\/\.[^/]+/;
const MAX_NAMED = 5;

/** Sentences that each name a cause and its remedy. Doing without a command comes last. */
export function explainFailure(trial: FailedTrial): string[] {
  const { failures } = trial;
  const exited = failures.filter(({ outcome }) => outcome === "failed");
  const sentences = [
    ...failures.flatMap(missingSteps),
    ...exited.length < failures.length ? explainTimeout(trial) : [],
    ...exited.length > 0 ? explainOutput({ ...trial, failures: exited }) : [],
    ...failures.flatMap(offerToDrop),
  ];
  return [...new Set(sentences)];
}

const nameOf = ({ text, check: { folder } }: NonNullable<FailedCommand["detected"]>): string =>
  `\`${text}\`${folder && ` in ${folder}/`}`;

function missingSteps({ detected }: FailedCommand): string[] {
  if (!detected?.skippedSteps.length) return [];
  const steps = detected.skippedSteps.map((step) => `\`${step}\``).join(", ");
  // The steps are spelled for the top folder, which the check of a package leaves at once.
  const place = detected.check.folder === "" ? "before that command" : "at the start of its check";
  return [
    `Before ${
      nameOf(detected)
    }, your CI runs ${steps}. Add what it needs to "verify" in ${CONFIG_FILE}, ${place} and joined with &&.`,
  ];
}

/** Never the tests, nor a command of an unknown kind, which may run them. */
function offerToDrop({ detected }: FailedCommand): string[] {
  if (!detected || !["lint", "types", "build"].includes(detected.kind)) return [];
  // If no other command runs the tests, one such as `make check` may.
  if (!detected.check.isTested) return [];
  return [
    `If ${
      nameOf(detected)
    } cannot work here, remove that command from "verify". Changes then land without passing it.`,
  ];
}

function explainTimeout(trial: FailedTrial): string[] {
  return [
    `The command did not end in time. If it watches files or waits for input, change it in ${CONFIG_FILE}. Otherwise raise its time limit there.`,
    ...explainHiddenFolder(trial),
  ];
}

/** The last sentence always applies. */
function explainOutput(trial: FailedTrial): string[] {
  const { config, written, failures } = trial;
  const output = failures.map((failure) => failure.output).join("\n");
  const reported = [...output.matchAll(NOT_FOUND)].map(([, shell, other]) => shell ?? other!);
  const programs = [...new Set([...reported, ...missingPrograms(config)])];
  const words = new Set(output.match(/[\w.@/-]*\w/g));
  const ignored = ignoredFiles(trial, [...words]);
  const own = written.filter((path) => words.has(path) || words.has(`./${path}`));
  const installer = config.setup?.installs ? "install" : "setup";
  const list = (names: string[]) => names.slice(0, MAX_NAMED).join(", ");
  return [
    programs.length > 0 &&
    `Not installed: ${
      list(programs)
    }. Install that on every machine that submits, or with "${installer}" in ${CONFIG_FILE}.`,
    ignored.length > 0 &&
    `Your clone has ignored files that a clean checkout lacks. If the checks need them, make them in a check, or add to ${CONFIG_FILE}: "localFiles": ${
      JSON.stringify(ignored.slice(0, MAX_NAMED))
    }`,
    own.length > 0 &&
    `The output names ${list(own)}, which init wrote. ${formatterAdvice(own, output)}`,
    ...programs.length === 0 ? explainHiddenFolder(trial) : [],
    failures.some(({ isSetup }) => isSetup)
      ? `The install failed, so no check ran. Fix the error above, or correct "${installer}" in ${CONFIG_FILE}.`
      : `If the command also fails in your clone, fix that or correct "verify" in ${CONFIG_FILE}. If it passes there, add the step that it relies on, such as a build, before it and without "together".`,
  ].filter((sentence) => sentence !== false);
}

function formatterAdvice(paths: readonly string[], output: string): string {
  if (!/\bRun Prettier\b/.test(output)) {
    return "If the project's formatter objects, run it on these files.";
  }
  const words = paths.map((path) => shellWord(path)).join(" ");
  return `To give them the project's style, run this in the top folder: npx prettier --write ${words}`;
}

export function explainHiddenFolder(
  { top, checkouts }: Pick<FailedTrial, "top" | "checkouts">,
): string[] {
  const hidden = !HIDDEN_FOLDER.test(top) && HIDDEN_FOLDER.exec(checkouts)?.[0];
  if (!hidden) return [];
  return [
    `Unlike your clone, the checkout is below the hidden folder ${hidden}. Some programs pass over such paths: Express serves no files from them. To rule that out, set AGENTQ_STATE to a path without a hidden folder. If that helps, set it for every agent.`,
  ];
}

/** The clone's ignored files that the output names, and its environment files, which programs read silently. */
function ignoredFiles({ top, config, isIgnored }: FailedTrial, words: readonly string[]): string[] {
  const isCache = pathMatcher(config.cache ?? ["node_modules"]);
  // An absolute path leads into the checkout, so any of its ends may be a path of the project.
  const ends = words.flatMap((word) => {
    const parts = word.split("/").filter((part) => !/^\.{0,2}$/.test(part));
    return parts.map((_, i) => parts.slice(i).join("/"));
  });
  return [...new Set([...ends, ".env", ".env.local", ".env.test"])].filter((path) =>
    fs.existsSync(join(top, path)) && fs.statSync(join(top, path)).isFile() && isIgnored(path) &&
    !isCache(path) && !config.localFiles?.includes(path)
  );
}
