/** A project's own ways to run its checks, in any language, such as `make lint` and `scripts/test`. */
import { posix } from "node:path";
import { inOrder, isGeneralName, kindOfName, kindsOfTask } from "../kinds.ts";
import type { Project } from "../project.ts";
import { callOf, firstUnknown, reachedText } from "../reach.ts";
import { commandLine, type RecognizedCheck } from "./ecosystem.ts";
import { RECIPE_FILES } from "./recipes.ts";
import { purposeOfKinds, scriptHazard } from "./scripts.ts";

export interface EntryPoint extends RecognizedCheck {
  /** The text of all that it may run. */
  readonly script: string;
}

/** A script with any other word in its name has a special job, as `test-release.sh` has. */
const SCRIPT_NAME =
  /^((run|all|unit|ci|tests?|lint|checks?|types?|format|fmt|style|verify|validate)[-_]?)+$/;
const GENERAL_TASK = /^(ci|all|default|build)$/;
const PREPARES = /(\b|_)(install|setup|deps|tools|prepare|clean|update|fix)(\b|_)/;

const isCheckTask = (name: string): boolean =>
  GENERAL_TASK.test(name) || (kindOfName(name) ?? "build") !== "build" && !PREPARES.test(name);

export function entryPoint(files: Project, words: readonly string[]): EntryPoint | null {
  const names = RECIPE_FILES.has(words[0] ?? "")
    ? callOf(files, { words, folder: "" })?.names ?? []
    : scriptName(files, words);
  if (names.length === 0 || !names.every(isCheckTask)) return null;
  if (names.some(isGeneralName) && firstUnknown(files, commandLine(words))) return null;
  const script = reachedText(files, commandLine(words));
  const kinds = inOrder(names.flatMap((name) => kindsOfTask(nameFor(name, script), script)));
  const purpose = purposeOfKinds(kinds);
  const run = scriptHazard(words.join(" "), purpose, script) ?? commandLine(words);
  return { purpose, kinds, run, script };
}

/** By convention, `make all` builds, and a `make check` that runs no linter tests. */
function nameFor(name: string, script: string): string {
  if (kindsOfTask("", script).some((kind) => kind !== "build")) return name;
  if (/^(check|ci)$/.test(name)) return "test";
  return kindOfName(name) ? name : "build";
}

function scriptName({ has }: Project, [program = "", operand = ""]: readonly string[]): string[] {
  const isShell = /^(ba)?sh$/.test(program);
  if (!isShell && !program.includes("/")) return [];
  const path = posix.normalize(isShell ? operand : program);
  const name = posix.basename(path).replace(/\.(ba)?sh$/, "");
  return has(path) && SCRIPT_NAME.test(name) ? [name] : [];
}
