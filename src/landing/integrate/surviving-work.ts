/** Says how much of a commit's work a later commit still has. It is an estimate, and only chooses a title. */
import type { CommitReader } from "../../git/history/history.ts";
import { asBuffer } from "../../git/objects/oid.ts";
import { isFileMode } from "../../git/objects/tree.ts";
import type { Oid } from "../../git/types.ts";
import type { Version } from "../../merge/entry.ts";
import { mergeTrees } from "../../merge/merge-trees.ts";
import { overlay } from "../../merge/overlay.ts";
import { treePaths } from "../../merge/tree-paths.ts";
import { summaryOf, treeBefore } from "./provenance/commits.ts";

/**
 * - `kept`: a file, a line or most of the words that it added are still there.
 * - `rewritten`: other text took the place of all that it added, which may be a repair or another approach.
 * - `gone`: it was undone, or its subject names something that the rewrite removed.
 */
export type Fate = "kept" | "rewritten" | "gone";

/** Larger changes are taken as kept, without reading them. */
const MAX_FILES = 64;
const MAX_BYTES = 1024 * 1024;

const wordsOf = (text: string): string[] => text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
const linesOf = (text: string): string[] =>
  text.split("\n").map((line) => wordsOf(line).join(" ")).filter(Boolean);

/**
 * @param ticketPaths the paths that the whole ticket changes, where moved work is looked for
 * @throws `object-missing`
 */
export function fateOf(
  objects: CommitReader,
  commit: Oid,
  head: Oid,
  ticketPaths: readonly string[],
): Fate {
  const { tree: made, subject } = summaryOf(objects, commit);
  const [before, now] = [treeBefore(objects, commit), summaryOf(objects, head).tree];
  const reverted = mergeTrees(overlay(objects), made, now, before);
  if (reverted.clean) return reverted.tree === now ? "gone" : "kept";

  const trees = treePaths(objects);
  const changes = trees.differences(before, made);
  if (changes.some(({ path, right }) => trees.at(now, path).oid === right.oid)) return "kept";
  const created = ticketPaths.filter((path) => trees.at(made, path).mode === 0);
  const paths = [...changes.map(({ path }) => path), ...created];
  if (paths.length > MAX_FILES) return "kept";
  const texts = [before, made, now].map((tree) =>
    paths.map((path) => textOf(objects, trees.at(tree, path)))
  );
  if (texts.flat().includes(null)) return "kept";
  const [old = "", written = "", current = ""] = texts.map((files) => files.join("\n"));

  function compare(split: (text: string) => string[]): { added: number; lost: string[] } {
    const [known, present] = [new Set(split(old)), new Set(split(current))];
    const added = [...new Set(split(written))].filter((part) => !known.has(part));
    return { added: added.length, lost: added.filter((part) => !present.has(part)) };
  }
  const [lines, words] = [compare(linesOf), compare(wordsOf)];
  if (lines.lost.length < lines.added || words.lost.length <= words.added / 2) return "kept";
  return wordsOf(subject).some((word) => words.lost.includes(word)) ? "gone" : "rewritten";
}

/** Null for anything but a small text file or an absent one. */
function textOf(objects: CommitReader, { mode, oid }: Version): string | null {
  if (mode === 0) return "";
  if (!isFileMode(mode) || objects.stat(oid).size > MAX_BYTES) return null;
  const bytes = asBuffer(objects.read(oid).data);
  return bytes.includes(0) ? null : bytes.toString();
}
