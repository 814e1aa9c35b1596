/** Quotes paths that contain special characters, for messages and shell commands. */
import { Buffer } from "node:buffer";
import { ESCAPES, unquoteC } from "./quote.ts";
import { shellWord } from "../../advice/shell-word.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";

const LETTERS = new Map(Object.entries(ESCAPES).map(([letter, char]) => [char, letter]));

const escaped = (char: string): string =>
  "\\" + (LETTERS.get(char) ?? char.charCodeAt(0).toString(8).padStart(3, "0"));

/**
 * Quotes a path (a byte string) as git does. Plain printable ASCII is returned unchanged. Any other path is put in
 * double quotes and escaped, so that no control character reaches a terminal.
 */
export function quotePath(path: string): string {
  if (/^[\x20\x21\x23-\x5b\x5d-\x7e]*$/.test(path)) return path;
  return `"${path.replace(/[\x00-\x1f"\\\x7f-\uffff]/g, escaped)}"`;
}

/** Reverses {@link quotePath}. Returns a byte string, or null if `text` is not a valid double-quoted path. */
export const unquotePath = (text: string): string | null => unquoteC(byteString(text));

/**
 * Formats an already decoded path for a line of output. A path with control characters is quoted with {@link
 * quotePath}, because a newline in it could forge a line of agentq's output.
 */
export function shownPath(text: string): string {
  return CONTROL.test(text) ? quotePath(byteString(text)) : text;
}

/**
 * Quotes a path (a byte string) as one shell word, using single quotes if it has special characters. A path with
 * control characters or invalid UTF-8 becomes a `printf` substitution, which works in every shell. Substitution drops
 * trailing newlines, so a path that ends in one uses `$'…'`, which needs bash or zsh.
 */
export function shellPath(path: string): string {
  if (/^[A-Za-z0-9_./@+,=][A-Za-z0-9_./@+,=-]*$/.test(path)) return path;
  const text = Buffer.from(path, "latin1").toString("utf8");
  if (!CONTROL.test(text) && byteString(text) === path) return shellWord(text);
  // `printf` would take a leading dash for an option.
  const inner = path.replace(/^-|[\x00-\x1f'\\\x7f-\uffff]/g, escaped);
  return path.endsWith("\n") ? `$'${inner}'` : `"$(printf '${inner.replaceAll("%", "%%")}')"`;
}

/** Makes a sentence safe to print on one line. Each of `paths` in it is formatted with {@link shownPath}. */
export function shownSentence(text: string, paths: readonly string[]): string {
  let shown = text;
  for (const path of paths) if (CONTROL.test(path)) shown = shown.replaceAll(path, shownPath(path));
  return CONTROL.test(shown)
    ? shown.replace(/[\x00-\x1f\x7f-\x9f]/g, (char) => quotePath(byteString(char)).slice(1, -1))
    : shown;
}

const CONTROL = /[\x00-\x1f\x7f-\x9f]/;

/** The first three paths (byte strings) for a message, quoted, with a count of the rest. */
export function listPaths(paths: readonly string[], { limit = 3 } = {}): string {
  const shown = paths.slice(0, limit).map(quotePath).join(", ");
  return paths.length > limit ? `${shown} and ${paths.length - limit} more` : shown;
}
