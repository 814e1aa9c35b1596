/**
 * Finds the targets of make that a commit may have turned off. If a target is not `.PHONY`, a new folder with its name
 * makes it up to date for good, and the check then passes without running anything. Only make's own message counts.
 */
import { join, posix } from "node:path";
import { treeOf } from "../../../git/objects/commit.ts";
import { isTreeMode } from "../../../git/objects/tree.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { readText } from "./state-files.ts";

const MAKEFILES = ["GNUmakefile", "makefile", "Makefile"];
/** A name with an extension is treated as a build output, so it is not examined. */
const PLAIN_NAME = /^[\w-]+$/;

export interface Target {
  /** From the top of the checkout. Empty for the top itself. */
  readonly folder: string;
  readonly name: string;
}

/** The folders and plain names that `tree` adds beside a Makefile. @throws `object-missing` */
export function namesBesideMakefiles(objects: ObjectReader, base: Oid | null, tree: Oid): Target[] {
  if (base === null) return [];
  const { entries } = treePaths(objects);
  const found: Target[] = [];
  const pairs = [{ folder: "", old: treeOf(objects, base), now: tree }];
  for (const { folder, old, now } of pairs) {
    const hasMakefile = MAKEFILES.some((name) => entries(now).has(name));
    for (const [name, { mode, oid }] of entries(now)) {
      const before = entries(old).get(name);
      if (before === undefined) {
        if (hasMakefile && PLAIN_NAME.test(name)) found.push({ folder, name });
      } else if (before.oid !== oid && isTreeMode(mode) && isTreeMode(before.mode)) {
        pairs.push({ folder: posix.join(folder, name), old: before.oid, now: oid });
      }
    }
  }
  return found;
}

/** The goals that make calls up to date. It says that in English only, and not with `-s`. */
export const upToDateGoals = (output: string): string[] =>
  [...output.matchAll(/make(?:\[\d+\])?: [`'](\S+)' is up to date\.\r?$/gm)].map(([, goal]) =>
    goal!
  );

/**
 * Whether the Makefile has a rule for the target that its path turns off. make's message does not name the Makefile,
 * and a recipe that writes its target is rightly up to date.
 */
export function isTurnedOff(checkout: string, { folder, name }: Target): boolean {
  const text = MAKEFILES.map((file) => readText(join(checkout, folder, file))).find(Boolean) ?? "";
  const rules = [
    ...text.replace(/\\\n/g, " ").matchAll(/^([\w.][\w ./-]*):(?!=)(.*(?:\n(?:[\t#].*)?$)*)/gm),
  ];
  const textOf = (target: string): string[] =>
    rules.filter(([, names]) => names!.split(" ").includes(target)).map(([, , rest]) => rest!);
  const isPhony = textOf(".PHONY").some((names) => names.split(/\s+/).includes(name));
  return !isPhony && textOf(name).length > 0 && !textOf(name).some((rule) => writes(rule, name));
}

/** `-o`, `--output=`, `>`, or a command that makes each path that it is given */
const BEFORE_OUTPUT =
  /(?:-[oO]|-out\w*[ =]|out=|>|\b(?:touch|mkdir|tee|venv|virtualenv|ar) (?:[^;&|<\n]* )?) */;
/** A command that makes its last operand */
const COPIES = /(?:^|[;&|(])[\s@-]*(?:cp|mv|ln|install|rsync|git clone) [^;&|\n]* /;
/** `$@`, `"./$@"` and `$@/file`, but not `$@.log` */
const TARGET = /["']?(?:\.\/)?\$(?:@|\(@\)|\{@\})(?:\/[^\s;&|]*)?["']?(?![\w.-])/;
const WRITES_TARGET = new RegExp(
  `${BEFORE_OUTPUT.source}${TARGET.source}|${COPIES.source}${TARGET.source} *(?:$|[;&|)])`,
  "m",
);

/** Many recipes only print their target's name, or pass it to a program. */
function writes(rule: string, name: string): boolean {
  const commands = rule.replace(/\b(?:echo|printf)(?: -\w+)* (?:"[^"\n]*"|'[^'\n]*')/g, "echo");
  const output = `(?:-o|out=|>|\\btouch|\\bmkdir(?: -p)?|\\bgo mod) *${name}(?![\\w./-])`;
  return WRITES_TARGET.test(commands) || new RegExp(output).test(commands);
}

export const describeSkipped = ({ folder, name }: Target): string =>
  `make did not run the target ${name}, because this change adds ${posix.join(folder, name)}. ` +
  `Declare it in the Makefile with the line ".PHONY: ${name}".`;
