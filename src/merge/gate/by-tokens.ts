/**
 * A formatter moves so many line breaks that rules which pair lines go astray. Tokens (syntax/lexer.ts) don't move,
 * whoever ran it and when, so the merge is made again on them.
 *
 * ```text
 *  the result has the tokens of both sides' edits, each in its place, and no other ─▶ whole
 *  where a side edited, it has the other side's tokens, and the edit nowhere else ──▶ lost
 *  it lacks a stretch that both sides have, with nothing in its place ──────────────▶ lost
 *  else ────────────────────────────────────────────────────────────────────────────▶ left to the rules for lines
 * ```
 */
import { Buffer } from "node:buffer";
import type { Steps } from "../steps.ts";
import { type Change, diffLines } from "../text/diff.ts";
import { alignChanges } from "../text/hunks.ts";
import { classifyLines, splitLines } from "../text/lines.ts";
import { firstFrom } from "./around.ts";
import { isBetween } from "./contains.ts";
import { SHOWN_LINES, slice } from "./layout.ts";
import type { Loss, Lost, PathContext } from "./loss.ts";
import { keepsLayout, MAX_BYTES } from "./reformatted.ts";
import { languageOf, UNKNOWN } from "./syntax/languages.ts";
import { tokenize } from "./syntax/lexer.ts";
import type { Token } from "./syntax/token.ts";
import { cutsIn, isWhole, missingEdits, type View } from "./token-edits.ts";

/** @param texts base, ours, theirs and the result */
export function* compareTokens(
  context: PathContext,
  path: string,
  texts: readonly Uint8Array[],
  lost: Lost,
): Steps<Loss | "whole" | null> {
  if (texts.some(({ length }) => length > MAX_BYTES)) return null;
  const tokens: Token[][] = [];
  for (const text of texts) {
    tokens.push(tokenize(path, text));
    yield;
  }
  const words = tokens.map((all) => all.map(({ text }) => text));
  const { ids, tables } = classifyLines(
    words.map((all) => splitLines(Buffer.from([...all, ""].join("\n"), "latin1"))),
  );
  const diff = (from: number, to: number) => diffLines(ids[from]!, ids[to]!, tables, "myers");
  const changes = { 1: diff(0, 1), 2: diff(0, 2) };
  const lineAt = (text: number, i: number): number =>
    (tokens[text]![i] ?? tokens[text]!.at(-1))?.line ?? 0;
  let cuts: Change[] = [];
  for (const [side, other] of [[2, 1], [1, 2]] as const) {
    yield;
    const view: View = {
      base: words[0]!,
      own: words[side]!,
      other: words[other]!,
      result: words[3]!,
      hunks: alignChanges(changes[other], changes[side], ids[other]!, ids[side]!, ids[0]!.length)
        .filter(({ take }) => take !== "ours"),
      edits: diff(other, 3),
    };
    yield;
    if (side === 2 && isWhole(view)) {
      return languageOf(path) !== UNKNOWN && keepsLayout(path, texts) ? "whole" : null;
    }
    if (other === 1) cuts = cutsIn(context, view);
    const missing = missingEdits(context, view);
    if (missing.length === 0 || isBetween(view.base, view.own, view.result)) continue;
    const places = missing.map(({ ours, oursCount }) => {
      const last = view.edits[firstFrom(view.edits, ours) - 1];
      const first = ours + (last ? last.newAt + last.added - last.at - last.removed : 0);
      const from = lineAt(3, oursCount > 0 ? first : Math.max(0, first - 1));
      return { from, to: lineAt(3, first + Math.max(0, oursCount - 1)) + 1 };
    });
    const lines = splitLines(texts[side]!);
    const shown = new Set(
      missing.filter((one) => one.theirsCount > 0).map((one) => lineAt(side, one.theirs)),
    );
    return lost("text", side, "lacks an edit of that side's, formatting aside", {
      places,
      regions: [...new Set(places.map(({ from, to }) => `${from + 1}-${to}`))],
      text: [...shown].slice(0, SHOWN_LINES).map((line) => slice(lines, line, 1)),
    });
  }
  if (cuts.length === 0) return null;
  const ours = splitLines(texts[1]!);
  return lost("text", 0, "lacks code that both sides have, formatting aside", {
    places: cuts.map(({ newAt }) => ({ from: lineAt(3, newAt), to: lineAt(3, newAt) })),
    text: cuts.slice(0, SHOWN_LINES).map(({ at, removed }) =>
      slice(ours, lineAt(1, at + (removed >> 1)), 1)
    ),
  });
}
