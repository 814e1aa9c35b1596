/**
 * Finds the names in a log's errors, and the changes to their declarations. It goes by the look of lines, in any
 * language, so its answers are clues for a reader, and never evidence.
 */
import { isMark } from "../../../checks/runs/excerpt.ts";
import type { ChangedName } from "../../../checks/runs/failure-notice.ts";
import type { ChangedText } from "../../workspace/changed-texts.ts";

const MAX_NAMES = 32;
const MAX_LINE = 400;

const IDENTIFIER = /(?<![\w$])[A-Za-z_$][\w$]{2,79}(?![\w$])/g;
/** A compiler's or shell's message begins with a position. Java names the symbol on a line of its own. */
const DIAGNOSTIC = /^\s*(?:[^\s:(]+\.\w+(?:: ?(?:line )?\d|:?\()|symbol:)/;
const PATH = /\S*\/[^\s:]*|[\w.-]+\.\w+(?=:\d|\(\d)/g;

/** A plain word counts as a name only if the message marks it as one. */
const LOOKS_LIKE_CODE = /[a-z\d][A-Z]|_/;
const BEFORE_NAME = /(?:['"`‘]|\w\.|::|\b(?:undefined:|call to|variable|class) )$/;
const AFTER_NAME = /^(?:\(|: (?:command )?not found| is not (?:defined|a ))/;

/** The names in the lines that state an error. The lines around those have source code and stack frames. */
export function namesInErrors(log: string): string[] {
  const names = log.split("\n").map((line) => line.slice(0, MAX_LINE))
    .filter((line) => DIAGNOSTIC.test(line) || isMark(line))
    .map((line) => line.replace(PATH, ""))
    .flatMap((line) =>
      [...line.matchAll(IDENTIFIER)].filter(({ 0: word, index }) =>
        LOOKS_LIKE_CODE.test(word) || BEFORE_NAME.test(line.slice(0, index)) ||
        AFTER_NAME.test(line.slice(index + word.length))
      ).map(([word]) => word)
    );
  return [...new Set(names)].slice(0, MAX_NAMES);
}

/** Each pattern captures the name that a line declares. Local variables are left out, because their names recur. */
const DECLARATIONS: readonly RegExp[] = [
  // With a keyword, and perhaps Go's receiver
  /^\s*(?:[\w()]+ ){0,4}?(?:func|function\*?|def|fn|fun|class|struct|enum|interface|trait|type|#define) (?:\([^)]*\) )?([\w$]+)/,
  // A variable at the top level
  /^(?:(?:export|pub) )?(?:const|let|var|static) ([\w$]+)/,
  /^([\w$]+) ?=/,
  // A function of C, which begins with its type, or a method of Java
  /^(?:\w[\w:<>,]*[ *&]+){1,6}(\w+)\(/,
  /^\s+(?:public|protected|private|static) [^=(]*?([\w$]+)\(/,
  // A function of a shell, or a method of JavaScript
  /^\s*(?:async )?([\w$]+)\([^()]*\)(?:: [^={]+)? ?\{/,
];
const PROSE = /\.(?:md|rst|txt|adoc)$/i;

/** The lines that declare `name`, without their bodies and spacing. */
function declarationsOf(name: string, text: string): string[] {
  if (!text.includes(name)) return [];
  return text.split("\n").filter((line) =>
    line.length <= MAX_LINE && line.includes(name) &&
    DECLARATIONS.some((pattern) => pattern.exec(line)?.[1] === name)
  ).map((line) => line.replace(/(?<=\))[^(){]*\{.*/, (rest) => rest.split("{")[0]!))
    .map((line) => line.replace(/\s+/g, ""));
}

/** Those of `names` whose declaration in the file is gone or differs. */
export function changedNames(
  { path, before, after }: ChangedText,
  names: readonly string[],
): ChangedName[] {
  if (PROSE.test(path)) return [];
  return names.flatMap((name): ChangedName[] => {
    const old = declarationsOf(name, before);
    if (old.length === 0) return [];
    const current = new Set(declarationsOf(name, after));
    if (old.every((line) => current.has(line))) return [];
    return [{ name, how: current.size === 0 ? "removed" : "changed" }];
  });
}

export const identifiersIn = (text: string): string[] => text.match(IDENTIFIER) ?? [];

/** Those of `names` that the file has more often than before. */
export function newUses(
  { path, before, after }: ChangedText,
  names: readonly string[],
): ChangedName[] {
  if (PROSE.test(path)) return [];
  const count = (text: string, name: string): number =>
    text.includes(name) ? identifiersIn(text).filter((word) => word === name).length : 0;
  return names.filter((name) => count(after, name) > count(before, name))
    .map((name) => ({ name, how: "used" }));
}

/** Those of `names` that are in a line which the change adds. */
export function namesAddedBy(texts: readonly ChangedText[], names: readonly string[]): string[] {
  const words = new Set(texts.flatMap(({ before, after }) => {
    const old = new Set(before.split("\n"));
    return after.split("\n").flatMap((line) => old.has(line) ? [] : line.match(IDENTIFIER) ?? []);
  }));
  return names.filter((name) => words.has(name));
}
