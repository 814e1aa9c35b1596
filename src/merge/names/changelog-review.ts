/** Reviews a changelog whose lines have merged without a conflict. */
import { type Block, changelogBlocks } from "./changelog-blocks.ts";
import type { Three } from "./merge-blocks.ts";

const render = (blocks: readonly Block[]): string =>
  blocks.map(({ gap, text }) => gap + text).join("");
const keyOf = ({ place, text }: Block): string => place + text;
const followsItem = ({ kind, follows }: Block): boolean => kind === "item" && follows === "item";
const itemsIn = (blocks: readonly Block[]): Set<string> =>
  new Set(blocks.filter(({ kind }) => kind === "item").map(({ text }) => text));

/**
 * Two sides may begin a list above and below the same blank line. This removes that line, unless the file puts one
 * between its items.
 */
export function withoutStrayGaps([, ...sides]: Three<string>, merged: string): string {
  const examples = sides.sort().flatMap(changelogBlocks).filter(followsItem);
  if (examples[0]?.gap) return merged;
  const spaced = new Set(examples.filter(({ gap }) => gap !== "").map(keyOf));
  const isStray = (block: Block): boolean =>
    followsItem(block) && block.unreleased !== null && !spaced.has(keyOf(block));
  return render(changelogBlocks(merged).map((one) => isStray(one) ? { ...one, gap: "" } : one));
}

/**
 * Finds the new, unreleased entries of one side that the merge has put into the other side's release.
 * @param onBranch the branch's version. A release rightly takes the entries that have landed before it.
 * @returns null if there are none. Otherwise a text for each side: one lacks the entries, and the other has them
 *   above the release. So whoever keeps both sides of that conflict keeps the entries unreleased.
 */
export function splitAtRelease(
  texts: Three<string>,
  mergedText: string,
  onBranch: () => string,
): [ours: string, theirs: string] | null {
  const [base, ...sides] = texts.map(changelogBlocks);
  const merged = changelogBlocks(mergedText);
  const isReleased = ({ unreleased }: Block): boolean => unreleased === null;
  const [old, released] = [itemsIn(base!), itemsIn(merged.filter(isReleased))];
  for (const [index, side] of sides.entries()) {
    const ofOther = itemsIn(sides[1 - index]!);
    const taken = side.filter(({ text, unreleased }) =>
      unreleased !== null && released.has(text) && !old.has(text) && !ofOther.has(text)
    );
    if (taken.length === 0) continue;
    const landed = itemsIn(changelogBlocks(onBranch()));
    const late = taken.filter(({ text }) => !landed.has(text));
    if (late.length === 0) continue;
    const [without, above] = moveAboveRelease(merged, side, late);
    return index === 0 ? [above, without] : [without, above];
  }
  return null;
}

/** The merged text without the `late` items of `side`, and the same with them and their headings above the release. */
function moveAboveRelease(
  merged: readonly Block[],
  side: readonly Block[],
  late: readonly Block[],
): [without: string, above: string] {
  const texts = itemsIn(late);
  const rest = merged.filter(({ text }) => !texts.has(text));
  const known = new Set(side.map(keyOf));
  const release = rest.findIndex((one) =>
    one.kind === "heading" && one.unreleased === null && !known.has(keyOf(one))
  );
  const at = Math.max(0, release);
  const openPlace = rest[at - 1]?.place ?? "";
  const places = [...new Set(late.map(({ place }) => place))];
  const isNeeded = ({ kind, place, unreleased }: Block): boolean =>
    kind === "heading" && unreleased !== null && !openPlace.startsWith(place) &&
    places.some((one) => one.startsWith(place));
  const moved = side.filter((one) => isNeeded(one) || texts.has(one.text));
  const spaced = moved.map((one, i) => {
    const beginsList = one.kind === "item" && (moved[i - 1] ?? rest[at - 1])?.kind === "heading";
    const first = beginsList &&
      side.find(({ kind, place }) => kind === "item" && place === one.place);
    return first ? { ...one, gap: first.gap } : one;
  });
  return [render(rest), render([...rest.slice(0, at), ...spaced, ...rest.slice(at)])];
}
