/** Says how the lines of a text nest, from its indentation, and in prose also from its headings and paragraphs. */

/** A line belongs to the nearest line above it that is less deep. */
export interface NestedLine {
  readonly text: string;
  readonly depth: number;
}

/** The depth of a blank line in prose. Headings are less deep, and all other lines are deeper. */
const PARAGRAPH = 16;
const UNDERLINE = /^([-=~^+*])\1{2,}\s*$/;

export const isProse = (path: string): boolean => /\.(?:md|markdown|rst)$/i.test(path);

/** Each line keeps its ending. */
export const linesOf = (text: string): string[] => text.match(/[^\n]*\n|[^\n]+/g) ?? [];

export function nestedLines(path: string, whole: string): NestedLine[] {
  const hasProse = isProse(path);
  const isRst = /\.rst$/i.test(path);
  const underlines = ["=", "-"];

  function headingLevel(line: string, next = ""): number | undefined {
    const mark = UNDERLINE.exec(next)?.[1];
    // Markdown has only the first two underlines.
    if (mark && isRst && !underlines.includes(mark)) underlines.push(mark);
    if (mark && underlines.includes(mark)) return underlines.indexOf(mark) + 1;
    return /^#{1,6}(?= )/.exec(line)?.[0].length;
  }

  let isInProse = hasProse;
  return linesOf(whole).map((text, index, lines) => {
    if (hasProse && /^\s*```/.test(text)) isInProse = !isInProse;
    const indent = text.search(/[^ \t\r\n]/);
    if (indent < 0) return { text, depth: isInProse ? PARAGRAPH : Infinity };
    // The last line of front matter also stands above dashes, but it has no blank line before it.
    const mayBeUnderlined = isRst || (lines[index - 1] ?? "").trim() === "";
    const level = isInProse && headingLevel(text, mayBeUnderlined ? lines[index + 1] : "");
    return { text, depth: level || PARAGRAPH + 1 + indent };
  });
}
