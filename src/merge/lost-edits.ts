/**
 * Finds the edits of a generated file that running its generator has undone.
 *
 * A generator may move lines, choose a newer version and write new checksums, and none of that is a loss. So an edit
 * counts as lost only if the lines that it replaced are back, or if its own lines are gone with nothing in their place.
 */
import { hasHigherVersion } from "./gate/exemptions.ts";
import { compareTexts, filledLines, hasWords, type Text } from "./gate/lines.ts";
import type { Change } from "./text/diff.ts";

export interface GeneratedVersions {
  readonly base: Uint8Array;
  /** The side whose edits are looked for. */
  readonly side: Uint8Array;
  readonly other: Uint8Array;
  /** What the generator was given. */
  readonly input: Uint8Array;
  /** What the generator made of it. */
  readonly output: Uint8Array;
}

/** The lines are byte strings. */
export interface LostEdit {
  /** Lines that the edit removed, and that are back. */
  readonly restored: readonly string[];
  /** Lines that the edit added, and that are gone. */
  readonly missing: readonly string[];
}

type Name = keyof GeneratedVersions;
const NAMES: readonly Name[] = ["base", "side", "other", "input", "output"];

export function lostEdits(versions: GeneratedVersions): LostEdit[] {
  const { texts, diff, countLines } = compareTexts(
    NAMES.map((n) => withoutLastCommas(versions[n])),
  );
  const [base, side, , , output] = texts as [Text, Text, Text, Text, Text];
  const counts = texts.map(countLines);
  const count = (name: Name, id: number): number => counts[NAMES.indexOf(name)]![id]!;
  const regenerated = diff(side.ids, output.ids);

  /** Whether the output has a line more often than the two sides' edits explain. */
  function isSurplus(id: number): boolean {
    const addedByOther = count("other", id) - count("base", id);
    return addedByOther >= 0 && count("output", id) > count("side", id) + addedByOther;
  }

  return diff(base.ids, side.ids).flatMap((edit): LostEdit[] => {
    const inItsPlace = regenerated.filter((change) => touches(change, edit))
      .flatMap(({ newAt, added }) => wordyLines(output, newAt, added));
    const added = wordyLines(side, edit.newAt, edit.added);
    const removed = new Set(wordyLines(base, edit.at, edit.removed).map((i) => base.ids[i]!));
    const restored = inItsPlace.filter((line) => {
      const id = output.ids[line]!;
      // If the generator itself brings back a deleted entry, something needs that entry now.
      const isNeeded = added.length === 0 && count("output", id) > count("input", id);
      return removed.has(id) && isSurplus(id) && !isNeeded;
    });
    const missing = added.filter((line) => count("output", side.ids[line]!) === 0);
    const isOutdated = hasHigherVersion(inItsPlace.map(output.key));
    const isReplaced = missing.some((line) => isOutdated(side.key(line))) ||
      inItsPlace.some((line) =>
        count("side", output.ids[line]!) + count("other", output.ids[line]!) === 0
      );
    if (restored.length === 0 && (missing.length === 0 || isReplaced)) return [];
    return [{ restored: restored.map(output.source), missing: missing.map(side.source) }];
  });
}

/** Whether a change of the side's text overlaps or adjoins what an edit wrote there. */
const touches = ({ at, removed }: Change, { newAt, added }: Change): boolean =>
  at <= newAt + added && newAt <= at + removed;

const wordyLines = (text: Text, from: number, count: number): number[] =>
  filledLines(text, from, count).filter((line) => hasWords(text.key(line)));

const COMMA = 0x2c;

/** Adding an entry to a list puts a comma behind the entry before it, which is no edit of that entry. */
const withoutLastCommas = (data: Uint8Array): Uint8Array =>
  data.filter((byte, i) => byte !== COMMA || (data[i + 1] !== 0x0a && data[i + 1] !== 0x0d));
