/** Resolves the conflicts of a list in which both sides only insert lines at one place. It keeps both blocks, whole. */
import { Buffer } from "node:buffer";
import { diffLines } from "../text/diff.ts";
import { unstableChunks } from "../text/diff3.ts";
import { classifyLines, splitLines } from "../text/lines.ts";
import { hasName, nameOfEntry } from "./entry-name.ts";
import { linesOf, type LiteralFinder, type NestedLine, nestedLines } from "./nesting.ts";
import type { Three } from "./merge-blocks.ts";

type Block = readonly NestedLine[];

/** The lines from `start` to `end` that one side has inserted. `lines` is that side's whole file. */
export interface Inserted {
  readonly lines: Block;
  readonly start: number;
  readonly end: number;
}

/** Narrows which insertions are kept. */
export interface Restriction {
  readonly findLiteral: LiteralFinder;
  /** @param old the lines of the base */
  allows(left: Inserted, right: Inserted, old: ReadonlySet<string>): boolean;
}

/** The diff puts an insertion as low as it can. This gives its lines if it is taken to begin `shift` lines higher. */
type Insertion = (shift: number) => Block;

/** An insertion is shifted by at most this many lines in search of its real start. */
const MAX_SHIFT = 100;

/** A side may be the result of another merge. Its conflict markers are no entries. */
const MARKER = /^(?:<{7}|>{7})/;

/** The keys below such a line are those of another section. */
const SECTION = /^\[.*\]\s*$/;

export const textOf = (block: Block): string => block.map(({ text }) => text).join("");

/**
 * Returns the merged text, or null if a conflict remains. The result is the same if the sides are swapped.
 * @param onBranch the branch's version. Its order stays and new blocks follow, so that a sync and a landing agree.
 *   If they did not, a later merge would take a block for moved, and bring it back after its removal.
 */
export function keepBoth(path: string, texts: Three<string>, onBranch: string): string | null {
  const merged = keptLines(path, texts, onBranch);
  return merged && textOf(merged);
}

/** Like {@link keepBoth}. Each line of the result has the depth that it has in its side. */
export function keptLines(
  path: string,
  texts: Three<string>,
  onBranch: string,
  restriction?: Restriction,
): Block | null {
  const { ids, tables } = classifyLines(texts.map((one) => splitLines(Buffer.from(one, "latin1"))));
  const [byOurs, byTheirs] = [1, 2].map((side) => diffLines(ids[0]!, ids[side]!, tables));
  const ours = nestedLines(path, texts[1], restriction?.findLiteral);
  const theirs = nestedLines(path, texts[2], restriction?.findLiteral);
  const old = new Set(linesOf(texts[0]));
  const positions = new Map(linesOf(onBranch).map((line, index) => [line, index]));

  function positionOf(block: Block): number {
    const first = block.find(({ text }) => !old.has(text) && hasName(text));
    return positions.get(first?.text ?? "") ?? Number.MAX_SAFE_INTEGER;
  }

  function bothOf(left: Insertion, right: Insertion, above: Block): Block | null {
    if ([...left(0), ...right(0)].some(({ text }) => MARKER.test(text))) return null;
    if (shareName(path, left(0), right(0), old)) return null;
    const distance = positionOf(right(0)) - positionOf(left(0));
    const isLeftFirst = distance === 0 ? textOf(left(0)) < textOf(right(0)) : distance > 0;
    return isLeftFirst ? inOrder(left, right, above) : inOrder(right, left, above);
  }

  const merged: Block[] = [];
  let next = 0;
  for (const hunk of unstableChunks(byOurs!, byTheirs!, ids[1]!, ids[2]!)) {
    const left = { lines: ours, start: hunk.ours, end: hunk.ours + hunk.oursCount };
    const right = { lines: theirs, start: hunk.theirs, end: hunk.theirs + hunk.theirsCount };
    const above = ours.slice(next, left.start);
    let block: Block | null = insertionOf(hunk.take === "theirs" ? right : left)(0);
    if (hunk.take === "conflict") {
      if (hunk.baseCount > 0 || restriction?.allows(left, right, old) === false) return null;
      block = bothOf(insertionOf(left), insertionOf(right), above);
    }
    if (block === null) return null;
    merged.push(above, block);
    next = left.end;
  }
  return [...merged, ours.slice(next)].flat();
}

function insertionOf({ lines, start, end }: Inserted): Insertion {
  return (shift) => lines.slice(start - shift, end - shift);
}

function outermostLines(block: Block): string[] {
  let outermost = Infinity;
  return block.flatMap(({ text, depth }) => {
    if (!hasName(text) || depth > outermost) return [];
    outermost = depth;
    return text;
  });
}

/**
 * Whether two outermost entries begin alike or set one key. A line that the file had before is boilerplate, but its
 * key counts unless both blocks have that very line.
 */
function shareName(path: string, left: Block, right: Block, old: ReadonlySet<string>): boolean {
  function namesIn(block: Block): { starts: Set<string>; linesByKey: Map<string, string> } {
    const names = { starts: new Set<string>(), linesByKey: new Map<string, string>() };
    let isInOwnSection = false;
    for (const line of outermostLines(block)) {
      const { start, key } = nameOfEntry(path, line)!;
      isInOwnSection ||= SECTION.test(line);
      if (!old.has(line)) names.starts.add(start);
      if (key !== undefined && !isInOwnSection) names.linesByKey.set(key, line);
    }
    return names;
  }
  const [own, other] = [namesIn(left), namesIn(right)];
  return [...own.starts].some((start) => other.starts.has(start)) ||
    [...own.linesByKey].some(([key, line]) =>
      other.linesByKey.has(key) && !(other.linesByKey.get(key) === line && old.has(line))
    );
}

/** Both blocks, in an order that leaves the lower one in its item, list and section. Null if there is none. */
function inOrder(first: Insertion, second: Insertion, above: Block): Block | null {
  for (let shift = 0; shift <= MAX_SHIFT; shift++) {
    const [one, other] = [first(shift), second(shift)];
    if (mayPrecede(one, other)) return [...first(0), ...second(0)];
    if (mayPrecede(other, one)) return [...second(0), ...first(0)];
    const lineAbove = above.at(-1 - shift)?.text;
    if (one.at(-1)!.text !== lineAbove || other.at(-1)!.text !== lineAbove) break;
  }
  return null;
}

function mayPrecede(upper: Block, lower: Block): boolean {
  const start = lower.find(({ text }) => text.trim() !== "")?.depth ?? 0;
  return upper.every(({ depth }) => depth >= Math.min(start, lower[0]!.depth));
}
