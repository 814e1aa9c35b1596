/** Reads the `After:` lines of a job. Ordinary text has such lines too, so a line counts only if it has nothing but ids and remarks. */

export interface AfterLine {
  /** With the items of a list below it. */
  readonly lines: readonly string[];
  readonly words: readonly string[];
  /** The further words in parentheses. They count only if all of them are known jobs, and never stop the others. */
  readonly remarks: readonly string[];
  /**
   * - `exact`: it is spelled `After: ID`, and counts whether or not that job exists.
   * - `label`: it has a colon. It counts if all its words are known jobs, and otherwise gets a warning.
   * - `sentence`: it has no colon, and gets no warning.
   */
  readonly form: "exact" | "label" | "sentence";
}

const EXACT = /^After:\s*([\w.-]+)\s*$/;
/** The marks of a quote, a heading or a list's item. */
const PREFIX = /^[\s>#]*(?:(?:[-*+•]|\d+[.)])\s+(?:\[[ x]\]\s+)?)?/i;
const ITEM = /^\s*(?:[-*+•]|\d+[.)])\s+/;
const LABEL = /^[*_`]*after[*_`]*(?:\s*([:：])(?:[*_]+(?=\s|$))?|\s)(.*)$/is;
const FENCE = /^(?:`{3,}(?!.*`)|~{3,})/;
const REMARK = /\((?:[^()]|\([^()]*\))*\)/g;
/** Looking a word up takes a request. */
const MAX_LOOKUPS = 200;

export const linesOf = (text: string): string[] => text.split(/\r\n?|\n/);

const unmarked = (line: string): string => line.replace(PREFIX, "");

const wordsOf = (text: string): string[] =>
  (text.match(/[\w.-]+/g) ?? []).map((word) => word.replace(/(?<=[^.])\.$/, ""))
    .filter((word) => word !== "." && word.toLowerCase() !== "and");

/** Replaces each line of a fenced code block with a bare fence, which has no words. */
function withoutCode(lines: readonly string[]): string[] {
  let opening: string | undefined;
  return lines.map((line) => {
    const fence = FENCE.exec(unmarked(line))?.[0];
    if (opening === undefined && fence === undefined) return line;
    if (opening === undefined) opening = fence;
    else if (fence?.startsWith(opening)) opening = undefined;
    return "```";
  });
}

export function afterLines(text: string): AfterLine[] {
  const all = linesOf(text);
  const prose = withoutCode(all);
  return all.flatMap((line, index): AfterLine[] => {
    const id = EXACT.exec(line)?.[1];
    if (id !== undefined) return [{ lines: [line], words: [id], remarks: [], form: "exact" }];
    const [, colon, rest] = LABEL.exec(unmarked(prose[index]!)) ?? [];
    if (rest === undefined) return [];
    const items = wordsOf(rest).length === 0 && colon ? itemsBelow(prose.slice(index + 1)) : [];
    const parts = [rest, ...items.map(unmarked)];
    const outside = parts.flatMap((part) => wordsOf(part.replace(REMARK, " ")));
    const hasRemarks = colon !== undefined && outside.length > 0;
    const words = hasRemarks ? outside : parts.flatMap(wordsOf);
    const remarks = hasRemarks ? parts.flatMap((part) => part.match(REMARK) ?? []) : [];
    const form = colon ? "label" : "sentence";
    return words.length === 0
      ? []
      : [{ lines: [line, ...items], words, remarks: remarks.flatMap(wordsOf), form }];
  });
}

/** The list that begins these lines, or else their first line. */
function itemsBelow(lines: readonly string[]): string[] {
  const rest = lines.slice(Math.max(0, lines.findIndex((line) => line.trim() !== "")));
  const end = rest.findIndex((line) => !ITEM.test(line));
  return rest.slice(0, end < 0 ? undefined : end || 1);
}

export interface Dependencies {
  /** The ids of the jobs that must land first. */
  readonly keys: readonly string[];
  /** The lines that name them. */
  readonly lines: readonly string[];
  /** One for each line with a colon that does not count. */
  readonly warnings: readonly string[];
}

export async function dependenciesOf(
  text: string,
  isKnown: (id: string) => Promise<boolean>,
): Promise<Dependencies> {
  const counted: AfterLine[] = [];
  const warnings: string[] = [];
  let lookups = 0;
  async function firstUnknown(words: readonly string[]): Promise<string | undefined> {
    for (const word of words) if (lookups++ >= MAX_LOOKUPS || !await isKnown(word)) return word;
  }

  for (const line of afterLines(text)) {
    const unknown = line.form === "exact" ? undefined : await firstUnknown(line.words);
    if (unknown === undefined) {
      const areJobs = await firstUnknown(line.remarks) === undefined;
      counted.push(areJobs ? { ...line, words: [...line.words, ...line.remarks] } : line);
    } else if (line.form === "label") {
      const quoted = JSON.stringify(line.lines.join(" ").trim().slice(0, 100));
      const word = JSON.stringify(unknown.slice(0, 100));
      warnings.push(
        `this job does not wait for the line ${quoted}, because ${word} is no job's id`,
      );
    }
  }
  const keys = [...new Set(counted.flatMap(({ words }) => words))];
  return { keys, lines: counted.flatMap(({ lines }) => lines), warnings };
}
