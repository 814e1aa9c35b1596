/**
 * A line that both sides' new blocks have in their middle, and only one of them in the merge. Git writes two conflicts
 * with such lines between them, once: who sorts the blocks out by hand has to copy them.
 */
import { ATTRIBUTE, type Line, linesOf } from "./blocks.ts";
import type { Layout } from "./layout.ts";
import { mergedOf, numberOf, timesIn } from "./tally.ts";

/** Lines looked at in one file, however deep its blocks nest. */
const EFFORT = 1_000_000;

/** The first such line, of a block from which lines were only left out. */
export function lostMiddle(layout: Layout): { role: "side" | "other"; line: Line } | null {
  const { counts } = mergedOf(layout);
  const [sides, others] = [linesOf(layout, "side"), linesOf(layout, "other")];
  const result = linesOf(layout, "result").filter((line) => line !== undefined);
  const places = new Map(result.map(({ key }, i) => [key, i]));
  let left = EFFORT;
  /** The blocks that lines of one side's alone begin, as it has them and as the result has. */
  const blocksOf = (lines: readonly Line[]) =>
    lines.flatMap(({ key }, i) => {
      const [b, o, s] = timesIn(counts, key);
      if (left <= 0 || b > 0 || o + s !== 1 || numberOf(counts.result, key) !== 1) return [];
      const [was, is] = [extentOf(lines, i), extentOf(result, places.get(key)!)];
      left -= was.length + is.length;
      // Without any body it may be a label that shares the next one's.
      return is.length > 1 ? [{ was, is }] : [];
    });
  const isShort = ({ key }: Line): boolean => {
    const [b, o, s] = timesIn(counts, key);
    return o > b && s > b && numberOf(counts.result, key) < o + s - b;
  };
  for (const hunk of layout.aligned) {
    if (hunk.take !== "conflict") continue;
    const [side, other] = [
      sides.slice(hunk.theirs, hunk.theirs + hunk.theirsCount),
      others.slice(hunk.ours, hunk.ours + hunk.oursCount),
    ].map((lines) => blocksOf(lines.filter((line) => line !== undefined)));
    for (const [role, own, twins] of [["side", side!, other!], ["other", other!, side!]] as const) {
      // What neither block has any more was taken out of both on purpose, to a fixture say.
      const kept = new Set(twins.flatMap(({ is }) => is.map(({ key }) => key)));
      for (const { was, is } of own) {
        const line = leftOut(was, is).find((one) => kept.has(one.key) && isShort(one));
        if (line) return { role, line };
      }
    }
  }
  return null;
}

/** A line, its decorators, and what is indented below it. A decorator begins nothing. */
function extentOf(lines: readonly Line[], at: number): readonly Line[] {
  const { indent, text } = lines[at]!;
  if (ATTRIBUTE.test(text)) return [];
  let [from, to] = [at, at + 1];
  while (lines[from - 1]?.indent === indent && ATTRIBUTE.test(lines[from - 1]!.text)) from--;
  while (to < lines.length && lines[to]!.indent > indent) to++;
  return lines.slice(from, to);
}

/** The lines that `is` lacks; none if it differs in more than that. */
function leftOut(was: readonly Line[], is: readonly Line[]): Line[] {
  let at = 0;
  const missing: Line[] = [];
  for (const line of was) {
    if (line.key === is[at]?.key) at++;
    else missing.push(line);
  }
  return at === is.length ? missing : [];
}
