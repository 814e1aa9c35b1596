/**
 * Makes untrusted text safe for a terminal. Control characters (C0 except newline and tab, DEL, C1), bidirectional
 * overrides and lone surrogates become visible escapes.
 *
 * @example escapeTerminal("a\x1b[31mb") // "a\\x1b[31mb"
 */
export function escapeTerminal(text: string): string {
  return text.replace(
    // deno-lint-ignore no-control-regex -- finding control characters is what this is for
    /[\x00-\x08\x0b-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028\u2029\u202a-\u202e\u2066-\u2069]|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g,
    escapeCharacter,
  );
}

/** Binary output has millions of control characters, and formatting each one anew takes seconds. */
const escapes = new Map<string, string>();

function escapeCharacter(char: string): string {
  let escape = escapes.get(char);
  if (escape === undefined) {
    const code = char.charCodeAt(0);
    escape = code < 0x100
      ? `\\x${code.toString(16).padStart(2, "0")}`
      : `\\u${code.toString(16).padStart(4, "0")}`;
    escapes.set(char, escape);
  }
  return escape;
}

/** Like {@link escapeTerminal}, but also escapes newlines and tabs, so that the value stays on one line. */
export function escapeLine(text: string): string {
  return escapeTerminal(text).replace(/\n/g, "\\n").replace(/\t/g, "\\t");
}

/** Like {@link escapeLine}, but shows an empty name as `""`. */
export function shownName(name: string): string {
  return name === "" ? '""' : escapeLine(name);
}

/** Equivalent JSON that cannot control a terminal. */
export function safeJson(document: unknown): string {
  return JSON.stringify(document).replace(
    /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
