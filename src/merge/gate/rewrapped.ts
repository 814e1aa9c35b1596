/** Lines that only one side edited, back as they were but formatted: no line of the result is the old one, its tokens are. */
import type { Steps } from "../steps.ts";
import { diffLines } from "../text/diff.ts";
import { alignChanges } from "../text/hunks.ts";
import { classifyLines, type Lines, splitLines } from "../text/lines.ts";
import { type Place, slice } from "./layout.ts";
import type { Loss, Lost } from "./loss.ts";
import { MAX_BYTES, skeleton } from "./reformatted.ts";
import { unspelled } from "./spelling.ts";

/** Each costs a search of the texts. */
const MAX_HUNKS = 1000;
/** Characters of the tokens before and after a hunk that have to match too. */
const CONTEXT = 8;

interface Tokens {
  readonly text: string;
  /** Where each line's tokens begin in `text`, and where the last one's end. */
  readonly starts: readonly number[];
}

function tokensOf(lines: Lines): Tokens {
  let text = "\0";
  const starts = [text.length];
  for (let i = 0; i < lines.count; i++) {
    starts.push((text += skeleton(unspelled(slice(lines, i, 1)))).length);
  }
  return { text: `${text}\0`, starts };
}

const run = ({ text, starts }: Tokens, line: number, count: number, context = 0): string =>
  text.slice(Math.max(0, starts[line]! - context), starts[line + count]! + context);

const times = ({ text }: Tokens, part: string): number => text.split(part).length - 1;

/** @param texts base, ours, theirs and the result */
export function* findRewrapped(texts: readonly Uint8Array[], lost: Lost): Steps<Loss | null> {
  if (texts.some(({ length }) => length > MAX_BYTES)) return null;
  const lines = texts.map(splitLines);
  const { ids, tables } = classifyLines(lines);
  const changes = [1, 2].map((side) => diffLines(ids[0]!, ids[side]!, tables, "bounded"));
  const there = new Set(ids[3]);
  const stands = (text: number, line: number, count: number): boolean =>
    ids[text]!.subarray(line, line + count).every((id) => there.has(id));
  let tokens: Tokens[] | undefined;
  for (const [side, other] of [[2, 1], [1, 2]] as const) {
    const hunks = alignChanges(
      changes[other - 1]!,
      changes[side - 1]!,
      ids[other]!,
      ids[side]!,
      ids[0]!.length,
    ).filter((hunk) =>
      hunk.take === "theirs" && !stands(0, hunk.base, hunk.baseCount) &&
      !stands(side, hunk.theirs, hunk.theirsCount)
    );
    const places: Place[] = [];
    const text: Uint8Array[] = [];
    for (const hunk of hunks.slice(0, MAX_HUNKS)) {
      yield;
      tokens ??= lines.map(tokensOf);
      const [own, others, result] = [tokens[side]!, tokens[other]!, tokens[3]!];
      const old = run(others, hunk.ours, hunk.oursCount, CONTEXT);
      const edited = run(own, hunk.theirs, hunk.theirsCount);
      if (edited === "" || edited === run(others, hunk.ours, hunk.oursCount)) continue;
      const isBack = times(result, old) >= times(others, old) &&
        times(result, old) > times(own, old);
      if (!isBack || times(result, edited) > times(others, edited)) continue;
      const at = result.text.indexOf(old);
      const lineAt = (offset: number) => result.starts.findLastIndex((start) => start <= offset);
      const from = at + Math.min(CONTEXT, others.starts[hunk.ours]!);
      const last = from + Math.max(0, run(others, hunk.ours, hunk.oursCount).length - 1);
      places.push({ from: lineAt(from), to: lineAt(last) + 1 });
      text.push(slice(lines[side]!, hunk.theirs, 1));
    }
    if (places.length === 0) continue;
    return lost("text", side, "has old lines, formatted, in place of that side's", {
      places,
      text,
    });
  }
  return null;
}
