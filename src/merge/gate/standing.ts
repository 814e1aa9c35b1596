/** Where a line of one of the versions stands in the result. */
import { type Layout, lineOf, type Place } from "./layout.ts";

/**
 * Finds a line at a place of the result: as it is, or else but for the signs at its end. A line that the other side continued
 * gets a comma or a backslash, or loses its semicolon, and is no new line for that.
 */
export function standingAt(
  layout: Layout,
  place: Place,
): (text: "base" | "other", line: number) => number | undefined {
  const { keys, result } = layout;
  const byKey = new Map<number, number>();
  for (let i = place.from; i < place.to; i++) byKey.set(keys.result[i]!, i);
  let byBare: Map<string, number> | undefined;
  return (text, line) => {
    const same = byKey.get(keys[text][line]!);
    if (same !== undefined) return same;
    byBare ??= new Map([...byKey.values()].map((i) => [bare(lineOf(result, i)), i]));
    return byBare.get(bare(lineOf(layout[text], line)));
  };
}

const bare = (line: string): string =>
  /^.*[\w\x80-\xff]/s.exec(line)?.[0].replace(/\s+/g, "") ?? line;
