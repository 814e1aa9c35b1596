/** Files that stand under another name in a merge. */
import type { ObjectReader, Oid } from "../../git/types.ts";
import { hash } from "../../platform/hash.ts";
import { isRegular, NOTHING, sameVersion, type Version } from "../entry.ts";
import { findLoss, isSame } from "./path.ts";
import type { FileSpec } from "../rename-state.ts";
import { remembered } from "./remembered.ts";
import { coarse } from "./spelling.ts";
import { textOf } from "./texts.ts";
import { wordList } from "./words.ts";
import { bareLines } from "./written.ts";
import { RENAME_SCORE, similarity } from "../similarity.ts";
import { type Difference, treePaths } from "../tree-paths.ts";

/** Looks for a version among the files that only the right tree of some differences has, and that `isPlace` admits. */
export type FindMoved = (
  version: Version,
  differences: readonly Difference[],
  isPlace?: (path: string) => boolean,
) => Difference | undefined;

export interface Moves {
  /** The new file that has most of the version's content, half at least. */
  readonly find: FindMoved;
  /** One that has most of its words, and few others: settling a conflict leaves no line of a short file as it was. */
  readonly findReworded: FindMoved;
}

/** As many pairs as git compares by default (`merge.renameLimit`). */
const PAIRS = 7000 * 7000;
/** Comparing the words of a pair takes about as long as scoring so many. */
const REWORDED_COST = 100;

/** Once `pairs` have been compared, only files with the same content or the same words are found. */
export function moves(db: ObjectReader, pairs = PAIRS): Moves {
  const compare = similarity(db, () => undefined);
  // One object for each content: what it is made of is remembered by it.
  const specs = new Map<Oid, FileSpec>();
  const specOf = ({ mode, oid }: Version): FileSpec => {
    let spec = specs.get(oid);
    if (!spec) specs.set(oid, spec = { path: "", mode, oid, used: false });
    return spec;
  };
  const digests = new Map<Oid, string>();
  /** The same for a text in any layout: indented anew, it has no line in common with what it was. */
  const wordsOf = (version: Version): string => {
    let digest = digests.get(version.oid);
    if (digest === undefined) {
      const words = wordList(coarse(textOf(db, version) ?? new Uint8Array()));
      digests.set(
        version.oid,
        digest = words.length === 0 ? version.oid : hash("sha256", words.join(" ")),
      );
    }
    return digest;
  };
  const perList = <T>(make: (all: readonly Difference[]) => T) => remembered(make);
  const added = perList((all) =>
    all.filter(({ left, right }) => left.mode === 0 && right.mode !== 0)
  );
  const files = perList((all) => added(all).filter(({ right }) => isRegular(right.mode)));
  const byContent = perList((all) => Map.groupBy(added(all), ({ right }) => right.oid));
  const byWords = perList((all) => Map.groupBy(files(all), ({ right }) => wordsOf(right)));
  return {
    find(version, all, isPlace = () => true) {
      if (version.mode === 0) return undefined;
      const first = (found: Difference[] = []) => found.find(({ path }) => isPlace(path));
      const same = first(byContent(all).get(version.oid));
      if (same || !isRegular(version.mode) || files(all).length === 0) return same;
      let best = first(byWords(all).get(wordsOf(version)));
      if (best || (pairs -= files(all).length) < 0) return best;
      const spec = specOf(version);
      let score = RENAME_SCORE - 1;
      for (const file of files(all)) {
        const found = compare.score(spec, specOf(file.right), RENAME_SCORE);
        if (found > score && isPlace(file.path)) [best, score] = [file, found];
      }
      return best;
    },
    findReworded(version, all, isPlace = () => true) {
      if ((pairs -= added(all).length * REWORDED_COST) < 0) return undefined;
      return added(all).find(({ path, right }) => isPlace(path) && isSame({ db }, right, version));
    },
  };
}

const searches = new WeakMap<ObjectReader, { find: FindMoved; lists: Map<string, Difference[]> }>();

/** Where a version went between two trees. Asked once for each lost file, so what it reads is remembered with `db`. */
export function movedBetween(
  db: ObjectReader,
  version: Version,
  before: Oid,
  after: Oid,
): Difference | undefined {
  if (!searches.has(db)) searches.set(db, { find: moves(db).find, lists: new Map() });
  const { find, lists } = searches.get(db)!;
  const key = before + after;
  if (!lists.has(key)) lists.set(key, treePaths(db).differences(before, after));
  return find(version, lists.get(key)!);
}

/** Words in the names of what is left over from settling a merge, or is kept aside. */
const ASIDE = aside(
  "orig|theirs|ours|mine|yours|backup|bak|incoming|copy|rej|conflicts?|merged?|tmp|temp|swp",
);
/** The same beside the name of the file itself: by themselves they name things in programs too. */
const ASIDE_OF_NAME = aside("remote|local|base|old|head|main|master|current");

function aside(words: string): RegExp {
  return new RegExp(`(?<![a-z])(?:${words})(?![a-z])`, "gi");
}

/** Whether a name is the one that git's tools and editors give a backup of `of`: moving a file there is no rename. */
export const isBackupOf = (path: string, of: string): boolean =>
  path.startsWith(of) && [".orig", ".bak", ".rej", "~"].includes(path.slice(of.length));

/** Whether a name is one that a copy of `path` gets: `f.orig`, `f_REMOTE_12.txt`, `.backup/f`. */
function isLeftOver(path: string, of: string): boolean {
  const known = of.toLowerCase();
  const names = new Set(of.split("/"));
  const [name, original] = [path, of].map((one) => one.slice(one.lastIndexOf("/") + 1)) as [
    string,
    string,
  ];
  if (name !== original && name.includes(original)) return true;
  const isNamed = name.includes(original.replace(/(?<=.)\.[^.]*$/, ""));
  return path.split("/").some((part) =>
    !names.has(part) && (part.startsWith(".") ||
      [ASIDE, ...isNamed ? [ASIDE_OF_NAME] : []].flatMap((words) => part.match(words) ?? [])
        .some((word) => !known.includes(word.toLowerCase())))
  );
}

/**
 * Two files that the sides added under one name, of which the merge gave one another name: whether each stands
 * whole, one at the path and one there.
 */
export function standApart(
  db: ObjectReader,
  find: FindMoved,
  { path, where, base, ours, theirs, result }: {
    readonly path: string;
    /** Where the result stands. */
    readonly where: string;
    readonly base: Version;
    readonly ours: Version;
    readonly theirs: Version;
    readonly result: Version;
  },
  differences: readonly Difference[],
): boolean {
  if (base.mode !== 0 || ours.mode === 0 || theirs.mode === 0 || sameVersion(ours, theirs)) {
    return false;
  }
  if (where !== path && isLeftOver(where, path)) return false;
  const isWhole = (side: Version, standing: Version): boolean => {
    // What stands there of the other's is not written anew.
    const written = () => bareLines(textOf(db, side === ours ? theirs : ours));
    const context = { db, elsewhere: () => new Map(), parents: () => [side], written };
    return standing.mode !== 0 && findLoss(context, {
          path,
          base: NOTHING,
          ours: NOTHING,
          theirs: side,
          expected: side,
          result: standing,
          conflicted: false,
          markerSize: 7,
        }) === null;
  };
  return [[ours, theirs], [theirs, ours]].some(([kept, moved]) => {
    if (!isWhole(kept!, result)) return false;
    const place = find(moved!, differences, (name) => name !== where && !isLeftOver(name, path));
    return place !== undefined && isWhole(moved!, place.right);
  });
}
