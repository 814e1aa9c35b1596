/** Turns the script of a CI step into the commands that `init` decides on. */
import { isGeneralName, kindsOfStep } from "../kinds.ts";
import type { Project } from "../project.ts";
import { callOf } from "../reach.ts";
import { readCommands, type ShellCommand } from "../shell.ts";

export interface CiCommand extends ShellCommand {
  /** False if it is part of a pipe or a condition, apart from a `tee` that keeps a log. */
  readonly isAlone: boolean;
  /** False if the words do not tell all. */
  readonly isLiteral: boolean;
  /** True if `&&` follows, and the script goes on after a failure. */
  readonly isCondition?: boolean;
}

const DIFF = String.raw`git (?:--no-pager )?diff [^;&|\n]*?`;
/** Commands that print, and then one that fails. */
const COMPLAINT = String
  .raw`\s*(?:(?:echo|printf|git (?:--no-pager )?(?:diff|status))\b(?:"[^"]*"|'[^']*'|>&2|[^"';&|\n])*(?:&&|[;\n])\s*)*(?:exit [1-9]\d*|false)`;
/** These fail exactly when the comparison does, so it can stand for them. */
const DIFF_WITH_COMPLAINT = new RegExp(
  [
    String.raw`(${DIFF}) *\|\|\s*(?:[({]${COMPLAINT}[;\s]*[)}]|exit [1-9]\d*)`,
    String.raw`\bif ! (${DIFF})[;\s]+then${COMPLAINT}[;\s]+fi\b`,
  ].join("|"),
  "g",
);

export function ciCommands(script: string, folder: string): CiCommand[] {
  const plain = script.replace(DIFF_WITH_COMPLAINT, "$1$2");
  const all = readCommands(plain, folder).filter(({ within }) => within !== "substitution");
  if (all.some(({ within, text }) => within === "block" || /^set \+e|<</.test(text))) {
    // Only the checks within such a script are worth naming.
    const start = script.split("\n").find((line) => /^\s*[^#\s]/.test(line))!.trim();
    const whole = { ...all[0]!, text: `${start} …` };
    return [...all.filter(({ text }) => kindsOfStep(text).length > 0), whole]
      .map((command) => ({ ...command, words: [], isAlone: false, isLiteral: false }));
  }
  const commands: CiCommand[] = [];
  for (const [at, command] of all.entries()) {
    const last = commands.at(-1);
    if (last?.next.startsWith("|")) {
      const text = `${last.text} ${last.next} ${command.text}`;
      const isAlone = last.isAlone && command.words[0] === "tee";
      commands.splice(-1, 1, { ...last, text, next: command.next, isAlone, isLiteral: false });
    } else if (command.words.length > 0 && command.words[0] !== "cd") {
      const isAlone = command.next !== "&";
      const isLiteral = isAlone && command.expanded.length === 0 &&
        !/ [\d&]?[<>]/.test(command.text);
      const isCondition = command.next === "&&" &&
        all.slice(at, -1).some(({ next }) => next !== "&&");
      commands.push({ ...command, isAlone, isLiteral, isCondition });
    }
  }
  return commands;
}

/** The commands of a task whose name does not say what it does, such as `ci`. Null for any other command. */
export function partsOfGeneralTask(project: Project, command: CiCommand): CiCommand[] | null {
  const call = callOf(project, command);
  if (call === null) return null;
  const parts = call.bodies.flatMap(({ script, folder }) => ciCommands(script, folder));
  const isGeneral = (name: string) =>
    isGeneralName(name) ||
    // With commands of its own, `check` is a usual name for the tests or the linter.
    name === "check" && parts.length > 1 && parts.every((part) => callOf(project, part));
  if (!call.names.some(isGeneral)) return null;
  return call.isExact && command.isLiteral
    ? parts.map((part) => ({ ...part, env: { ...command.env, ...part.env } }))
    : [];
}
