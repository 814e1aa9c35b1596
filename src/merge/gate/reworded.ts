/** Recognises a line that its author has reworded while resolving a conflict. */
import { wordsOf } from "./lines.ts";

/** A line is compared with this many lines at most, which keeps the gate's time linear. */
const MAX_LINES = 200;

/**
 * Returns a test for whether one of the `written` lines has at least half of a line's own words. Words that the other
 * side's lines have too do not count, so a new version of those never stands for this one.
 */
export function rewordedIn(
  written: readonly string[],
  others: readonly string[],
): (line: string) => boolean {
  const shared = new Set(others.flatMap(wordsOf));
  const versions = written.slice(0, MAX_LINES).map((line) => new Set(wordsOf(line)));
  return (line) => {
    const own = [...new Set(wordsOf(line))].filter((word) => !shared.has(word));
    return own.length > 0 &&
      versions.some((words) => 2 * own.filter((word) => words.has(word)).length >= own.length);
  };
}
