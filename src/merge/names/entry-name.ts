/** Reads the name of a list's entry, however it is spaced, padded or quoted. Lines have one character for each byte. */

/** The name in three readings, from the loosest to the strictest. */
export interface EntryName {
  /** The words up to the first separator, such as a step's number. Every entry has them. */
  readonly start: string;
  /** The key, if the line has the form of a key and a value. */
  readonly key: string | undefined;
  /** What Markdown sets apart: a row's first cell, or the link, code or bold words that an item begins with. */
  readonly label: { readonly kind: "row" | "item"; readonly text: string } | undefined;
}

const START = /^[^\w\x80-\xff]*[\w\x80-\xff].*?(?=[:.] | [|=-] |[\r\n]|$)/;
const BULLET = /^\s*(?:[-*+]\s+)?/;
const FIRST_CELL = /^\|([^|]+)\|/;
const MARKED_WORDS = /^(?:\[[^\]]+\](?=[([])|`[^`]+`|\*\*.+?\*\*|__.+?__)/;

/** The first form that fits gives the key. */
const FORMS: readonly RegExp[] = [
  // | key | value |
  FIRST_CELL,
  // "key":value
  /^("[^"]+"|'[^']+'|`[^`]+`)\s*[:=]/,
  // key=value, key : value and key==1.0
  /^([^\s(<>[{=+]+?)\s*(?:[:?<>~]?=|:\**\s)/,
  // export key=value, but neither an argument, a comparison nor list += entry
  /^([^(<>[{=+!|:`"']+)=(?![=>])/,
  // key - value, also with an en dash or an em dash, and a row without an outer bar
  /^(.+?)(?:\s--?\s|\xe2\x80[\x93\x94]|\|)/,
  // key:value, but neither a URL nor a path::name
  /^([\w.-]+)\s*:[^:/][^:]*$/,
  // Aligned columns
  /^(\S+)(?:\t| {2})\s*\S/,
];

/** In this format, a single space ends a key too. */
const PROPERTY = /^((?![#!])(?:\\.|[^\s:=\\])+)/;

/** Only this much of a line is searched. */
const MAX_LENGTH = 500;

/** Whether the line can be an entry. A blank line, a rule and a closing bracket cannot. */
export const hasName = (line: string): boolean => /[\w\x80-\xff]/.test(line);

/** Null if the line has no name. */
export function nameOfEntry(path: string, line: string): EntryName | null {
  if (!hasName(line)) return null;
  const bullet = BULLET.exec(line)![0];
  const entry = line.slice(bullet.length, bullet.length + MAX_LENGTH);
  return {
    start: START.exec(line)![0].replace(/(?<=\S)[ \t]+/g, ""),
    key: keyOf(entry, path.endsWith(".properties") ? [PROPERTY] : FORMS),
    label: labelOf(entry, bullet.trim() === "" ? "row" : "item"),
  };
}

function keyOf(entry: string, forms: readonly RegExp[]): string | undefined {
  const key = forms.map((form) => form.exec(entry)?.[1]).find(Boolean);
  return key && hasName(key) ? key.replace(/[ \t"'`*]/g, "") : undefined;
}

function labelOf(entry: string, kind: "row" | "item"): EntryName["label"] {
  const text = kind === "row" ? FIRST_CELL.exec(entry)?.[1] : MARKED_WORDS.exec(entry)?.[0];
  return text === undefined ? undefined : { kind, text };
}
