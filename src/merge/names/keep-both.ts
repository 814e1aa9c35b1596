/** Resolves the conflicts of a list in which both sides only insert lines at one place. It keeps both blocks, whole. */
import { Buffer } from "node:buffer";
import { diffLines } from "../text/diff.ts";
import { unstableChunks } from "../text/diff3.ts";
import { classifyLines, splitLines } from "../text/lines.ts";
import { keyOfEntry } from "./entry-key.ts";
import { linesOf, type NestedLine, nestedLines } from "./nesting.ts";
import type { Three } from "./merge-blocks.ts";

type Block = readonly NestedLine[];

/** The diff puts an insertion as low as it can. This gives its lines if it is taken to begin `shift` lines higher. */
type Insertion = (shift: number) => Block;

/** An insertion is shifted by at most this many lines in search of its real start. */
const MAX_SHIFT = 100;

/** The start of an entry, such as a step's number, a key, or a row's first cell. */
const NAME = /^[^\w\x80-\xff]*[\w\x80-\xff].*?(?=[:.] | [|=-] |[\r\n]|$)/;

/** A side may be the result of another merge. Its conflict markers are no entries. */
const MARKER = /^(?:<{7}|>{7})/;

/** The keys below such a line are those of another section. */
const SECTION = /^\[.*\]\s*$/;

const textOf = (block: Block): string => block.map(({ text }) => text).join("");

/**
 * Returns the merged text, or null if a conflict remains. The result is the same if the sides are swapped.
 * @param onBranch the branch's version. Its order stays and new blocks follow, so that a sync and a landing agree.
 *   If they did not, a later merge would take a block for moved, and bring it back after its removal.
 */
export function keepBoth(path: string, texts: Three<string>, onBranch: string): string | null {
  const { ids, tables } = classifyLines(texts.map((one) => splitLines(Buffer.from(one, "latin1"))));
  const [byOurs, byTheirs] = [1, 2].map((side) => diffLines(ids[0]!, ids[side]!, tables));
  const [ours, theirs] = [nestedLines(path, texts[1]), nestedLines(path, texts[2])];
  const old = new Set(linesOf(texts[0]));
  const positions = new Map(linesOf(onBranch).map((line, index) => [line, index]));

  function positionOf(block: Block): number {
    const first = block.find(({ text }) => !old.has(text) && NAME.test(text));
    return positions.get(first?.text ?? "") ?? Number.MAX_SAFE_INTEGER;
  }

  function bothOf(left: Insertion, right: Insertion, above: Block): Block | null {
    if ([...left(0), ...right(0)].some(({ text }) => MARKER.test(text))) return null;
    const names = new Set(namesIn(left(0), old));
    if (namesIn(right(0), old).some((name) => names.has(name))) return null;
    if (shareKey(path, left(0), right(0), old)) return null;
    const distance = positionOf(right(0)) - positionOf(left(0));
    const isLeftFirst = distance === 0 ? textOf(left(0)) < textOf(right(0)) : distance > 0;
    return isLeftFirst ? inOrder(left, right, above) : inOrder(right, left, above);
  }

  let [merged, next] = ["", 0];
  for (const hunk of unstableChunks(byOurs!, byTheirs!, ids[1]!, ids[2]!)) {
    const left = insertionIn(ours, hunk.ours, hunk.oursCount);
    const right = insertionIn(theirs, hunk.theirs, hunk.theirsCount);
    const above = ours.slice(next, hunk.ours);
    let block: Block | null = hunk.take === "theirs" ? right(0) : left(0);
    if (hunk.take === "conflict") block = hunk.baseCount > 0 ? null : bothOf(left, right, above);
    if (block === null) return null;
    merged += textOf(above) + textOf(block);
    next = hunk.ours + hunk.oursCount;
  }
  return merged + textOf(ours.slice(next));
}

function insertionIn(lines: Block, start: number, count: number): Insertion {
  return (shift) => lines.slice(start - shift, start + count - shift);
}

function outermostLines(block: Block): string[] {
  let outermost = Infinity;
  return block.flatMap(({ text, depth }) => {
    if (!NAME.test(text) || depth > outermost) return [];
    outermost = depth;
    return text;
  });
}

/** The names of a block's outermost entries. A line that the file had before is boilerplate. */
function namesIn(block: Block, old: ReadonlySet<string>): string[] {
  return outermostLines(block).filter((line) => !old.has(line))
    .map((line) => NAME.exec(line)![0].replace(/(?<=\S)[ \t]+/g, ""));
}

/** Whether both blocks set one key. A line is boilerplate only if the file and both blocks have it. */
function shareKey(path: string, left: Block, right: Block, old: ReadonlySet<string>): boolean {
  function linesByKey(block: Block): Map<string, string> {
    const found = new Map<string, string>();
    for (const line of outermostLines(block)) {
      if (SECTION.test(line)) break;
      const key = keyOfEntry(path, line);
      if (key !== undefined) found.set(key, line);
    }
    return found;
  }
  const others = linesByKey(right);
  return [...linesByKey(left)].some(([key, line]) =>
    others.has(key) && !(others.get(key) === line && old.has(line))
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
