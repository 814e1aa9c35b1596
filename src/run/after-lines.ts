/** Reads the `After:` lines of a job, as people type them. */
import { PermanentFailure } from "../queuefs/worker/reason.ts";

export interface AfterLine {
  /** With the items of a list below it. */
  readonly text: string;
  readonly words: readonly string[];
  /**
   * - `list`: it has a colon, and nothing but ids and separators.
   * - `prose`: it has a colon, and may be about anything, as in `After: the page loads at once`.
   * - `sentence`: it has no colon.
   */
  readonly form: "list" | "prose" | "sentence";
}

/** The marks of a quote, a heading or a list's item. */
const PREFIX = /^[\s>#]*(?:(?:[-*+•]|\d+[.)])\s+(?:\[[ x]\]\s+)?)?/i;
const ITEM = /^\s*(?:[-*+•]|\d+[.)])\s+/;
const LABEL = /^[*_`]*after[*_`]*(?:\s*([:=：])(?:[*_]+(?=\s|$))?|\s)(.*)$/is;
const SEPARATOR = /[,;&+]|\sand\s/i;
/** Looking a word up takes a request. */
const MAX_WORDS = 50;

const labelIn = (line: string): RegExpExecArray | null => LABEL.exec(line.replace(PREFIX, ""));

export const isAfterLine = (line: string): boolean => labelIn(line)?.[1] !== undefined;

const wordsOf = (text: string): string[] =>
  (text.match(/[\w.-]+/g) ?? []).map((word) => word.replace(/(?<=[^.])\.$/, ""))
    .filter((word) => word !== ".");

export function afterLines(lines: readonly string[]): AfterLine[] {
  return lines.flatMap((line, index): AfterLine[] => {
    const [, colon, rest] = labelIn(line) ?? [];
    if (rest === undefined) return [];
    const items = wordsOf(rest).length === 0 && colon ? itemsBelow(lines.slice(index + 1)) : [];
    const parts = [rest, ...items].flatMap((part) => part.split(SEPARATOR))
      .filter((part) => part.trim() !== "");
    const isList = parts.every((part) => /^[\s`'"“”‘’*#([]*[\w.-]+[\s`'"“”‘’*)\].]*$/.test(part));
    const form = !colon ? "sentence" : isList && parts.length > 0 ? "list" : "prose";
    return [{ text: [line, ...items].join(" ").trim(), words: parts.flatMap(wordsOf), form }];
  });
}

/** The list that begins these lines, or else their first line. */
function itemsBelow(lines: readonly string[]): string[] {
  const rest = lines.slice(Math.max(0, lines.findIndex((line) => line.trim() !== "")));
  const end = rest.findIndex((line) => !ITEM.test(line));
  return rest.slice(0, end < 0 ? undefined : end || 1).map((line) => line.replace(PREFIX, ""));
}

/**
 * Returns the ids of the jobs that must land first. A line that is no plain list counts if each word is a known job.
 * @throws {PermanentFailure} if a line with a colon names a known job among other words
 */
export async function keysOf(
  lines: readonly AfterLine[],
  isKnown: (id: string) => Promise<boolean>,
  warn: (text: string) => void,
): Promise<string[]> {
  const keys: string[] = [];
  for (const { text, words, form } of lines) {
    const known: string[] = [];
    for (const word of form === "list" ? [] : words.slice(0, MAX_WORDS)) {
      if (await isKnown(word)) known.push(word);
      else if (form === "sentence") break;
    }
    const quoted = JSON.stringify(text.slice(0, 100));
    if (form === "list" || known.length === words.length && known.length > 0) keys.push(...words);
    else if (form === "prose" && known.length === 0) {
      warn(`the line ${quoted} names no job, so this job does not wait`);
    } else if (form === "prose") {
      // A dead letter's reason may be public, so it does not quote the job.
      throw new PermanentFailure(
        `an After: line names ${
          known[0]
        } among other words. Enqueue the job again with only ids there, as in "After: ${known[0]}"`,
      );
    }
  }
  return [...new Set(keys)];
}
