/** Outlines a TOML file. Keys and tables are names. Arrays, including arrays of tables, are never opened. */
import { parse } from "smol-toml";
import { keyIdentity } from "./keys.ts";
import { type Block, type Entry, renderEntries, unnamed } from "./outline.ts";
import { codeOf, sourceLines, type Syntax, textOf } from "./source-lines.ts";
import { splitStatements, type Statement } from "./statements.ts";

const SYNTAX: Syntax = {
  comments: /#[^\r\n]*/,
  literals: /"""(?:[^\\]|\\[^])*?"{3,5}|'''[^]*?'{3,5}|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'/,
};
const NEVER = /(?!)/;

export function outlineToml(text: string): Block | null {
  const lines = parsed(text) ? sourceLines(text, SYNTAX) : null;
  const split = lines && splitStatements(lines, { start: NEVER, end: NEVER });
  if (split === null) return null;
  const tables: Statement[][] = [[]];
  for (const statement of split.statements) {
    // A line that is indented further was taken for a continuation, although it may start a table.
    if (statement.lines.slice(1).some(isAtTopLevel)) return null;
    if (codeOf(statement.lines).trimStart().startsWith("[")) tables.push([]);
    tables.at(-1)!.push(statement);
  }
  const entries = [
    ...tables[0]!.map((key) => keyEntry(key, "")),
    ...tables.slice(1).map(tableEntry),
  ];
  return { head: "", entries, separator: "", tail: split.rest, isAtTop: true };
}

const isAtTopLevel = ({ depth, isInside, code }: Statement["lines"][number]): boolean =>
  depth === 0 && !isInside && code.trim() !== "";

function parsed(text: string): object | null {
  try {
    return parse(text, { integersAsBigInt: true });
  } catch {
    return null;
  }
}

/** @param header the line that starts the key's table */
function keyEntry({ gap, prefix, lines }: Statement, header: string): Entry {
  const text = textOf(prefix) + textOf(lines);
  if (lines.length === 0) return { ...unnamed("comment", text), gap, text };
  const key = textOf(lines).slice(0, codeOf(lines).indexOf("=")).trim();
  return { ...keyIdentity(key, [], parsed(header + text)), gap, text };
}

function tableEntry([header, ...keys]: readonly Statement[]): Entry {
  const { gap, prefix, lines } = header!;
  const head = textOf(prefix) + textOf(lines);
  const entries = keys.map((key) => keyEntry(key, textOf(lines)));
  const text = head + renderEntries(entries, "");
  const key = textOf(lines).slice(0, codeOf(lines).trimEnd().length).trim();
  if (key.startsWith("[[")) return { ...unnamed("statement", text), gap, text };
  const open = (): Block => ({ head, entries, separator: "", tail: "" });
  const { kind, claims } = keyIdentity(key, [], parsed(text));
  return { kind: kind === "member" ? "definition" : kind, key, claims, gap, text, open };
}
