/** Turns a row of declaration-patterns.ts into a language. Whatever no pattern of the row matches is a statement. */
import { assignedFunction } from "./assignments.ts";
import {
  type Above,
  type Declaration,
  definition,
  importOf,
  type Language,
  type Scope,
} from "./code.ts";
import { type Entry, type Identity, STATEMENT_CLAIM, unnamed } from "./outline.ts";
import { codeOf, textOf } from "./source-lines.ts";

/** A `field` has no value, an `extension` adds members to a type, and `inert` code runs nothing. */
type Kind = Code | Data | "namespace" | "interface" | "class" | "struct" | "extension";
type Code = "import" | "test" | "function" | "assignment" | "property" | "inert";
type Data = "value" | "field" | "enum" | "alias";
const BODIES: Readonly<Record<string, Scope>> = {
  namespace: "file",
  interface: "interface",
  struct: "struct",
  extension: "class",
};

/** They are tried in their order on the {@link outermost} code. The first group is the name. */
export type Patterns = Readonly<Partial<Record<Kind, RegExp>>>;

/** `declarationOf` gets what the patterns leave. */
export type Row = Omit<Language, "declarationOf"> & Partial<Language> & {
  readonly anywhere: Patterns;
  readonly inClass?: Patterns;
  /** Matches the text of an import that is a call. The groups are its names and its source. */
  readonly importCall?: RegExp;
  /** Where decorators run in place, these register nothing. Any other keeps its place. */
  readonly plainDecorator?: RegExp;
  /** Matches the comments and annotations of a method whose position counts. */
  readonly registering?: RegExp;
  /** What a declaration takes besides the name that is written first. `code` has no annotations. */
  readonly otherClaims?: (code: string, claims: readonly string[]) => string[];
};

/** A declaration whose outermost code is longer counts as a statement. */
const MAX_LENGTH = 1000;
/** In {@link hollow} code: `@A`, `@get:A(…)`, `[A]`, `#[A]`. The last may still be open. */
const ANNOTATIONS = /^(?:\s*(?:@(?!interface)[\w.:]+(?:\(\0*\)?)?|#?\[\0*\]?))*\s*/;
/** One of them, also inside `[A, B(1)]` */
const ANNOTATION = /[\w.:\\]+(?:\(\0*\))?/g;
/** What these are given is no id, route or rank. */
const HARMLESS = /^(?:Suppress\w*|Throws|OptIn|Deprecated|Obsolete|available|MethodImpl)\b/;
/** Several of these run in some order: `@BeforeEach`, `[SetUp]`, `@Order(3)`, `@Test(priority = 3)` */
const ORDERED = /^(?:Before|After|SetUp|TearDown|PostConstruct)|\b(?:order|priority)\s*[(=]/i;
/** `@GetMapping`, `[HttpGet]`, `@GET`, `@Get`. `@Delete` is left out, because it is usually a database query. */
const ROUTE =
  /^(?:\w+\.)*(?:(Get|Post|Put|Patch|Delete|Request)Mapping|Http(Get|Post|Put|Patch|Delete)|(GET|POST|PUT|PATCH|DELETE|Get|Post|Put|Patch))(?:\(|$)/;
/** No arguments, or only `"/"`, `path = ""` or `Name = "a"` */
const NO_PATH = /^[\w.]+(?:\(\s*(?:(?:\w+\s*=\s*)?"\/?"|Name\s*=\s*"[^"]*")?\s*\))?$/;
/** `@ParameterizedTest`, `[Fact]`, `#[tokio::test]` */
const TEST_ANNOTATION = /^[\w.:]*(?:[tT]est|TestMethod|TestCase|Fact|Theory)\b/;
/** `test_a`, `testA`, `Suite.TestA`, `BenchmarkA` */
const TEST_NAME = /^(?:\w+\.)?(?:[tT]est|Benchmark|Fuzz)(?![a-z])/;
/** A literal, a number, an assignment, or a call among supertypes: `"a"`, `4`, `code=LATE`, `: Code(LATE)` */
const VALUE = /["=]|\b\d|(?:[:<,(]|extends)\s*[\w$.]+(?:<[^<>]*>)?\(\s*[^\s)]/;
/** `{}`, `: pass`, `; end` */
const EMPTY_BODY = /^[{}:;\s]*(?:pass|\.\.\.|end)?$/;

/** The code with a NUL for each character inside brackets, so that offsets stay. */
function hollow(code: string): string {
  let depth = 0;
  return code.replace(/[()[\]{}]|[^()[\]{}]+/g, (part) => {
    if (")]}".includes(part)) depth--;
    return ("([{".includes(part) ? depth++ : depth) <= 0 ? part : "\0".repeat(part.length);
  });
}

/** The code on one line, with empty brackets and bodies, and one quote for a literal: `it.each"();`, `def a() end` */
function outermost(code: string, { body, isIndented }: Row): string {
  const lines = hollow(code).trim().split("\n");
  const isClosed = body && lines.length > 1 && body.closer.test(lines.at(-1)!);
  const kept = isIndented ? lines[0]! : isClosed ? `${lines[0]} end` : lines.join(" ");
  const line = kept.replace(/\0+/g, "").replace(/"+/g, '"').replace(/\s+/g, " ").trim();
  return line.length > MAX_LENGTH ? "" : line;
}

export const isAnnotation = (code: string): boolean => hollow(code).replace(ANNOTATIONS, "") === "";

/** A value may take the next free number, so only one side may add any. An edit of it looks like a removal. */
function value(text: string, name: string): Identity {
  return { kind: "definition", key: text, claims: [STATEMENT_CLAIM, `name ${name}`] };
}

const holdsValue = ({ kind, claims, isInert }: Entry): boolean =>
  !isInert && (kind === "statement" || claims.includes(STATEMENT_CLAIM));

/** A class with only methods, and fields without a value, is a definition. Any other counts as a value. */
function classOf(entry: Entry, code: string, isExtension: boolean, row: Row): Identity {
  const opener = row.isIndented ? /:/ : row.body ? /[;\n]/ : /\{|$/;
  const header = code.slice(0, hollow(code).search(opener));
  const members = entry.open?.()?.entries;
  const hasValue = VALUE.test(header) ||
    (members?.some(holdsValue) ?? !EMPTY_BODY.test(code.slice(header.length).trimEnd()));
  if (members === undefined) return hasValue ? value(entry.text, entry.key) : entry;
  const claims = isExtension
    ? members.flatMap(({ claims }) => claims.map((claim) => `${claim} of ${entry.key}`))
    : entry.claims;
  return { ...entry, claims: hasValue ? [...claims, STATEMENT_CLAIM] : claims };
}

/** The contents of the literal that the first group of `pattern` finds. */
function literal(text: string, code: string, pattern: RegExp): string | undefined {
  const range = pattern.exec(code)?.indices?.[1];
  return range && text.slice(range[0] + 1, range[1] - 1);
}

/** Reads a declaration without its annotations. `fields` is the scope of a class's body. */
function declared(
  text: string,
  code: string,
  scope: Scope,
  row: Row,
  fields: Scope,
): Declaration | null {
  const [, names = "", source] = row.importCall?.exec(text) ?? [];
  if (source !== undefined) {
    const list = names[0] === "{" ? [text.indexOf("{") + 1, text.indexOf("}")] as const : undefined;
    return { ...importOf(`${source} ${list ? "" : names}`, names.replace(/[{}]/g, "")), list };
  }
  const head = outermost(code, row);
  const inClass = scope === "class" || scope === "struct" ? row.inClass : undefined;
  const [kind, pattern] = [row.anywhere, inClass ?? {}].flatMap(Object.entries<RegExp>)
    .find(([kind, pattern]) => (kind !== "import" || scope === "file") && pattern.test(head)) ?? [];
  const name = pattern?.exec(head)?.[1]?.replace('"', () => literal(text, code, /("+)/d)!) ?? "";
  if (kind === undefined) return row.declarationOf?.(text, code, scope) ?? null;
  if (kind === "import") return importOf(text.replace(/["';\s]+/g, " "), name);
  if (kind === "assignment") return scope === "file" ? assignedFunction(name) : null;
  if (kind === "inert") return { ...unnamed("statement", text), isInert: true };
  if (kind === "value" || kind === "enum" && /["=]|\b\d/.test(code)) return value(text, name);
  // The order of the fields of a struct or a data class is that of its constructor.
  if (kind === "field" && (scope === "struct" || row.isIndented)) {
    return { ...value(text, name), isInert: true };
  }
  if (kind === "test") {
    const call = hollow(code).lastIndexOf("(");
    const title = name || literal(text.slice(call), code.slice(call), /^\(\s*("+)\s*,/d);
    const body = /^[\w.]*(?:describe|context|suite)/.test(head) ? "tests" : undefined;
    return title
      ? { kind: "definition", key: `test ${title}`, claims: [`test ${title}`], body }
      : null;
  }
  const body = kind === "class" ? fields : BODIES[kind];
  if (body === undefined || kind === "interface") return { ...definition(name), body };
  return {
    ...definition(name),
    body,
    review: (entry) => classOf(entry, code, kind === "extension", row),
  };
}

/** An annotation's arguments may be an id or a route, so the sides must not add the same ones, or the same number. */
function annotationClaims(annotation: string, isTest: boolean): string[] {
  const hasArguments = !isTest && annotation.includes("(") && !HARMLESS.test(annotation);
  if (!hasArguments && !ORDERED.test(annotation)) return [];
  const numbers = (annotation.match(/\b\d+/g) ?? []).map((one) =>
    `${annotation.split("(")[0]} ${one}`
  );
  return [annotation.replace(/\s+/g, ""), ...numbers].map((one) => `annotation ${one}`);
}

/** Two routes without a path, and with the same HTTP method, answer the same request. */
function routeClaims(annotations: readonly string[]): string[] {
  const isPath = (one: string) => /\b(?:Path|Route|ActionName)\(/.test(one) && !NO_PATH.test(one);
  if (annotations.some(isPath)) return [];
  return annotations.filter((one) => NO_PATH.test(one)).flatMap((one) => {
    const method = ROUTE.exec(one)?.slice(1).find(Boolean);
    return method ? [`annotation route ${method}`] : [];
  });
}

export function languageOf(row: Row): Language {
  function declarationOf(
    own: string,
    ownCode: string,
    scope: Scope,
    above: Above = [],
  ): Declaration | null {
    const [text, code] = [textOf(above) + own, codeOf(above) + ownCode];
    const start = ANNOTATIONS.exec(hollow(code))![0].length;
    const annotations = [
      ...hollow(code.slice(0, start).replace(/[[\]]/g, " ")).matchAll(ANNOTATION),
    ]
      .map(({ 0: { length }, index }) => text.slice(index, index + length));
    // An annotation can derive a constructor or a layout from the order of the fields.
    const fields = annotations.length > 0 && !row.plainDecorator ? "struct" : "class";
    const found = declared(text.slice(start), code.slice(start), scope, row, fields);
    if (found === null || start < code.length - ownCode.length) return null;
    const isRegistered = row.registering?.test(text.slice(0, start)) ||
      annotations.some((one) => row.plainDecorator?.test(one) === false);
    const isTest = TEST_NAME.test(found.key) ||
      annotations.some((one) => TEST_ANNOTATION.test(one));
    const taken = row.plainDecorator
      ? []
      : annotations.flatMap((one) => annotationClaims(one, isTest)).concat(
        routeClaims(annotations),
      );
    const review = (entry: Entry): Identity => {
      const { key, claims } = found.review?.(entry) ?? entry;
      // A number in the name of a test is no id.
      const kept = claims.filter((claim) => !isTest || !claim.startsWith("number "));
      const others = row.otherClaims?.(code.slice(start), claims) ?? [];
      const kind = isRegistered ? "statement" : found.kind;
      return {
        kind,
        key,
        claims: [...kept, ...others, ...taken],
        isInert: found.isInert && !isRegistered,
        assigns: found.assigns,
      };
    };
    return { ...found, review };
  }
  return { ...row, isStrict: true, declarationOf };
}
