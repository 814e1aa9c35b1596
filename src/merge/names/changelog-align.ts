/**
 * Reduces moves and removals of unreleased entries to insertions, which changelog.ts can merge. Two merges of the same
 * entries may order them differently, and a task that is replayed without its parent loses that one's entries.
 */
import { groupBy } from "../../platform/group-by.ts";
import type { Block } from "./changelog-blocks.ts";
import { mapThree, type Three } from "./merge-blocks.ts";

type Blocks = readonly Block[];

const keyOf = ({ place, text }: Block): string => place + text;
const isEntry = ({ kind, unreleased }: Block): boolean => kind !== "other" && unreleased !== null;
const entryKeys = (blocks: Blocks): string[] => blocks.filter(isEntry).map(keyOf);
const without = (blocks: Blocks, keys: ReadonlySet<string>): Blocks =>
  blocks.filter((block) => !isEntry(block) || !keys.has(keyOf(block)));

/**
 * Returns versions in which both sides have the base's entries in order, and no new entry in common. A side's items
 * may then lack their heading, which {@link underHeadings} repairs. Null if the sides' intentions may clash.
 */
export function alignEntries(versions: Three<Blocks>): Three<Blocks> | null {
  if (versions.map(entryKeys).some((keys) => new Set(keys).size < keys.length)) return null;
  const removed = removedEntries(versions);
  if (removed === null) return null;
  let [base, left, right] = mapThree(versions, (blocks) => without(blocks, removed));
  // A moved entry counts as inserted by the side that moved it.
  const [byLeft, byRight] = [displacedIn(left, base), displacedIn(right, base)];
  base = without(without(base, byLeft), byRight);
  left = without(left, new Set(entryKeys(right).filter((key) => byRight.has(key))));
  right = without(right, new Set(entryKeys(without(left, new Set(entryKeys(base))))));
  return [base, left, right];
}

/** The entries that one side has removed. A heading stays while an item is left under it. */
function removedEntries([base, left, right]: Three<Blocks>): Set<string> | null {
  const missing = [left, right].flatMap((side) =>
    without(base.filter(isEntry), new Set(entryKeys(side)))
  );
  const items = missing.filter(({ kind }) => kind === "item");
  // Each side may have put its own version in the place of an item.
  if (new Set(items).size < items.length) return null;

  const removed = new Set(items.map(keyOf));
  const kept = without([...left, ...right], removed).filter(({ kind }) => kind === "item");
  // A side that takes items to another heading might want the other side's new ones there too.
  const texts = new Set(kept.map(({ text }) => text));
  if (items.some(({ text }) => texts.has(text))) return null;

  const places = [...new Set(kept.map(({ place }) => place))];
  for (const heading of missing.filter(({ kind }) => kind === "heading")) {
    if (!places.some((place) => place.startsWith(heading.place))) removed.add(keyOf(heading));
  }
  return removed;
}

/** The entries of the base that a side lacks, or has out of order. */
function displacedIn(side: Blocks, base: Blocks): Set<string> {
  const positions = new Map(entryKeys(side).map((key, index) => [key, index]));
  const displaced = new Set<string>();
  let last = -1;
  for (const key of entryKeys(base)) {
    const position = positions.get(key) ?? -1;
    if (position > last) last = position;
    else displaced.add(key);
  }
  return displaced;
}

/** Moves each unreleased block that has become separated from its heading back under it. */
export function underHeadings(blocks: Blocks): Block[] {
  const isContent = ({ kind, unreleased }: Block): boolean =>
    kind !== "heading" && unreleased !== null;
  const contents = groupBy(blocks.filter(isContent), ({ place }) => place);
  const arranged = blocks.filter((block) => !isContent(block)).flatMap((block) =>
    isEntry(block) ? [block, ...contents.get(block.place) ?? []] : block
  );
  return arranged.length === blocks.length ? arranged : [...blocks];
}
