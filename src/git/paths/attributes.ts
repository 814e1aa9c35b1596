/**
 * Looks up the git attributes of a path. The `.gitattributes` files can come from a tree (for merges
 * without a work tree), from the work tree, or from any other source.
 *
 * The first file in this order that mentions an attribute decides it. Within a file, the last line wins:
 *
 *   $GIT_DIR/info/attributes ▸ the path's directory ▸ … ▸ the root ▸ core.attributesFile ▸ system ▸ built in
 *
 * A macro (`[attr]name …`) cannot be defined in a subdirectory's file.
 */
import { Buffer } from "node:buffer";
import { parsePathPattern, type PathPattern } from "./path-pattern.ts";
import { unquoteC } from "./quote.ts";

/** Set (`text`), unset (`-text`) or a value (`eol=lf`). An unspecified attribute is absent. */
export type AttributeValue = true | false | string;

/** The attributes that are specified for one path. */
export type Attributes = ReadonlyMap<string, AttributeValue>;

/** Returns the content of a directory's .gitattributes ("" is the root), or null if there is none. */
export type AttributeFiles = (directory: string) => Uint8Array | null;

/** Looks up the attributes of a file path (a `/`-separated byte string). Each directory is read once. */
export interface AttributeLookup {
  of(path: string): Attributes;
  /** False if the path certainly has no `filter`. It is much cheaper than `of`. */
  mayFilter?(path: string): boolean;
}

export interface AttributeLookupOptions {
  files: AttributeFiles;
  /** $GIT_DIR/info/attributes. */
  info?: Uint8Array | null;
  /** core.attributesFile. */
  global?: Uint8Array | null;
  /** The system-wide attributes file. */
  system?: Uint8Array | null;
  /** core.ignoreCase. */
  ignoreCase?: boolean;
}

/** Git's limits. A longer line or a larger file is ignored. */
const MAX_LINE = 2048;
const MAX_FILE = 100 * 1024 * 1024;

const NOTHING: Attributes = new Map();
const BUILT_IN = "[attr]binary -diff -merge -text\n";

/** A null value means `!name`, which explicitly resets the attribute to unspecified. */
type Assignment = { readonly name: string; readonly value: AttributeValue | null };
interface Rule {
  readonly pattern: PathPattern;
  readonly assignments: readonly Assignment[];
}
interface ParsedFile {
  readonly rules: readonly Rule[];
  readonly macros: ReadonlyMap<string, readonly Assignment[]>;
}
/** A file's rules, and the length of the directory prefix to strip from a path before matching them. */
interface Frame {
  readonly rules: readonly Rule[];
  readonly strip: number;
}

/** Creates a lookup. A subdirectory's file is read and parsed when a path first needs it. */
export function attributeLookup(options: AttributeLookupOptions): AttributeLookup {
  const ignoreCase = options.ignoreCase ?? false;
  let mentionsFilter = false;
  const parse = (content: Uint8Array | null | undefined): ParsedFile => {
    if (content) mentionsFilter ||= Buffer.from(content).includes("filter");
    return parseAttributes(content ?? null, ignoreCase);
  };
  const info = parse(options.info);
  const root = parse(options.files(""));
  const global = parse(options.global);
  const system = parse(options.system);
  const builtIn = parse(Buffer.from(BUILT_IN, "latin1"));
  // Go from lowest to highest precedence, so that the highest definition of a macro wins.
  const macros = new Map<string, readonly Assignment[]>();
  for (const file of [builtIn, system, global, root, info]) {
    for (const [name, assignments] of file.macros) macros.set(name, assignments);
  }
  const below: Frame[] = [root, global, system]
    .filter((file) => file.rules.length > 0)
    .map((file) => ({ rules: file.rules, strip: 0 }));
  const above: Frame[] = info.rules.length > 0 ? [{ rules: info.rules, strip: 0 }] : [];

  // Frames for a directory: its own file, then its parents', then those of the whole repository.
  const directories = new Map<string, readonly Frame[]>([["", below]]);
  const framesOf = (directory: string): readonly Frame[] => {
    const known = directories.get(directory);
    if (known !== undefined) return known;
    const parent = framesOf(directory.slice(0, Math.max(directory.lastIndexOf("/"), 0)));
    const { rules } = parse(options.files(directory));
    const frames = rules.length > 0 ? [{ rules, strip: directory.length + 1 }, ...parent] : parent;
    directories.set(directory, frames);
    return frames;
  };

  return {
    mayFilter(path) {
      // This parses the files that apply to the path.
      framesOf(path.slice(0, Math.max(path.lastIndexOf("/"), 0)));
      return mentionsFilter;
    },
    of(path) {
      const slash = path.lastIndexOf("/");
      const frames = framesOf(slash < 0 ? "" : path.slice(0, slash));
      if (frames.length === 0 && above.length === 0) return NOTHING;
      const stack = [...above, ...frames].reverse().flatMap((frame) => assignmentsFor(path, frame));
      return stack.length === 0 ? NOTHING : resolve(stack, macros);
    },
  };
}

/** What one file assigns to a path, in the order in which it is written. */
function assignmentsFor(path: string, { rules, strip }: Frame): Assignment[] {
  const relative = path.slice(strip);
  return rules.filter(({ pattern }) => pattern.matches(relative, false)).flatMap((rule) =>
    rule.assignments
  );
}

/**
 * Empties a stack of assignments, whose top has the highest precedence. Only the topmost one of each name counts.
 * If that sets a macro, the macro's definition takes its place on the stack.
 */
function resolve(stack: Assignment[], macros: ParsedFile["macros"]): Attributes {
  const attributes = new Map<string, AttributeValue>();
  const seen = new Set<string>();
  while (stack.length > 0) {
    const { name, value } = stack.pop()!;
    if (seen.has(name)) continue;
    seen.add(name);
    if (value !== null) attributes.set(name, value);
    if (value === true) stack.push(...macros.get(name) ?? []);
  }
  return attributes;
}

/** The lines of a file as byte strings, without indentation, comments and what is over the limits. */
function statementsOf(content: Uint8Array | null): string[] {
  if (content === null || content.length >= MAX_FILE) return [];
  return Buffer.from(content).toString("latin1").replace(/^\xef\xbb\xbf/, "").split("\n")
    .filter((line) => line.length < MAX_LINE)
    .map((line) => line.replace(/^[ \t\r]+/, ""))
    .filter((line) => /^[^#]/.test(line));
}

function parseAttributes(content: Uint8Array | null, ignoreCase: boolean): ParsedFile {
  const rules: Rule[] = [];
  const macros = new Map<string, readonly Assignment[]>();
  for (const { name, rest } of statementsOf(content).map(splitName)) {
    const assignments = parseAssignments(rest);
    // Negative patterns are forbidden.
    if (assignments === null || name.startsWith("!")) continue;
    const macro = /^\[attr\](.+)/s.exec(name)?.[1];
    if (macro !== undefined) macros.set(macro, assignments);
    else rules.push({ pattern: parsePathPattern(name, ignoreCase), assignments });
  }
  return { rules, macros };
}

/** The pattern (unquoted when it is a well-formed C string) and the text after it. */
function splitName(line: string): { name: string; rest: string } {
  if (line.startsWith('"')) {
    const quoted = /^"(?:[^"\\]|\\.)*"/.exec(line)?.[0] ?? "";
    const name = unquoteC(quoted);
    if (name !== null) return { name, rest: line.slice(quoted.length) };
  }
  const end = line.search(/[ \t\r]/);
  return end < 0 ? { name: line, rest: "" } : { name: line.slice(0, end), rest: line.slice(end) };
}

/** Returns null if an attribute name is invalid. Git then ignores the whole line. */
function parseAssignments(text: string): Assignment[] | null {
  const assignments: Assignment[] = [];
  for (const word of text.split(/[ \t\r]+/)) {
    if (word === "") continue;
    const sign = word[0] === "-" || word[0] === "!" ? word[0] : "";
    const equals = word.indexOf("=");
    const name = word.slice(sign.length, equals < 0 ? undefined : equals);
    if (!isAttributeName(name)) return null;
    const value = sign === "-" ? false : sign === "!" ? null : equals < 0 || word.slice(equals + 1);
    assignments.push({ name, value });
  }
  return assignments;
}

function isAttributeName(name: string): boolean {
  return /^[A-Za-z0-9_.][-A-Za-z0-9_.]*$/.test(name);
}
