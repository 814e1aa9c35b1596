/** Groups source lines into statements, each with the comments and decorators above it. Brackets and indentation must agree. */
import { hasCode, indentOf, isBlank, type SourceLine, textOf } from "./source-lines.ts";

export interface Statement {
  /** The blank lines before it. */
  readonly gap: string;
  /** The comments and decorators directly above it. */
  readonly prefix: readonly SourceLine[];
  /** Empty for a comment that stands alone. */
  readonly lines: readonly SourceLine[];
}

/** How a language lets a statement go on although no bracket is open. */
export interface Continuation {
  /** Matches the code of a line that belongs to the statement before it. */
  readonly start: RegExp;
  /** Matches the code of a line that the next one continues. */
  readonly end: RegExp;
  /** Whether a line has only decorators. By default, that is any line that begins with one. */
  readonly isDecorator?: (code: string) => boolean;
  /** Matches a line such as `#if`, whose indentation says nothing. */
  readonly directive?: RegExp;
}

const DECORATOR = /^\s*(@|#\[)/;

/** `rest` is the blank lines at the end. Returns null if a line is indented less than the first. */
export function splitStatements(
  lines: readonly SourceLine[],
  continuation: Continuation,
): { statements: Statement[]; rest: string } | null {
  const { isDecorator = (code: string) => DECORATOR.test(code), directive } = continuation;
  const first = lines.find((line) => hasCode(line) && !directive?.test(line.code));
  const [depth, indent] = first ? [first.depth, indentOf(first)] : [0, 0];
  const statements: Statement[] = [];
  /** Where the statement that is being read starts, has its own first line, and ends so far. */
  let current: { start: number; own: number | null; end: number } | null = null;
  let done = 0;
  let previousCode = "";

  function finish(): void {
    if (current === null) return;
    const { start, own, end } = current;
    statements.push({
      gap: textOf(lines.slice(done, start)),
      prefix: lines.slice(start, own ?? end),
      lines: lines.slice(own ?? end, end),
    });
    done = end;
  }

  /** Comments between `done` and `end` that a blank line separates from what follows. Returns where the rest starts. */
  function finishComments(end: number): number {
    finish();
    current = null;
    let start = done;
    for (let i = done; i < end; i++) {
      if (!isBlank(lines[i]!)) continue;
      if (i > start) {
        current = { start, own: null, end: i };
        finish();
      }
      start = i + 1;
    }
    return start;
  }

  for (const [i, line] of lines.entries()) {
    const ownIndent = directive?.test(line.code) ? indent : indentOf(line);
    const isNested = line.depth > depth || ownIndent > indent;
    if (!hasCode(line)) {
      const isAttached = current?.end === i && line.isInside;
      if (current && (isAttached || (isNested && !line.isInside && !isBlank(line)))) {
        current.end = i + 1;
      }
      continue;
    }
    const goesOn = isNested || line.isInside || continuation.start.test(line.code) ||
      continuation.end.test(previousCode);
    if (!goesOn && (line.depth < depth || ownIndent < indent)) return null;
    previousCode = line.code.trimEnd();
    const own = isDecorator(line.code) ? null : i;
    if (current && (goesOn || current.own === null)) {
      if (!goesOn) current.own = own;
      current.end = i + 1;
    } else {
      current = { start: finishComments(i), own, end: i + 1 };
    }
  }
  const start = finishComments(lines.length);
  current = start < lines.length ? { start, own: null, end: lines.length } : null;
  finish();
  return { statements, rest: textOf(lines.slice(done)) };
}
