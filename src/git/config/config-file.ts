/** Parses the syntax of git's configuration files: sections, quoting, escapes and continuation lines. */
import { AgentqError } from "../../errors.ts";

export interface ConfigEntry {
  /** For an include that was followed, the file's absolute path. */
  readonly includes?: string;
  /** `section.key` or `section.sub.section.key`; section and key in lower case. */
  readonly key: string;
  /** null for a key without `=`, which as a boolean means true. */
  readonly value: string | null;
}

const ESCAPES: Record<string, string> = { n: "\n", t: "\t", b: "\b", "\\": "\\", '"': '"' };
/** Values without these characters, which is nearly all of them, need no unescaping. */
const SPECIAL = /["\\;#]/;
const isSpace = (char: string) =>
  char === " " || char === "\t" || char === "\r" || char === "\f" || char === "\v";

/** Returns the entries in file order. `file` is used only in errors. @throws `config-invalid` with the line */
export function parseConfig(text: string, file: string): ConfigEntry[] {
  const entries: ConfigEntry[] = [];
  readConfig(text, file, (entry) => entries.push(entry));
  return entries;
}

/** Parses one entry at a time, so entries before a syntax error are reported before it is thrown. */
export function readConfig(
  text: string,
  file: string,
  onEntry: (entry: ConfigEntry) => void,
): void {
  const source = text.replace(/^\ufeff/, "").replaceAll("\r\n", "\n");
  let at = 0;
  let section: string | null = null;

  function bad(): AgentqError {
    const line = source.slice(0, at).split("\n").length;
    return new AgentqError("config-invalid", `Bad configuration line ${line} in ${file}.`, {
      details: { path: file, line },
    });
  }

  function readSection(): string {
    const plain = /[A-Za-z0-9.-]*/y;
    plain.lastIndex = at;
    const name = plain.exec(source)![0];
    at += name.length;
    if (source[at] === "]" && name !== "") {
      at++;
      return name.toLowerCase();
    }
    const opening = /[ \t]+"/y;
    opening.lastIndex = at;
    const match = opening.exec(source);
    if (!match || name === "") throw bad();
    at += match[0].length;
    let subsection = "";
    for (;; at++) {
      let char = source[at];
      if (char === '"') break;
      if (char === "\\") char = source[++at];
      if (char === undefined || char === "\n") throw bad();
      subsection += char;
    }
    if (source[++at] !== "]") throw bad();
    at++;
    return `${name.toLowerCase()}.${subsection}`;
  }

  /** The rest of the line, trimmed, or null if it needs unescaping. */
  function readPlainValue(): string | null {
    const newline = source.indexOf("\n", at);
    let end = newline < 0 ? source.length : newline;
    const line = source.slice(at, end);
    if (SPECIAL.test(line)) return null;
    let start = at;
    at = end;
    while (start < end && isSpace(source[start]!)) start++;
    while (end > start && isSpace(source[end - 1]!)) end--;
    return source.slice(start, end);
  }

  function readValue(): string {
    let value = "";
    let keep = 0; // length of value up to its last character that is not trailing space
    let quoted = false;
    for (;; at++) {
      const char = source[at];
      if (char === undefined || char === "\n") {
        if (quoted) throw bad();
        return value.slice(0, keep);
      }
      if (!quoted && (char === ";" || char === "#")) {
        while (at < source.length && source[at] !== "\n") at++;
        return value.slice(0, keep);
      }
      if (!quoted && isSpace(char)) {
        if (value !== "") value += char;
        continue;
      }
      if (char === '"') quoted = !quoted;
      else if (char === "\\") {
        const next = source[++at];
        // The end of the file ends a line too. Spaces in front of a continued line stay, as in git.
        if (next === "\n" || next === undefined) {
          keep = value.length;
          continue;
        }
        const meant = ESCAPES[next];
        if (meant === undefined) throw bad();
        value += meant;
      } else value += char;
      keep = value.length;
    }
  }

  while (at < source.length) {
    const char = source[at]!;
    if (char === "\n" || isSpace(char)) at++;
    else if (char === "#" || char === ";") {
      while (at < source.length && source[at] !== "\n") at++;
    } else if (char === "[") {
      at++;
      section = readSection();
    } else {
      const name = /[A-Za-z][A-Za-z0-9-]*/y;
      name.lastIndex = at;
      const key = name.exec(source)?.[0];
      if (key === undefined) throw bad();
      at += key.length;
      while (at < source.length && isSpace(source[at]!)) at++;
      let value: string | null = null;
      if (source[at] === "=") {
        at++;
        value = readPlainValue() ?? readValue();
      } else if (at < source.length && source[at] !== "\n") throw bad();
      // Git accepts a key before the first section, although nothing reads it.
      const lower = key.toLowerCase();
      onEntry({ key: section === null ? lower : `${section}.${lower}`, value });
    }
  }
}

/** Quotes a value or subsection name for a configuration file. */
export function quoteConfig(text: string): string {
  return `"${text.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;
}

/** One entry with its section, to be appended to a configuration file. */
export function configText({ key, value }: ConfigEntry): string {
  const [section, ...rest] = key.split(".");
  const name = rest.pop();
  const subsection = rest.length > 0 ? ` ${quoteConfig(rest.join("."))}` : "";
  return `[${section}${subsection}]\n\t${name} = ${quoteConfig(value ?? "true")}\n`;
}

/** Lowercases the section and key of `Section.Sub.Key`. The subsection is case-sensitive and is left unchanged. */
export function normalizeKey(key: string): string {
  const first = key.indexOf(".");
  const last = key.lastIndexOf(".");
  return first < 0
    ? key.toLowerCase()
    : key.slice(0, first).toLowerCase() + key.slice(first, last) + key.slice(last).toLowerCase();
}

/** Parses a boolean as git does. Returns undefined for other text. */
export function parseBoolean(value: string | null): boolean | undefined {
  if (value === null) return true;
  if (/^(true|yes|on)$/i.test(value)) return true;
  if (value === "" || /^(false|no|off)$/i.test(value)) return false;
  const number = parseInteger(value);
  // Git parses a numeric boolean as a 32-bit integer.
  return number === undefined || Math.abs(number) > 0x7fffffff ? undefined : number !== 0;
}

/** Parses an integer of any size with an optional suffix k, m or g. Returns undefined for other text. */
function parseBigInteger(value: string): bigint | undefined {
  const match = /^\s*([+-]?)(0x[0-9a-f]+|0[0-7]*|[1-9][0-9]*)([kmg]?)$/i.exec(value);
  if (!match) return undefined;
  const digits = match[2]!;
  // A leading zero means octal, as for C's strtol, which git uses.
  const number = BigInt(/^0[0-7]/.test(digits) ? `0o${digits.slice(1)}` : digits);
  const scale = { "": 0n, k: 10n, m: 20n, g: 30n }[match[3]!.toLowerCase()]!;
  return (number << scale) * (match[1] === "-" ? -1n : 1n);
}

/** Like {@link parseBigInteger}, but only for what a number holds exactly. */
export function parseInteger(value: string): number | undefined {
  const number = Number(parseBigInteger(value));
  return Number.isSafeInteger(number) ? number : undefined;
}
