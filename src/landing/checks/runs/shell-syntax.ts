/** Reads the structure of a POSIX shell script, with the offset of each part. It does not look into words. */

/** Offsets in the script. */
export interface Extent {
  readonly start: number;
  readonly end: number;
}

/** One command of a pipeline. */
export interface Stage extends Extent {
  readonly kind: "simple" | "subshell" | "loop" | "block" | "function";
  /** Those of a simple command, as typed, without redirections. */
  readonly words: readonly string[];
  /** The lists after `if`, `elif`, `while` and `until`. */
  readonly conditions: readonly Statement[][];
  readonly bodies: readonly Statement[][];
}

export interface Pipeline extends Extent {
  /** What joins it to the pipeline before it. */
  readonly operator: "" | "&&" | "||";
  readonly isNegated: boolean;
  readonly stages: readonly Stage[];
}

/** Pipelines that are joined by `&&` and `||`. */
export interface Statement extends Extent {
  readonly pipelines: readonly Pipeline[];
  readonly isBackground: boolean;
  readonly endsLine: boolean;
}

export interface Token extends Extent {
  readonly text: string;
}

/** A script with more levels of brackets or blocks is not read. */
const MAX_DEPTH = 100;

const SPACE = /(?:[ \t]|\\\n)*(?:#[^\n]*)?/y;
const OPERATOR = /\d?(?:<<-|<<<?|>>|[<>][&|]?)|&>>?|&&|\|\||;;|[\n;&|()]/y;
const REDIRECTION = /^\d?[<>]/;
const SEPARATOR = /^[\n;&|()]/;
const ENDS_LIST = /^(?:|\)|\}|;;|then|elif|else|fi|do|done|esac)$/;
const CLOSERS: Readonly<Record<string, string>> = { '"': '"', "`": "`", "(": ")", "{": "}" };

class Unreadable extends Error {}

/** The offset after the character, quotation or substitution that begins at `at`. */
function skipPart(script: string, at: number, within = "", depth = 0): number {
  if (at >= script.length || depth > MAX_DEPTH) throw new Unreadable();
  const first = script[at]!;
  if (first === "\\") return at + 2;
  if (within === "`") return at + 1;
  if (first === "'" && within !== '"') {
    const end = script.indexOf("'", at + 1);
    if (end < 0) throw new Unreadable();
    return end + 1;
  }
  if (first === "$" && /[({]/.test(script[at + 1] ?? "")) at++;
  else if (first !== '"' && first !== "`" && !(first === "(" && within === "(")) return at + 1;
  const opener = script[at++]!;
  while (script[at] !== CLOSERS[opener]) at = skipPart(script, at, opener, depth + 1);
  return at + 1;
}

/** The offset after the here-document that begins at `at`. */
function skipDocument(script: string, at: number, delimiter: string): number {
  while (at < script.length) {
    const end = script.indexOf("\n", at) + 1 || script.length;
    if (script.slice(at, end).replace(/^\t+|\n$/g, "") === delimiter) return end;
    at = end;
  }
  return at;
}

function tokenize(script: string): Token[] {
  const tokens: Token[] = [];
  const delimiters: string[] = [];
  function after(pattern: RegExp, at: number): number {
    pattern.lastIndex = at;
    return pattern.test(script) ? pattern.lastIndex : at;
  }
  for (let start = after(SPACE, 0); start < script.length;) {
    let end = after(OPERATOR, start);
    if (end === start) {
      while (/[^ \t\n;&|()<>]/.test(script[end] ?? "")) end = skipPart(script, end);
    }
    const text = script.slice(start, end);
    if (/^\d?<<-?$/.test(tokens.at(-1)?.text ?? "")) delimiters.push(text.replace(/["'\\]/g, ""));
    tokens.push({ text, start, end });
    if (text === "\n") delimiters.splice(0).forEach((one) => end = skipDocument(script, end, one));
    start = after(SPACE, end);
  }
  return tokens;
}

function parse(tokens: readonly Token[]): Statement[] {
  let [at, depth] = [0, 0];
  const peek = (ahead = 0): string => tokens[at + ahead]?.text ?? "";
  const extentFrom = (first: number): Extent => (
    { start: tokens[first]!.start, end: tokens[at - 1]!.end }
  );

  function accept(text: string): boolean {
    if (peek() !== text) return false;
    at++;
    return true;
  }

  function skipLineBreaks(): void {
    while (peek() === "\n") at++;
  }

  function skipPast(text: string): void {
    while (!accept(text)) if (++at > tokens.length) throw new Unreadable();
  }

  function list(closer?: string): Statement[] {
    if (++depth > MAX_DEPTH) throw new Unreadable();
    const statements: Statement[] = [];
    for (skipLineBreaks(); !ENDS_LIST.test(peek()); skipLineBreaks()) {
      const first = at;
      const pipelines = [pipeline("")];
      while (accept("&&") || accept("||")) pipelines.push(pipeline(peek(-1) as "&&" | "||"));
      const extent = extentFrom(first);
      const isBackground = accept("&");
      accept(";");
      statements.push({ ...extent, pipelines, isBackground, endsLine: peek() === "\n" });
    }
    if (closer !== undefined && !accept(closer)) throw new Unreadable();
    depth--;
    return statements;
  }

  function pipeline(operator: Pipeline["operator"]): Pipeline {
    skipLineBreaks();
    const first = at;
    const isNegated = accept("!");
    const stages = [stage()];
    while (accept("|")) stages.push(stage());
    return { ...extentFrom(first), operator, isNegated, stages };
  }

  /** Reads a compound command into the two arrays, if one begins here. */
  function compound(conditions: Statement[][], bodies: Statement[][]): Stage["kind"] {
    if (accept("(")) {
      bodies.push(list(")"));
      return "subshell";
    }
    if (/^(?:for|while|until)$/.test(peek())) {
      if (accept("while") || accept("until")) conditions.push(list("do"));
      else skipPast("do");
      bodies.push(list("done"));
      return "loop";
    }
    if (accept("{")) bodies.push(list("}"));
    else if (accept("if")) {
      do {
        conditions.push(list("then"));
        bodies.push(list());
      } while (accept("elif"));
      accept("else");
      bodies.push(list("fi"));
    } else if (accept("case")) {
      skipPast("in");
      for (skipLineBreaks(); !accept("esac"); skipLineBreaks()) {
        skipPast(")");
        bodies.push(list());
        accept(";;");
      }
    } else return "simple";
    return "block";
  }

  function stage(): Stage {
    skipLineBreaks();
    const first = at;
    const isFunction = peek() !== "(" && peek(1) === "(" && peek(2) === ")";
    if (isFunction) at += 3;
    skipLineBreaks();
    const conditions: Statement[][] = [];
    const bodies: Statement[][] = [];
    const kind = compound(conditions, bodies);
    const words: string[] = [];
    // Bash's conditional holds operators and brackets of its own.
    if (kind === "simple" && peek() === "[[") {
      words.push("[[");
      skipPast("]]");
    }
    for (;;) {
      if (REDIRECTION.test(peek()) && peek(1) !== "") at += 2;
      else if (kind !== "simple" || peek() === "" || SEPARATOR.test(peek())) break;
      else words.push(tokens[at++]!.text);
    }
    if (at === first || peek() === "(" || peek().startsWith("&>")) throw new Unreadable();
    return {
      ...extentFrom(first),
      kind: isFunction ? "function" : kind,
      words,
      conditions,
      bodies,
    };
  }

  const statements = list();
  if (at !== tokens.length) throw new Unreadable();
  return statements;
}

function ifReadable<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof Unreadable) return null;
    throw error;
  }
}

/** The words and operators, without comments and here-documents. Null if a quote or a bracket stays open. */
export const readTokens = (script: string): Token[] | null => ifReadable(() => tokenize(script));

/** @returns null for a syntax error, and for syntax that only some shells have */
export const readScript = (script: string): Statement[] | null =>
  ifReadable(() => parse(tokenize(script)));
