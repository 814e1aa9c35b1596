/** Conflict markers that a formatter took for words of a paragraph: `<p><<<<<<< HEAD a ======= b >>>>>>> main</p>`. */

export interface ReflowedSet {
  /** 1-based lines. */
  readonly first: number;
  readonly last: number;
  /** What follows the closing marker, with single blanks. */
  readonly label: string;
  /** The text before and after `=======`. */
  readonly sides: readonly [string, string];
}

/** With real blanks about them, as the line breaks were: `\n` in a program's string is none. */
const MARKER =
  /\n|<{7}(?=\s+(?:HEAD|ours|Updated\s+upstream)\b)|(?<=\s)(?:={7}(?=\s)|>{7}(?=\s+\w))/g;

/** The whole sets of which a marker stands within a line. */
export function reflowedSets(text: string): ReflowedSet[] {
  const sets: ReflowedSet[] = [];
  let [line, lineStart] = [1, 0];
  let set: { at: number; line: number; isInline: boolean }[] = [];
  for (const { 0: marker, index: at } of text.matchAll(MARKER)) {
    if (marker === "\n") {
      [line, lineStart] = [line + 1, at + 1];
      continue;
    }
    if (marker[0] === "<") set = [];
    if (marker[0] !== "<=>"[set.length]) continue;
    set.push({ at, line, isInline: /\w/.test(text.slice(Math.max(lineStart, at - 200), at)) });
    const [opening, middle, closing] = set;
    if (!opening || !middle || !closing || !set.some(({ isInline }) => isInline)) continue;
    sets.push({
      first: opening.line,
      last: line,
      label: text.slice(at + marker.length, at + 200).trim().replace(/\s+/g, " "),
      sides: [
        text.slice(opening.at, middle.at).replace(/^<+\s+\S+/, ""),
        text.slice(middle.at, at),
      ],
    });
  }
  return sets;
}
