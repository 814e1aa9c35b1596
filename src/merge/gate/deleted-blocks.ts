/** Rule 6: a conflict resolution deletes a large block that both sides have, as when a file is written from an excerpt. */
import type { Files } from "./files.ts";
import { compareTexts, filledLines, hasWords, type Text } from "./lines.ts";
import type { Loss, MergedFile } from "./losses.ts";

/** A block is large if this many more lines are gone than were newly written in their place. */
const LARGE_BLOCK = 20;

/**
 * The large blocks of `side` that `other` has too, and that the result lacks. Lines such as `}` do not count.
 * @param isElsewhere whether a line, without its whitespace, was added to another file
 */
export function deletedBlocks(
  files: Files,
  file: MergedFile,
  isElsewhere: (key: string) => boolean,
): Loss[] {
  const contents = [file.side, file.other, file.result, file.latest].map(files.text);
  if (!contents.every((content) => content !== null)) return [];
  const { texts, diff, countLines } = compareTexts(contents);
  const [side, other, result, latest] = texts as [Text, Text, Text, Text];

  const [inSide, inOther] = [countLines(side), countLines(other)];

  /** Tests lines of `side`. A repeated line passes as often as `text` lacks it. */
  function missingFrom(text: Text): (line: number) => boolean {
    const missing = countLines(text).map((count, id) =>
      Math.min(inSide[id]!, inOther[id]!) - count
    );
    return (line) => hasWords(side.key(line)) && missing[side.ids[line]!]!-- > 0;
  }
  const [isDeleted, isStillDeleted] = [missingFrom(result), missingFrom(latest)];
  const isNew = (id: number): boolean => inSide[id] === 0 && inOther[id] === 0;

  return diff(side.ids, result.ids).flatMap(({ at, removed, newAt, added }): Loss[] => {
    const written = filledLines(result, newAt, added).filter((line) => isNew(result.ids[line]!));
    const isLarge = ({ length }: readonly number[]): boolean =>
      length - written.length >= LARGE_BLOCK;
    const deleted = filledLines(side, at, removed).filter(isDeleted);
    if (!isLarge(deleted)) return [];
    const lost = deleted.filter((line) => isStillDeleted(line) && !isElsewhere(side.key(line)));
    const state = isLarge(lost) ? "standing" : "restored";
    const shown = state === "standing" ? lost : filledLines(side, at, removed);
    const first = Math.max(1, Math.min(newAt + 1, latest.ids.length));
    const hunk = {
      path: file.latest.path,
      region: file.latest.mode === 0 ? null : { first, last: first },
      lines: shown.map((line) => ({ sign: "-" as const, text: side.source(line) })),
    };
    return [{ rule: 6, kind: "lines", hunk, state }];
  });
}
