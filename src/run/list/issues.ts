/** Reads a tracker's export: objects, or arrays of objects, one after another. */
import { createScanner, parse, type ParseError, printParseErrorCode } from "jsonc-parser";
import * as z from "zod/mini";
import { attempt } from "../../errors.ts";
import { invalid, type Item, lineAt, MAX_DEPTH, oneLine, tooDeep } from "./item.ts";
import { unwrapHint } from "./wrapped.ts";

const key = z.nullish(z.union([z.int(), z.string().check(z.trim(), z.minLength(1))]));
const prose = z.nullish(z.string());
const issueSchema = z.object({
  title: prose,
  body: prose,
  description: prose,
  number: key,
  iid: key,
  id: key,
});
const HINT = "Export the issues again, as `gh issue list --json number,title,body` prints them.";

/** Plain lines may begin with a bracket too, as in `[docs] Fix a link`. */
export const beginsLikeJson = (text: string): boolean =>
  /^\s*(?:\{|\[[\s[]*(?:[{"]|[\d.]+\s*,|(?:\][\s[\]]*)?$))/.test(text) ||
  Array.isArray(attempt(() => JSON.parse(text)));

export function* issuesIn(text: string, name: string): Generator<Item> {
  const scanner = createScanner(text, true);
  let depth = 0;
  let start = 0;
  let previous = "";
  /** Where each issue of the current value begins. */
  let lines: number[] = [];
  for (scanner.scan(); scanner.getTokenOffset() < text.length; scanner.scan()) {
    const token = text[scanner.getTokenOffset()]!;
    const line = scanner.getTokenStartLine() + 1;
    if (depth === 0) start = scanner.getTokenOffset();
    const isElement = depth === 1 && text[start] === "[" && "[,".includes(previous);
    if (isElement || depth === 0 && token !== "[") lines.push(line);
    previous = token;
    if ("[{".includes(token)) depth++;
    if ("]}".includes(token)) depth--;
    if (depth > MAX_DEPTH) throw tooDeep(name, line);
    if (depth > 0) continue;
    const values = [valueAt(text, start, scanner.getPosition(), name)].flat();
    for (const [index, value] of values.entries()) yield itemOf(value, lines[index]!, name);
    lines = [];
  }
  if (depth > 0) valueAt(text, start, text.length, name);
}

function valueAt(text: string, start: number, end: number, name: string): unknown {
  const source = text.slice(start, end).trimEnd();
  const value: unknown = attempt(() => JSON.parse(source));
  if (value !== undefined) return value;
  const errors: ParseError[] = [];
  attempt(() => parse(source, errors, { disallowComments: true }));
  const [first] = errors;
  const cause = first ? printParseErrorCode(first.error) : "InvalidSymbol";
  const problem = `is not valid JSON: ${cause.replace(/\B[A-Z]/g, " $&").toLowerCase()}`;
  throw invalid(name, lineAt(text, start + (first?.offset ?? 0)), problem, HINT);
}

const isClosed = (state: unknown): boolean =>
  typeof state === "string" && /^(?:closed|done)$/i.test(state);

function itemOf(value: unknown, line: number, name: string): Item {
  const { data, error } = issueSchema.safeParse(value);
  if (data === undefined) {
    const field = error.issues[0]?.path[0];
    const problem = field === undefined
      ? "has a JSON value that is not an object"
      : `has an issue with an invalid "${String(field)}"`;
    throw invalid(name, line, problem, HINT);
  }
  const title = oneLine(data.title ?? "");
  if (title === "") {
    throw invalid(name, line, 'has an issue without a "title"', unwrapHint(value, name) ?? HINT);
  }
  const details = (data.body || data.description || "").replace(/\r\n?/g, "\n");
  const issue = (data.number ?? data.iid ?? data.id)?.toString();
  const fields: Record<string, unknown> = { ...value as object };
  for (const key of ["title", "body", ...data.body ? [] : ["description"]]) delete fields[key];
  const isTicked = [fields.status, fields.state].some(isClosed);
  return { line, title, section: [], details, issue, fields, isTicked };
}
