/** Finds the parts of a Markdown file in which no line is a heading, a row or an item. */
import type { LiteralFinder } from "./nesting.ts";

/** A fence may follow the bullet or number of its item. Backticks that close on the same line are no fence. */
const FENCE = /^\s*(?:[-*+] +|\d+[.)] +)?(`{3,}(?!.*`)|~{3,})/;
const FRONT_MATTER = /^(---|\+\+\+)\s*$/;
const RAW_HTML = /^\s*<(?:!--|(pre|script|style|textarea)\b)/i;

type LineTest = (line: string) => boolean;

/** Fenced code, front matter, HTML comments and raw HTML. */
export const findLiteral: LiteralFinder = (lines) => {
  let isEnd: LineTest | null = null;
  return lines.map((line, index) => {
    if (isEnd === null) isEnd = endOfLiteral(line, index);
    else if (isEnd(line)) isEnd = null;
    return isEnd !== null;
  });
};

/** Recognises the last line of the literal text that `first` leaves open. Null if it leaves none open. */
function endOfLiteral(first: string, index: number): LineTest | null {
  const matter = index === 0 ? FRONT_MATTER.exec(first)?.[1] : undefined;
  if (matter !== undefined) return (line) => line.trimEnd() === matter;
  const fence = FENCE.exec(first)?.[1];
  if (fence !== undefined) {
    return (line) => /^\s*(?:`+|~+)\s*$/.test(line) && line.trimStart().startsWith(fence);
  }
  const html = RAW_HTML.exec(first);
  if (html === null) return null;
  const closer = html[1] === undefined ? "-->" : `</${html[1].toLowerCase()}>`;
  const isEnd: LineTest = (line) => line.toLowerCase().includes(closer);
  return isEnd(first) ? null : isEnd;
}
