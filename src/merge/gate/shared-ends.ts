/**
 * A block that lacks the lines it has in common with the other side's. Git puts what both sides' new blocks begin or end
 * with outside the markers, once: who keeps both blocks by deleting the markers leaves it to one of them.
 *
 * ```text
 *  one side           the other          the merge
 *  if not user:       if user.banned:    if not user:        ─▶ no longer returns
 *      log()              audit()            log()
 *      return             return         if user.banned:
 *                                            audit()
 *                                            return
 * ```
 */
import { asBuffer } from "../../git/oid.ts";
import { shellPath } from "../../git/path-quote.ts";
import type { ObjectReader } from "../../git/types.ts";
import type { Version } from "../entry.ts";
import { type Layout, layOut, type Role, slice } from "./layout.ts";
import { type Loss, lossAt, type PathVersions } from "./loss.ts";
import { prepare } from "./prepared.ts";
import { mergedOf, numberOf, timesIn } from "./tally.ts";
import { readTexts } from "./texts.ts";
import { isTooLarge } from "./word-lines.ts";

const CLOSER = /^(?:[\])}]+[,;]?|(?:end\w*|fi|done|esac)\b[\s,;)]*|<\/[\w.:-]+>)$/;
const ATTRIBUTE = /^(?:@\w|#\[|\[[A-Z]\w*[\](])/;
/** Labels that follow one another share a body on purpose. */
const LABEL = /^(?:case\b.*|default\s*):$/;

/** A line that isn't blank. */
interface Line {
  readonly at: number;
  readonly key: number;
  readonly indent: number;
  readonly text: string;
}

/** What one side has in a conflict, and the lines next to that. */
interface Block {
  readonly role: "side" | "other";
  readonly lines: readonly Line[];
  readonly before: Line | undefined;
  readonly after: Line | undefined;
}

/**
 * Null unless a block lacks such a line in the result, and in `latest`.
 * @param latest the file at the candidate's tip: a merge may keep both sides' lines and be adapted in the next commit
 */
export function findSharedEnd(
  db: ObjectReader,
  versions: PathVersions,
  latest: Version,
): Loss | null {
  const { path, base, ours, theirs, result, conflicted, isPartial } = versions;
  const all = [base, ours, theirs, result, latest];
  if (!conflicted || isPartial || all.slice(1).some(({ mode }) => mode === 0)) return null;
  const texts = isTooLarge(db, ...all) ? null : readTexts(db, all);
  if (!texts) return null;
  const lackingIn = (result: Uint8Array) => {
    const [base, other, side] = texts as [Uint8Array, Uint8Array, Uint8Array];
    const prepared = prepare([base, other, side, result]);
    return lacking(layOut({ base, other, side, result, prepared, elsewhere: () => new Map() }));
  };
  const found = lackingIn(texts[3]!);
  if (!found || latest.oid !== result.oid && !lackingIn(texts[4]!)) return null;
  const { role, line, text, end } = found;
  return {
    ...lossAt(versions)(
      "text",
      role === "side" ? 2 : 1,
      `lacks the ${end} of a block of that side's, line ${line.at + 1} of its version`,
      { text: [text] },
    ),
    advice: `edit ${shellPath(path)} so that both sides' blocks are whole: ` +
      "lines that both begin or end with stood outside the markers, and only once.",
  };
}

/** The first line that both sides' blocks have, and only one of them in the result. */
function lacking(layout: Layout) {
  const { counts } = mergedOf(layout);
  const lines = { side: linesOf(layout, "side"), other: linesOf(layout, "other") };
  const result = linesOf(layout, "result").filter((line) => line !== undefined);
  const next = successors(result);
  const nextOpening = successors(result.filter(({ text }) => !CLOSER.test(text)));
  const previous = new Map(result.map(({ key }, i) => [key, result[i - 1]]));

  /** Both put it in, and the result hasn't both. */
  const isOnce = (one?: Line, two?: Line): one is Line => {
    if (!one || one.key !== two?.key) return false;
    const [b, o, s] = timesIn(counts, one.key);
    return o > b && s > b && numberOf(counts.result, one.key) < o + s - b;
  };
  const lacksEnd = (own: Block, other: Block): boolean => {
    const [end, last, first] = [own.after, own.lines.at(-1)!, other.lines[0]!];
    if (!isOnce(end, other.after) || LABEL.test(last.text)) return false;
    if (CLOSER.test(end.text)) {
      return last.indent > end.indent && first.indent === end.indent &&
        next(last, first) === own.lines[0]!.indent && own.lines[0]!.indent === end.indent;
    }
    // Where the other block begins, that of the line is over: the one was cut off, be it closed.
    const indent = next(last, first) ?? nextOpening(last, first) ?? Infinity;
    return indent < end.indent && first.indent < end.indent && own.lines[0]!.indent < end.indent;
  };
  const lacksStart = (own: Block, other: Block): boolean => {
    const start = own.before;
    if (!isOnce(start, other.before) || !ATTRIBUTE.test(start.text)) return false;
    const heads = [own.lines[0]!, other.lines[0]!];
    const areDefinitions = heads.every(({ key, indent, text }) =>
      indent === start.indent && !ATTRIBUTE.test(text) && numberOf(counts.result, key) === 1
    );
    const [mine, theirs] = heads.map(({ key }) => previous.get(key));
    return areDefinitions && theirs?.key === start.key && mine !== undefined &&
      (mine.indent > start.indent || CLOSER.test(mine.text) ||
        mine.key === other.lines.at(-1)!.key);
  };

  for (const hunk of layout.hunks) {
    if (hunk.take !== "conflict") continue;
    const side = blockOf("side", lines.side, hunk.theirs, hunk.theirsCount);
    const other = blockOf("other", lines.other, hunk.ours, hunk.oursCount);
    if (side.lines.length === 0 || other.lines.length === 0) continue;
    for (const [one, two] of [[side, other], [other, side]] as const) {
      const end = lacksEnd(one, two) ? "end" : lacksStart(one, two) ? "start" : null;
      if (end === null) continue;
      const line = (end === "end" ? one.after : one.before)!;
      return { role: one.role, line, end, text: slice(layout[one.role], line.at, 1) };
    }
  }
  return null;
}

/** By their numbers; blank ones are undefined. */
function linesOf(layout: Layout, role: Role): (Line | undefined)[] {
  return Array.from(layout.keys[role], (key, at) => {
    const whole = asBuffer(slice(layout[role], at, 1)).toString("latin1");
    const text = whole.trim();
    return text === "" ? undefined : { at, key, text, indent: whole.search(/\S/) };
  });
}

function blockOf(
  role: Block["role"],
  all: readonly (Line | undefined)[],
  first: number,
  count: number,
): Block {
  const from = (at: number, step: number): Line | undefined => {
    while (at >= 0 && at < all.length && !all[at]) at += step;
    return all[at];
  };
  const lines = all.slice(first, first + count).filter((line) => line !== undefined);
  return { role, lines, before: from(first - 1, -1), after: from(first + count, 1) };
}

/** Tells how far a line is indented where it follows another; undefined where it never does. */
function successors(lines: readonly Line[]): (one: Line, next: Line) => number | undefined {
  const pairs = new Map(
    lines.slice(1).map(({ key, indent }, i) => [`${lines[i]!.key} ${key}`, indent]),
  );
  return (one, next) => pairs.get(`${one.key} ${next.key}`);
}
