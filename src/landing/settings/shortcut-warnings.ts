/** Finds an `unchecked` that turns off more or less than it seems to, and a `rerun` that saves nothing. It only warns. */
import { posix } from "node:path";
import { orElse } from "../../errors.ts";
import { formatOf } from "../../git/objects/object-format.ts";
import { isFileMode } from "../../git/objects/tree.ts";
import { shownPath } from "../../git/paths/path-quote.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import { pathText } from "../../merge/state.ts";
import { treePaths } from "../../merge/tree-paths.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";
import { type BranchConfig, CONFIG_FILE } from "./branch-config.ts";
import { pathMatcher } from "./path-patterns.ts";
import { nodeUtil } from "../../platform/builtins.ts";

/** In a larger tree, the search gives up. */
const MAX_FILES = 200_000;
const VARIABLE = "AGENTQ_FAILED";

/** Prose, pictures, and files such as LICENSE. */
const NOT_CODE =
  /\.(?:mdx?|markdown|rst|adoc|txt|html?|pdf|png|jpe?g|gif|svg|webp|ico)$|(?:^|\/)[A-Z][A-Z_-]+$|(?:^|\/)\.git\w+$/;

/** The files in which each program finds its tasks. */
const TASK_FILES: readonly (readonly [RegExp, readonly string[]])[] = [
  [/\b(npm|pnpm|yarn|bun)\b/, ["package.json"]],
  [/\bmake\b/, ["Makefile", "makefile", "GNUmakefile"]],
  [/\bjust\b/, ["justfile", "Justfile"]],
];

/** @throws `object-missing` */
export const shortcutWarnings = (
  objects: ObjectReader,
  tree: Oid,
  config: BranchConfig,
): string[] => [
  ...aboutCoverage(objects, tree, config),
  ...aboutSetup(config),
  ...aboutReruns(objects, tree, config),
];

/** Those that a change of the settings brings. @throws `object-missing` */
export function changedShortcutWarnings(
  objects: ObjectReader,
  tree: Oid,
  before: BranchConfig,
  now: BranchConfig,
): string[] {
  const changes = (part: (config: BranchConfig) => unknown): boolean =>
    !nodeUtil().isDeepStrictEqual(part(before), part(now));
  return [
    ...changes(({ unchecked }) => unchecked) ? aboutCoverage(objects, tree, now) : [],
    ...changes(aboutSetup) ? aboutSetup(now) : [],
    ...changes(rerunsOf) ? aboutReruns(objects, tree, now) : [],
  ];
}

function aboutCoverage(objects: ObjectReader, tree: Oid, { unchecked }: BranchConfig): string[] {
  if (unchecked === undefined) return [];
  const isUnchecked = pathMatcher(unchecked);
  // Without a slash before its end, a pattern matches in every folder. For `*.md`, that is intended.
  const open = new Map(
    unchecked.filter((pattern) => !/^[!*]|\/./.test(pattern))
      .map((
        pattern,
      ) => [pattern, { anywhere: pathMatcher([pattern]), atTop: pathMatcher([`/${pattern}`]) }]),
  );
  const nested: string[] = [];
  let [count, isAnyChecked] = [0, false];
  for (const { path } of treePaths(objects).walk(formatOf(tree).emptyTree, tree)) {
    if (++count > MAX_FILES || isAnyChecked && open.size === 0) return nested;
    if (!isUnchecked(path)) isAnyChecked ||= path !== CONFIG_FILE;
    else if (!NOT_CODE.test(path)) {
      for (const [pattern, { anywhere, atTop }] of open) {
        if (!anywhere(path) || atTop(path)) continue;
        open.delete(pattern);
        nested.push(
          `${JSON.stringify(pattern)} in "unchecked" also turns off the checks for ${
            shownPath(pathText(path))
          }. To match only at the top, write ${
            JSON.stringify(`/${pattern}`)
          }. To match everywhere, write ${JSON.stringify(`**/${pattern}`)}.`,
        );
      }
    }
  }
  return isAnyChecked
    ? nested
    : [`"unchecked" in ${CONFIG_FILE} covers every file, so changes land without its checks.`];
}

function aboutSetup({ unchecked, setup }: BranchConfig): string[] {
  if (unchecked === undefined || setup?.inputs.join() !== "**") return [];
  return [
    '"unchecked" has no effect, because every file is an input of "setup". List the files that it reads in "inputs".',
  ];
}

const rerunsOf = ({ checks }: BranchConfig): string[] => checks.flatMap(({ rerun }) => rerun ?? []);

function aboutReruns(objects: ObjectReader, tree: Oid, config: BranchConfig): string[] {
  const { at } = treePaths(objects);
  function mayMention(path: string): boolean {
    const { mode, oid } = at(tree, byteString(posix.normalize(path)));
    const mentions = (): boolean =>
      new TextDecoder().decode(objects.read(oid).data).includes(VARIABLE);
    // A partial clone may lack the file.
    return isFileMode(mode) && orElse(true, mentions, "object-missing");
  }
  return rerunsOf(config).filter((rerun) => {
    if (rerun.includes(VARIABLE)) return false;
    const folder = /^cd (\S+) &&/.exec(rerun)?.[1] ?? ".";
    const taskFiles = TASK_FILES.flatMap(([program, files]) => program.test(rerun) ? files : []);
    const names = [...rerun.split(/[\s"';&|()]+/).filter(Boolean), ...taskFiles];
    return !names.some((name) => mayMention(`${folder}/${name}`));
  }).map((rerun) =>
    `The "rerun" ${JSON.stringify(rerun)} does not seem to use $${VARIABLE}, ` +
    "so each probe would run all its tests. Pass it the test files in that variable."
  );
}
