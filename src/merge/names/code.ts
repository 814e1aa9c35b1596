/** Outlines source code with the rules of a language. There is no parser: only brackets, indentation and names count. */
import { type Block, claimsOf, type Entry, type Identity, unnamed } from "./outline.ts";
import {
  codeOf,
  hasCode,
  type SourceLine,
  sourceLines,
  type Syntax,
  textOf,
} from "./source-lines.ts";
import { type Continuation, splitStatements, type Statement } from "./statements.ts";

/** The kinds of block whose entries can be merged. Functions and enums are not among them. */
export type Scope = "file" | "class" | "struct" | "interface" | "tests" | "imports";

/** What a statement declares. */
export interface Declaration extends Identity {
  /** Its body is a block of this kind. */
  readonly body?: Scope | undefined;
  /** The offsets, in the statement, of a list of imported names. */
  readonly list?: readonly [start: number, end: number] | undefined;
  /** Gives the entry its final identity, which may depend on its body and its decorators. */
  readonly review?: (entry: Entry) => Identity;
}

/** The comments and decorators above a statement. */
export type Above = Statement["prefix"];

export interface Language extends Syntax {
  readonly continuation: Continuation;
  /** A body ends where the indentation ends, and has no closing line. */
  readonly isIndented?: boolean;
  /** See {@link Block.splitsAtEdits}. */
  readonly splitsAtEdits?: boolean;
  /** See {@link Block.isStrict}. */
  readonly isStrict?: boolean;
  /** The lines that open and close a body, if they are not braces. */
  readonly body?: { readonly opener: RegExp; readonly closer: RegExp };
  /**
   * Returns null for a statement whose position may matter.
   * @param code is `text` with its comments and literals masked
   */
  declarationOf(text: string, code: string, scope: Scope, above?: Above): Declaration | null;
}

const MAX_DEPTH = 16;
/** Any other decorator or attribute may register what it stands above, for example as a route or a command. */
const REGISTERING =
  /^\s*@(?!(staticmethod|classmethod|property|pytest\.mark)\b)|#\[(?!(test|tokio::test|cfg|derive)\b)/m;

export function outlineCode(text: string, language: Language): Block | null {
  const lines = sourceLines(text, language);
  const block = lines && blockOf(lines, "file", language, 0);
  return block && { ...block, splitsAtEdits: language.splitsAtEdits ?? false };
}

export const definition = (name: string): Identity => ({
  kind: "definition",
  key: name,
  claims: claimsOf(name),
});

/** A constant, or a class, which can hold constants and can register itself. */
export const namedStatement = (name: string): Identity => ({
  ...definition(name),
  kind: "statement",
});

/** An import of `names`, which are separated by commas and may have the form `a as b`. */
export const importOf = (source: string, names: string): Identity => ({
  kind: "member",
  key: source,
  claims: names.split(",").flatMap(boundName),
});

function boundName(item: string): string[] {
  const name = /[\w$.]+$/.exec(item.trim())?.[0];
  return name === undefined || name === "self" ? [] : [`name ${name}`];
}

function blockOf(
  lines: readonly SourceLine[],
  scope: Scope,
  language: Language,
  depth: number,
): Block | null {
  const split = depth > MAX_DEPTH ? null : splitStatements(lines, language.continuation);
  if (split === null) return null;
  const entries = split.statements.map((statement): Entry => {
    const { gap, prefix, lines } = statement;
    const text = textOf(prefix) + textOf(lines);
    const declared = lines.length === 0
      ? null
      : language.declarationOf(textOf(lines), codeOf(lines), scope, prefix);
    if (declared === null) {
      const kind = lines.length === 0 && !prefix.some(hasCode) ? "comment" : "statement";
      return { ...unnamed(kind, text), gap, text };
    }
    const { key, claims, body, list } = declared;
    const kind = REGISTERING.test(codeOf(prefix)) ? "statement" : declared.kind;
    const open = list
      ? () => listBlock(statement, list)
      : body && (() => bodyBlock(statement, body, language, depth + 1));
    const entry = { kind, key, claims, gap, text, open, isJoinable: !!list };
    return { ...entry, ...declared.review?.(entry) };
  });
  const { isStrict } = language;
  return { head: "", entries, separator: "", tail: split.rest, isAtTop: depth === 0, isStrict };
}

function bodyBlock(
  { prefix, lines }: Statement,
  scope: Scope,
  language: Language,
  depth: number,
): Block | null {
  const usual = language.isIndented ? /:\s*$/ : scope === "imports" ? /\(\s*$/ : /\{\s*$/;
  const { opener, closer } = language.body ?? { opener: usual, closer: /^\s*[})]+;?\s*$/ };
  const start = lines.findIndex(({ code }) => opener.test(code)) + 1;
  const end = language.isIndented ? lines.length : lines.length - 1;
  if (start === 0 || start > end) return null;
  if (!language.isIndented) {
    // The brackets that the first lines open must stay open until the last line.
    const inside = lines[start]!.depth;
    if (!closer.test(lines[end]!.code) || lines[end]!.depth !== inside) return null;
    if (lines.slice(start, end).some((line) => line.depth < inside)) return null;
  }
  const block = blockOf(lines.slice(start, end), scope, language, depth);
  const head = textOf(prefix) + textOf(lines.slice(0, start));
  return block && { ...block, head, tail: block.tail + textOf(lines.slice(end)) };
}

/** A list with comments or nested brackets is not opened. */
function listBlock(
  { prefix, lines }: Statement,
  [start, end]: readonly [number, number],
): Block | null {
  const text = textOf(lines);
  const inside = text.slice(start, end);
  if (!/^[\w$\s,]*$/.test(inside)) return null;
  const items = inside.trimEnd().replace(/,$/, "");
  const entries = (items === "" ? [] : items.split(",")).map((item): Entry => {
    const name = item.trimStart();
    const gap = item.slice(0, item.length - name.length);
    return { kind: "member", key: name, claims: boundName(name), gap, text: name };
  });
  const head = textOf(prefix) + text.slice(0, start);
  return { head, entries, separator: ",", tail: text.slice(start + items.length) };
}
