/**
 * Merges a changelog in which both sides only insert, move or remove the entries of one unreleased section. Each must
 * keep its headings, and nothing may be doubled. A union of lines would also put new entries into a finished release.
 */
import { groupBy } from "../../platform/group-by.ts";
import { alignEntries, underHeadings } from "./changelog-align.ts";
import { type Block, changelogBlocks } from "./changelog-blocks.ts";
import { pickChanged, type Three } from "./merge-blocks.ts";

const FILE_NAME =
  /(?:^|\/)(?:change_?log|changes|history|news|release[-_]?notes)(?:\.(?:md|markdown|rst|txt))?$/i;

export const isChangelog = (path: string): boolean => FILE_NAME.test(path);

/** What a side has for one block of the base. */
interface Step {
  readonly inserted: readonly Block[];
  readonly kept: Block;
}

const isSame = (a: Block, b: Block | undefined): boolean =>
  a.text === b?.text && a.place === b.place;

/** Whether two texts have the same blocks under the same headings, in any order. */
export function hasSameEntries(one: string, other: string): boolean {
  const entriesOf = (all: string): string =>
    changelogBlocks(all).map(({ place, text }) => place + text).sort().join("\0");
  return one === other || entriesOf(one) === entriesOf(other);
}

/** Returns the merged text, or null if the conflict stays. The result is the same if the sides are swapped. */
export function mergeChangelog([baseText, ...sideTexts]: Three<string>): string | null {
  const [left, right] = sideTexts.sort().map(changelogBlocks);
  const versions = [changelogBlocks(baseText), left!, right!] as const;
  const examples = [...left!, ...right!];
  const merged = mergeInsertions(versions);
  if (merged !== null) return renderFaithfully(merged, examples);
  const aligned = alignEntries(versions);
  const realigned = aligned && mergeInsertions(aligned);
  return realigned && renderFaithfully(underHeadings(realigned), examples);
}

function mergeInsertions([base, ...sides]: Three<readonly Block[]>): Block[] | null {
  const [left, right] = sides.map((side) => stepsOf(base, side));
  if (!left || !right) return null;
  const inserted = [...left, ...right].flatMap((step) => step.inserted);
  const section = inserted[0]?.unreleased;
  const isEntry = ({ kind, unreleased }: Block) => kind !== "other" && unreleased === section;
  if (section === null || !inserted.every(isEntry)) return null;

  const merged = base.flatMap((block, i) => mergeSteps(block, left[i]!, right[i]!));
  const names = groupBy(merged.filter(isEntry), nameOf);
  return inserted.some((block) => names.get(nameOf(block))!.length > 1) ? null : merged;
}

/** Null if the text would be read as other blocks, or put one under another heading. */
function renderFaithfully(merged: readonly Block[], examples: readonly Block[]): string | null {
  const text = render(merged, examples);
  return changelogBlocks(text).every((block, i) => isSame(block, merged[i])) ? text : null;
}

/** Null unless the side has every block of the base, in order and under the same headings. */
function stepsOf(base: readonly Block[], side: readonly Block[]): Step[] | null {
  const steps: Step[] = [];
  let inserted: Block[] = [];
  for (const block of side) {
    if (isSame(block, base[steps.length])) {
      steps.push({ inserted, kept: block });
      inserted = [];
    } else inserted.push(block);
  }
  return steps.length === base.length ? steps : null;
}

/** Items that need no new heading come first. A heading that both sides add gets the items of both. */
function mergeSteps(base: Block, left: Step, right: Step): Block[] {
  const known = new Set(left.inserted.map(({ place, text }) => place + text));
  const added = right.inserted.filter(({ place, text }) => !known.has(place + text));
  const groups = [...groupBy([...left.inserted, ...added], ({ place }) => place).values()];
  const depthOf = ([first]: Block[]) =>
    first!.kind === "item" ? 0 : first!.place.split("\n").length;
  const inserted = groups.sort((a, b) => depthOf(a) - depthOf(b)).flat();
  const last = inserted.at(-1);
  const isLeft = last
    ? left.inserted.includes(last)
    : pickChanged([base.gap, left.kept.gap, right.kept.gap]) === left.kept.gap;
  return [...inserted, isLeft ? left.kept : right.kept];
}

/** Two versions of one entry mostly share the words of their first line. */
function nameOf({ kind, place, text }: Block): string {
  const name = kind === "heading" ? place : text.slice(0, text.indexOf("\n"));
  return `${kind} ${name.toLowerCase().match(/[\w\x80-\xff]+/g)?.join(" ")}`;
}

/** A block that now follows another kind of block gets the gap that the file first has between such blocks. */
function render(blocks: readonly Block[], examples: readonly Block[]): string {
  const pairs = groupBy(examples, ({ follows, kind }) => `${follows} ${kind}`);
  return blocks.map(({ kind, gap, text, follows }, i) => {
    const before = blocks[i - 1]?.kind;
    return (before === follows ? gap : pairs.get(`${before} ${kind}`)?.[0]?.gap ?? "") + text;
  }).join("");
}
