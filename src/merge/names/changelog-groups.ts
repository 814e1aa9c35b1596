/**
 * Merges a changelog that sorts its entries under list items instead of headings:
 *
 *   - Added
 *     - An entry
 *
 * A group that both sides have is merged first, like a changelog of its own. All versions then agree on that item.
 */
import { countEach } from "../../platform/group-by.ts";
import { type Block, changelogBlocks } from "./changelog-blocks.ts";
import { mergeChangelog } from "./changelog.ts";
import { mapThree, type Three } from "./merge-blocks.ts";

interface Group {
  /** The first line. */
  readonly label: string;
  readonly indent: string;
  /** The other lines, without the indent. */
  readonly entries: string;
}

const GROUP = /^(.*\r?\n)(?=( +)[-*+][ \t])/;
const SECTION = "# Unreleased\n";

/** Returns the merged text, or null if the conflict stays. The result is the same if the sides are swapped. */
export function mergeGroupedChangelog(texts: Three<string>): string | null {
  const versions = mapThree(texts, changelogBlocks);
  // Any other item is an entry with details, and two versions of it conflict.
  const labels = new Set(
    versions[0].filter(({ unreleased }) => unreleased === null)
      .flatMap((block) => groupOf(block)?.label ?? []),
  );
  const [base, left, right] = versions.map((blocks) => unreleasedGroups(blocks, labels));
  if (!base || !left || !right) return null;

  const replacements = new Map<string, string>();
  for (const [key, ours] of left) {
    const theirs = right.get(key);
    if (theirs === undefined) continue;
    const text = mergeGroup(base.get(key), ours, theirs);
    if (text === null) return null;
    replacements.set(key, text);
  }
  if (replacements.size === 0) return null;

  const agreed = mapThree(
    versions,
    (blocks) =>
      blocks.map((block) => block.gap + (replacements.get(keyOf(block)) ?? block.text)).join(""),
  );
  const merged = mergeChangelog(agreed);
  return merged === null || doublesAnEntry(texts, merged) ? null : merged;
}

const keyOf = (block: Block): string => block.place + (groupOf(block)?.label ?? "");

/** Null unless the block is an item that holds only a list. */
function groupOf({ kind, text }: Block): Group | null {
  const [, label, indent] = (kind === "item" ? GROUP.exec(text) : null) ?? [];
  if (label === undefined || indent === undefined) return null;
  const lines = text.slice(label.length).match(/[^\n]*\n/g)!;
  if (!lines.every((line) => line.startsWith(indent))) return null;
  return { label, indent, entries: lines.map((line) => line.slice(indent.length)).join("") };
}

/** Null if a label occurs twice under one heading. */
function unreleasedGroups(
  blocks: readonly Block[],
  labels: ReadonlySet<string>,
): Map<string, Group> | null {
  const groups = new Map<string, Group>();
  for (const block of blocks.filter(({ unreleased }) => unreleased !== null)) {
    const group = groupOf(block);
    if (group === null || !labels.has(group.label)) continue;
    if (groups.has(keyOf(block))) return null;
    groups.set(keyOf(block), group);
  }
  return groups;
}

function mergeGroup(base: Group | undefined, left: Group, right: Group): string | null {
  if (left.indent !== right.indent) return null;
  const merged = mergeChangelog([
    SECTION + (base?.entries ?? ""),
    SECTION + left.entries,
    SECTION + right.entries,
  ]);
  const lines = merged?.slice(SECTION.length).match(/[^\n]*\n/g);
  return lines ? left.label + lines.map((line) => left.indent + line).join("") : null;
}

/** The sides may have put one entry into different groups. */
function doublesAnEntry([, ...sides]: Three<string>, merged: string): boolean {
  const [left, right] = sides.map(countEntries);
  return [...countEntries(merged)].some(([entry, count]) =>
    count > Math.max(left!.get(entry) ?? 0, right!.get(entry) ?? 0)
  );
}

const countEntries = (text: string): Map<string, number> =>
  countEach([...text.matchAll(/^ *[-*+][ \t]+(.*)/gm)].map(([, entry]) => entry!));
