/** Texts as the words of their lines, to compare lines of different files. */
import type { ObjectReader } from "../../git/types.ts";
import { isRegular, type Version } from "../entry.ts";
import { slice } from "./layout.ts";
import { textOf } from "./texts.ts";
import { wordList } from "./words.ts";
import { splitLines } from "../text/lines.ts";

/** Lines aren't followed into or out of a larger file: that takes some hundred times its size. */
const FOLLOWED_BYTES = 2_000_000;

export const isTooLarge = (db: ObjectReader, ...versions: readonly Version[]): boolean =>
  versions.some(({ mode, oid }) => isRegular(mode) && db.stat(oid).size > FOLLOWED_BYTES);

/** The words of each line that has any; of what is no text, none. */
export function splitWords(db: ObjectReader, version: Version): readonly (readonly string[])[] {
  const text = textOf(db, version);
  if (text === null) return [];
  const all = splitLines(text);
  const lines: string[][] = [];
  for (let i = 0; i < all.count; i++) {
    const words = wordList(slice(all, i, 1));
    if (words.length > 0) lines.push(words);
  }
  return lines;
}

/** A line as it is compared. */
export const keyOf = (words: readonly string[]): string => words.join(" ");

/** How often each line stands there. */
export function lineCounts(lines: readonly (readonly string[])[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const words of lines) counts.set(keyOf(words), (counts.get(keyOf(words)) ?? 0) + 1);
  return counts;
}
