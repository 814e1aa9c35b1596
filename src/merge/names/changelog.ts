/**
 * Merges a changelog in which both sides only insert, move or remove the entries of one unreleased section. Each must
 * keep its headings, and nothing may be doubled. A union of lines would also put new entries into a finished release.
 */
import { groupBy } from "../../platform/group-by.ts";
import { alignEntries, underHeadings } from "./changelog-align.ts";
import { type Block, changelogBlocks, parseChangelog } from "./changelog-blocks.ts";
import { pickChanged, type Three } from "./merge-blocks.ts";

const FILE_NAME =
  /(?:^|\/)(?:change_?log|changes|history|news|release[-_]?notes)(?:\.(?:md|markdown|rst|txt))?$/i;

export const isChangelog = (path: string): boolean => FILE_NAME.test(path);

const RELEASE_HEADING = /^(?=.*(?:\d\.\d|\d{4}-\d\d))(?:#{1,6} .*|\S.*\r?\n[-=~^+*]{3,})\r?\n/gm;
/** This many releases are always parsed, because they show how the file spaces its blocks. */
const RECENT_RELEASES = 2;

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
export function mergeChangelog(texts: Three<string>): string | null {
  return mergeRecent(texts) ?? mergeWhole(texts);
}

/**
 * Merges insertions without parsing the old releases, which are most of a long changelog. Returns what
 * {@link mergeWhole} would, or null if the old releases might affect that.
 */
export function mergeRecent([baseText, ...sideTexts]: Three<string>): string | null {
  const old = oldReleases(baseText);
  if (old === null || !sideTexts.every((text) => text.endsWith(old.heading + old.body))) {
    return null;
  }
  const [base, left, right] = [baseText, ...sideTexts.sort()].map((text) =>
    parseChangelog(text.slice(0, text.length - old.body.length))
  );
  if (!base?.ending || left?.ending !== base.ending || right?.ending !== base.ending) return null;
  const merged = mergeInsertions([base.blocks, left.blocks, right.blocks]);
  const section = [left, right].flatMap(({ blocks }) => stepsOf(base.blocks, blocks) ?? [])
    .flatMap(({ inserted }) => inserted)[0]?.unreleased;
  if (merged === null || !section) return null;
  if (mayContinueIn(old.heading + old.body, base.blocks.at(-2)!.place, section)) return null;

  // The last block only marks the cut. After the others, the next example of a gap would be in the old releases.
  const examples = left.blocks.slice(0, -1);
  const hasGap = ({ kind, follows }: Block, i: number): boolean =>
    follows === merged[i - 1]?.kind ||
    examples.some((one) => one.kind === kind && one.follows === merged[i - 1]?.kind);
  const top = merged.every(hasGap) ? renderFaithfully(merged, examples) : null;
  return top !== null && parseChangelog(top).ending === base.ending ? top + old.body : null;
}

/** The likely heading of the first old release, and all text after it. */
function oldReleases(text: string): { heading: string; body: string } | null {
  let count = 0;
  for (const { 0: heading, index } of text.matchAll(RELEASE_HEADING)) {
    if (count++ === RECENT_RELEASES) return { heading, body: text.slice(index + heading.length) };
  }
  return null;
}

/** Whether `text`, which starts at `place`, may have more entries of the section: under its heading, or a second one. */
function mayContinueIn(text: string, place: string, section: string): boolean {
  const title = section.split("\n").at(-2)!.replace(/\W/g, "\\$&");
  return place.startsWith(section) || new RegExp(`${title}\\s*\\n`).test(text);
}

export function mergeWhole([baseText, ...sideTexts]: Three<string>): string | null {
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
