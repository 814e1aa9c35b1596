/** C-style quoting as git uses it in alternates and attribute files. */
import { Buffer } from "node:buffer";

export const ESCAPES: Record<string, string> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  "\\": "\\",
  '"': '"',
};

const ESCAPE = /\\([0-3][0-7]{2}|[abfnrtv\\"])/g;

/** Unquotes `"…"`. The input and the result are byte strings. Returns null if the input is malformed. */
export function unquoteC(text: string): string | null {
  const inner = /^"(.*)"$/s.exec(text)?.[1];
  if (inner === undefined || /["\\]/.test(inner.replace(ESCAPE, ""))) return null;
  return inner.replace(
    ESCAPE,
    (_, code: string) => ESCAPES[code] ?? String.fromCharCode(parseInt(code, 8)),
  );
}

/** Decodes a byte string as UTF-8, for use in file system calls. */
export function pathFromBytes(bytes: string): string {
  return Buffer.from(bytes, "latin1").toString("utf8");
}
