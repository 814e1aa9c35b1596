/**
 * Finds the targets of make that a commit may have turned off. If a target is not `.PHONY`, a new folder with its name
 * makes it up to date for good, and the check then passes without running anything. make itself confirms each one.
 */
import { join, posix } from "node:path";
import { shellWord } from "../../../advice/shell-word.ts";
import { parseCommit } from "../../../git/objects/commit.ts";
import { isTreeMode } from "../../../git/objects/tree.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { readText } from "./state-files.ts";

const MAKEFILES = ["GNUmakefile", "makefile", "Makefile"];
/** A name with an extension is treated as a build output, so it is not examined. */
const PLAIN_NAME = /^[\w-]+$/;
const CHECK_NAMES = /^(tests?|checks?|lint|spec|e2e|bench)$/;
/** With these options, make ignores the folder's Makefile, or runs a target whatever its age. */
const OTHER_RULES = /\s(-[a-zA-Z]*[Bf]|--always-make|--(make)?file)/;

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
  const pairs = [{ folder: "", old: parseCommit(objects.read(base).data, base).tree, now: tree }];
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

/**
 * Those of `added` that the command asks make for, itself or through prerequisites.
 * @param output also names the targets that a script has asked for, if make speaks English
 */
export function askedTargets(
  checkout: string,
  added: readonly Target[],
  command: string,
  output: string,
): Target[] {
  const calls = [...command.matchAll(/\bg?make\b([^;&|\n]*)/g)].map(([, words]) => words!)
    .filter((words) => !OTHER_RULES.test(words));
  const reported = [...output.matchAll(/make(?:\[\d+\])?: [`'](\S+)' is up to date\.$/gm)];
  return added.filter(({ folder, name }) => {
    const text = MAKEFILES.map((file) => readText(join(checkout, folder, file))).find(Boolean);
    const rules = rulesIn(text ?? "");
    if (!rules.has(name)) return false;
    const asked = new Set(reported.map(([, target]) => target!));
    for (const words of command.includes(folder) ? calls : []) {
      const goals = words.split(/[\s"'()]+/).filter((word) => rules.has(word));
      for (const goal of goals.length > 0 ? goals : [...rules.keys()].slice(0, 1)) asked.add(goal);
    }
    for (const target of asked) rules.get(target)?.needs.forEach((one) => asked.add(one));
    return asked.has(name) && !rules.get(name)!.writesItself;
  });
}

interface Rule {
  /** Order-only prerequisites are left out, because make only needs them to exist. */
  readonly needs: string[];
  /** Its recipe may make a file of that name, or it has no recipe. Such a target can be rightly up to date. */
  readonly writesItself: boolean;
}

function rulesIn(makefile: string): Map<string, Rule> {
  const rules = new Map<string, Rule>();
  const pattern =
    /^(\w[\w ./-]*):(?![:=])([^#;=\n]*)(;.*|#.*)?$((?:\n(?:[\t#].*|(?:if|else|endif).*)?)*)/gm;
  for (
    const [, names, after, inline = "", lines] of makefile.replace(/\\\n/g, " ").matchAll(pattern)
  ) {
    const recipe = inline + lines!;
    for (const name of names!.split(" ").filter(Boolean)) {
      const outputs = [...recipe.matchAll(/(?:-o|>|\btouch) *([\w$@-]+)(?![\w./-])/g)];
      // The recipe of a check often names the folder that it reads.
      const written = CHECK_NAMES.test(name)
        ? outputs.map(([, one]) => one)
        : recipe.match(/\$@|[\w-]+/g) ?? [];
      const isPassive = !/^;|\t/.test(recipe) ||
        written.some((one) => one === name || one === "$@");
      const earlier = rules.get(name);
      rules.set(name, {
        needs: [...earlier?.needs ?? [], ...after!.split("|")[0]!.split(/\s+/).filter(Boolean)],
        writesItself: isPassive && (earlier?.writesItself ?? true),
      });
    }
  }
  return rules;
}

/** It runs no recipe, and succeeds only if make would do nothing for the target. */
export const questionFor = ({ folder, name }: Target): string =>
  `make -q -C ${shellWord(`./${folder}`)} ${name} >/dev/null 2>&1`;

export const describeSkipped = ({ folder, name }: Target): string =>
  `make did not run the target ${name}, because this change adds ${posix.join(folder, name)}. ` +
  `Declare it in the Makefile with the line ".PHONY: ${name}".`;
