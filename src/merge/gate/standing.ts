/** Where a line of one of the versions stands in the result. */
import { type Layout, type Place, slice } from "./layout.ts";
import { wordList } from "./words.ts";

/**
 * Finds a line at a place of the result: as it is, or else with the same words. A line that the other side continued
 * gets a comma or a backslash, or loses its semicolon, and is no new line for that.
 */
export function standingAt(
  layout: Layout,
  place: Place,
): (text: "base" | "other", line: number) => number | undefined {
  const { keys, result } = layout;
  const byKey = new Map<number, number>();
  for (let i = place.from; i < place.to; i++) byKey.set(keys.result[i]!, i);
  let byWords: Map<string, number> | undefined;
  const wordsOf = (data: Uint8Array): string => wordList(data).join(" ");
  return (text, line) => {
    const same = byKey.get(keys[text][line]!);
    if (same !== undefined) return same;
    byWords ??= new Map([...byKey.values()].map((i) => [wordsOf(slice(result, i, 1)), i]));
    return byWords.get(wordsOf(slice(layout[text], line, 1)));
  };
}
