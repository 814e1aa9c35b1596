/** Finds the commits that wrote their side of a conflict, by following its lines back through history. */
import { treeOf } from "../git/objects/commit.ts";
import type { ObjectReader, Oid } from "../git/types.ts";
import { isRegular, type Version } from "./entry.ts";
import { type Change, diffLines } from "./text/diff.ts";
import { unstableChunks } from "./text/diff3.ts";
import { classifyLines, type Lines, splitLines } from "./text/lines.ts";
import { treePaths } from "./tree-paths.ts";
import type { MergeResult } from "./types.ts";

const MAX_BYTES = 2 ** 21;
/** How many lines of one file are followed. */
const MAX_MARKS = 1000;

/** A line of a file, or with `deleted`, the place before that line where another one has gone. */
interface Mark {
  readonly line: number;
  readonly deleted?: string;
}

/**
 * The commits that changed the conflicting lines of `path`, or the whole file if it has no lines to compare.
 * @param parentsOf returns none for a commit at which the search ends, and which is not to blame
 * @throws `object-missing`
 */
export function blameConflict(
  objects: ObjectReader,
  merge: Pick<MergeResult, "ours" | "theirs" | "baseTree">,
  path: string,
  parentsOf: (commit: Oid) => readonly Oid[],
): Oid[] {
  const trees = treePaths(objects);
  const versionAt = memoized((commit) => trees.at(treeOf(objects, commit), path));
  const isUnchanged = (a: Oid, b: Oid): boolean => versionAt(a).oid === versionAt(b).oid;
  const textAt = (commit: Oid): Lines | null => textOf(objects, versionAt(commit));
  const editsTo = memoized((commit) =>
    memoized((parent) => editsBetween(textAt(parent), textAt(commit)))
  );

  function follow(start: Mark | "file"): Oid[] {
    let [commit, mark] = [merge.theirs, start];
    for (let parents; (parents = parentsOf(commit)).length > 0;) {
      const marks = parents.map((parent) => {
        if (isUnchanged(parent, commit)) return mark;
        return mark === "file" ? null : markBefore(mark, editsTo(commit)(parent));
      });
      const index = marks.findIndex((one) => one !== null);
      if (index < 0) return [commit];
      [commit, mark] = [parents[index]!, marks[index]!];
    }
    return [];
  }

  const base = trees.at(merge.baseTree, path);
  const sides = [versionAt(merge.ours), versionAt(merge.theirs)];
  // After a rename, one side's change is under another path.
  if (sides.some(({ oid }) => oid === base.oid)) return [];
  const versions = [base, ...sides];
  if (versions.some(({ mode, oid }) => isRegular(mode) && objects.stat(oid).size > MAX_BYTES)) {
    return [];
  }
  const texts = versions.flatMap((version) => textOf(objects, version) ?? []);
  if (texts.length < versions.length || sides.some(({ mode }) => mode === 0)) return follow("file");
  return [...new Set(conflictingLines(texts).slice(0, MAX_MARKS).flatMap(follow))];
}

function memoized<T>(compute: (oid: Oid) => T): (oid: Oid) => T {
  const known = new Map<Oid, T>();
  return (oid) => {
    if (!known.has(oid)) known.set(oid, compute(oid));
    return known.get(oid)!;
  };
}

/** An absent file is empty. Null for anything else but text. */
function textOf(objects: ObjectReader, { mode, oid }: Version): Lines | null {
  if (mode === 0) return splitLines(new Uint8Array());
  if (!isRegular(mode)) return null;
  const { data } = objects.read(oid);
  return data.includes(0) ? null : splitLines(data);
}

const decoder = new TextDecoder();

const linesIn = ({ data, starts }: Lines, from: number, length: number): string[] =>
  Array.from(
    { length },
    (_, i) => decoder.decode(data.subarray(starts[from + i], starts[from + i + 1])),
  );

/** What their side has changed within the conflicts. */
function conflictingLines(texts: readonly Lines[]): Mark[] {
  const [base, ours, theirs] = texts;
  const { ids: [baseIds, ourIds, theirIds], tables } = classifyLines(texts);
  const changes = diffLines(baseIds!, theirIds!, tables);
  const hunks = unstableChunks(diffLines(baseIds!, ourIds!, tables), changes, ourIds!, theirIds!);
  return hunks.filter(({ take }) => take === "conflict").flatMap((hunk) => {
    const shared = new Set(linesIn(ours!, hunk.ours, hunk.oursCount));
    return changes.filter(({ at }) => hunk.base <= at && at <= hunk.base + hunk.baseCount)
      .flatMap(({ at, removed, newAt, added }): Mark[] => {
        if (added === 0) {
          return linesIn(base!, at, removed).map((deleted) => ({ line: newAt, deleted }));
        }
        // A diff may pair a blank line or a bracket with somebody else's.
        return linesIn(theirs!, newAt, added).flatMap((text, i) =>
          /[\p{L}\p{N}]/u.test(text) && !shared.has(text) ? { line: newAt + i } : []
        );
      });
  });
}

type Edit = Change & { readonly deleted: ReadonlySet<string> };

function editsBetween(before: Lines | null, after: Lines | null): Edit[] | null {
  if (before === null || after === null) return null;
  const { ids, tables } = classifyLines([before, after]);
  return diffLines(ids[0]!, ids[1]!, tables)
    .map((change) => ({ ...change, deleted: new Set(linesIn(before, change.at, change.removed)) }));
}

/** Where a mark was before the edits. Null if they made it. */
function markBefore(mark: Mark, edits: readonly Edit[] | null): Mark | null {
  if (edits === null) return null;
  const edit = edits.findLast(({ newAt }) => newAt <= mark.line);
  if (edit === undefined) return mark;
  const distance = mark.line - edit.newAt - edit.added;
  const isMade = mark.deleted === undefined
    ? distance < 0
    : distance <= 0 && edit.deleted.has(mark.deleted);
  if (isMade) return null;
  return { ...mark, line: distance < 0 ? edit.at : edit.at + edit.removed + distance };
}
