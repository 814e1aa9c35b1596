/** Reads the key of a list's entry, however it is spaced, padded or quoted. Lines have one character for each byte. */

const BULLET = /^\s*(?:[-*+]\s+)?/;

/** The first form that fits gives the key. */
const FORMS: readonly RegExp[] = [
  // | key | value |
  /^\|([^|]+)\|/,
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

/** Undefined if the line does not have the form of a key and a value. */
export function keyOfEntry(path: string, line: string): string | undefined {
  const entry = line.replace(BULLET, "").slice(0, MAX_LENGTH);
  const forms = path.endsWith(".properties") ? [PROPERTY] : FORMS;
  const key = forms.map((form) => form.exec(entry)?.[1]).find(Boolean);
  return key && /[\w\x80-\xff]/.test(key) ? key.replace(/[ \t"'`*]/g, "") : undefined;
}
