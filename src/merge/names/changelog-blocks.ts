/** Cuts a changelog in Markdown or reStructuredText into headings, list items and other lines. */

export interface Block {
  readonly kind: "heading" | "item" | "other";
  /** The blank lines before it. */
  readonly gap: string;
  readonly text: string;
  /** The titles of the headings that it stands under, one on each line. A heading stands under itself. */
  readonly place: string;
  /** The place of the unreleased section that it is in, or null. */
  readonly unreleased: string | null;
  /** The kind of the block before it. */
  readonly follows: Block["kind"] | undefined;
}

interface Heading {
  readonly level: number;
  readonly title: string;
  readonly lines: number;
}

const UNDERLINE = /^([-=~^+*])\1{2,}\s*$/;
const BULLET = /^ {0,3}[-*+][ \t]+\S/;
const FENCE = /^(?:```|~~~)/;
const UNRELEASED =
  /\b(?:unreleased|not yet released)\b|^\W*(?:next|upcoming)(?: release| version)?\W*$/i;
/** Some projects name the coming version in its heading, and say in the next line that it is unreleased. */
const UNRELEASED_NOTE = /^\W*unreleased\W*$/i;
const VERSION = /\d\.\d|\d{4}-\d\d/;

const isBlank = (line: string): boolean => /^[ \t\r\n]*$/.test(line);
const indentOf = (line: string): number => line.search(/[^ \t]/);

/** The last block is empty, and has the blank lines at the end. `text` must end with a line ending. */
export function changelogBlocks(text: string): Block[] {
  return parseChangelog(text).blocks;
}

export interface ParsedChangelog {
  readonly blocks: Block[];
  /**
   * Null unless the text ends with a heading. Whatever is appended to two texts
   * with the same ending is cut into the same blocks.
   */
  readonly ending: string | null;
}

export function parseChangelog(text: string): ParsedChangelog {
  const lines = text.match(/[^\n]*\n/g) ?? [];
  const underlines = ["=", "-"];

  function nextFilled(at: number): number {
    while (at < lines.length && isBlank(lines[at]!)) at++;
    return at;
  }

  function headingAt(at: number): Heading | null {
    const line = lines[at] ?? "";
    const level = /^#{1,6}(?=[ \t])/.exec(line)?.[0].length;
    if (level) return { level, title: line.slice(level).trim(), lines: 1 };
    const mark = UNDERLINE.exec(lines[at + 1] ?? "")?.[1];
    if (!mark || indentOf(line) > 0 || BULLET.test(line)) return null;
    if (!underlines.includes(mark)) underlines.push(mark);
    return { level: underlines.indexOf(mark) + 1, title: line.trim(), lines: 2 };
  }

  function endOfItem(at: number): number {
    let end = at + 1;
    while (indentOf(lines[nextFilled(end)] ?? "") > indentOf(lines[at]!)) end = nextFilled(end) + 1;
    return end;
  }

  function endOfOther(at: number): number {
    let end = at + 1;
    if (!FENCE.test(lines[at] ?? "")) return end;
    while (end < lines.length && !FENCE.test(lines[end]!)) end++;
    return Math.min(end + 1, lines.length);
  }

  const blocks: Block[] = [];
  let open: (Heading & Pick<Block, "place" | "unreleased">)[] = [];
  for (let from = 0; from <= lines.length;) {
    const at = nextFilled(from);
    const heading = headingAt(at);
    const kind = heading ? "heading" : BULLET.test(lines[at] ?? "") ? "item" : "other";
    const end = heading ? at + heading.lines : kind === "item" ? endOfItem(at) : endOfOther(at);
    if (heading) {
      open = open.filter(({ level }) => level < heading.level);
      const place = `${open.at(-1)?.place ?? ""}${heading.title}\n`;
      const isUnreleased = UNRELEASED.test(heading.title) ||
        UNRELEASED_NOTE.test(lines[nextFilled(end)] ?? "");
      const inherited = VERSION.test(heading.title) ? null : open.at(-1)?.unreleased ?? null;
      open.push({ ...heading, place, unreleased: isUnreleased ? place : inherited });
    }
    const section = at < lines.length ? open.at(-1) : undefined;
    blocks.push({
      kind,
      gap: lines.slice(from, at).join(""),
      text: lines.slice(at, end).join(""),
      place: section?.place ?? "",
      unreleased: section?.unreleased ?? null,
      follows: blocks.at(-1)?.kind,
    });
    from = end;
  }
  const endsWithHeading = blocks.at(-2)?.kind === "heading";
  return { blocks, ending: endsWithHeading ? JSON.stringify([open, underlines]) : null };
}
