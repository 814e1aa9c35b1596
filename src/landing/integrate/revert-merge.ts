/**
 * Merges the commit that `revert` makes. Git's `merge=union` keeps a deleted line whenever the other side changed a
 * line next to it, so the entry of a reverted ticket would stay in a changelog. A revert merges such files line by line.
 */
import { Buffer } from "node:buffer";
import { isLfsPointer } from "../../git/objects/lfs-pointer.ts";
import { advice } from "../../advice/text.ts";
import { command } from "../../advice/command.ts";
import { commitMessage, readCommit } from "../../git/objects/commit.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import { AGENTQ_REVERT } from "../../merge/gate/reverts.ts";
import { type Change, diffLines } from "../../merge/text/diff.ts";
import { classifyLines, splitLines } from "../../merge/text/lines.ts";
import type { MergeOptions } from "../../merge/types.ts";

const DRIVER = "agentq-revert";
const MAX_TEXT_BYTES = 64 * 2 ** 20;

/** No clone has the revert checked out, so its conflicts cannot be resolved in place. */
export const REVERT_ADVICE = advice`Revert those tickets first, or run ${
  command("sync")
}, undo the change by hand and submit that.`;

/** Whether `revert` made the commit. Its message names its only parent. */
export function isRevertCommit(objects: ObjectReader, oid: Oid): boolean {
  const commit = readCommit(objects, oid);
  const landed = AGENTQ_REVERT.exec(commitMessage(commit))?.[1];
  return landed !== undefined && commit.parents.length === 1 &&
    commit.parents[0]!.startsWith(landed);
}

/** The options for a merge in which one side is a revert. */
export function forRevert(
  options: MergeOptions,
  revert: "ours" | "theirs" = "theirs",
): MergeOptions {
  return {
    ...options,
    attributes(path) {
      const attributes = new Map(options.attributes?.(path));
      return attributes.get("merge") === "union" ? attributes.set("merge", DRIVER) : attributes;
    },
    drivers: new Map([[DRIVER, { command: DRIVER }]]),
    runDriver({ base, ours, theirs }) {
      const data = revert === "theirs"
        ? mergeLineByLine(base, ours, theirs)
        : mergeLineByLine(base, theirs, ours);
      return { data: data ?? ours, status: data === null ? 1 : 0 };
    },
  };
}

/**
 * Applies the insertions and deletions of both sides. Returns null for a conflict: the branch has edited or moved a
 * line that the revert deletes, or the file is not text.
 */
export function mergeLineByLine(
  base: Uint8Array,
  branch: Uint8Array,
  revert: Uint8Array,
): Uint8Array | null {
  const versions = [base, branch, revert];
  if (versions.some((data) => data.length > MAX_TEXT_BYTES || data.includes(0))) return null;
  if (versions.some(isLfsPointer)) return null;
  // A last line must not count as changed because another was added after it.
  const texts = versions.map((data) =>
    splitLines(lacksFinalNewline(data) ? Buffer.concat([data, Buffer.from("\n")]) : data)
  );
  const { ids, tables } = classifyLines(texts);
  const [ours, theirs] = [1, 2].map((side) => {
    const changes = diffLines(ids[0]!, ids[side]!, tables);
    return editsOf(changes, linesOf(side));
  }) as [Edits, Edits];
  function linesOf(side: number): string[] {
    const { data, starts, count } = texts[side]!;
    const text = Buffer.from(data).toString("latin1");
    return Array.from({ length: count }, (_, i) => text.slice(starts[i], starts[i + 1]));
  }

  const lines = linesOf(0);
  const addedByBranch = new Set([...ours.inserted.values()].flat());
  const addedByRevert = new Set([...theirs.inserted.values()].flat());
  for (const [index, replacement] of theirs.deleted) {
    const other = ours.deleted.get(index);
    if (other === undefined) continue;
    const line = lines[index]!;
    const isEdited = other !== "" && other !== replacement;
    const isMoved = line.trim() !== "" && addedByBranch.has(line) && !addedByRevert.has(line);
    if (isEdited || isMoved) return null;
  }
  const merged: string[] = [];
  for (let index = 0; index <= lines.length; index++) {
    const [restored, added] = [theirs, ours].map(({ inserted }) =>
      inserted.get(index)?.join("") ?? ""
    );
    merged.push(restored!, added === restored ? "" : added!);
    if (!ours.deleted.has(index) && !theirs.deleted.has(index)) merged.push(lines[index] ?? "");
  }
  const text = merged.join("");
  return Buffer.from(lacksFinalNewline(branch) ? text.replace(/\r?\n$/, "") : text, "latin1");
}

interface Edits {
  /** The numbers of the base's deleted lines, each with the text that replaces its hunk. */
  readonly deleted: Map<number, string>;
  /** The new lines, by the number of the base's line that follows them. */
  readonly inserted: Map<number, string[]>;
}

function editsOf(changes: readonly Change[], lines: readonly string[]): Edits {
  const edits: Edits = { deleted: new Map(), inserted: new Map() };
  for (const { at, removed, newAt, added } of changes) {
    const inserted = lines.slice(newAt, newAt + added);
    const replacement = inserted.join("");
    edits.inserted.set(at, inserted);
    for (let index = at; index < at + removed; index++) edits.deleted.set(index, replacement);
  }
  return edits;
}

const lacksFinalNewline = (data: Uint8Array): boolean => data.length > 0 && data.at(-1) !== 0x0a;
