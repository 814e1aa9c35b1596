/**
 * Tells whether two runs failed in the same way, from the tests and files that their output names. The names never
 * say which ticket is at fault. Output in an unknown format names nothing, which only costs a retry.
 */
import { hash } from "../../platform/hash.ts";

/** Each pattern captures a name. Summaries such as "1 failed" must not match, because any two failures share them. */
const NAMED: readonly RegExp[] = [
  // TAP
  /^not ok \d+ (?!.*# TODO)(?:- )?(.+)/,
  // Node, Jest, Vitest, Bun and Mocha
  /^(?:[✖✕×●]|\(fail\)|\d+\)) (?!Console$|failing tests:|\d+ problems? )(.+)/,
  // Go
  /^--- FAIL: (\S+)/,
  // The files and packages of Jest, Vitest, pytest and Go
  /^FAIL(?:ED)?\s+(\S*\w[./]\w\S*)/,
  // unittest
  /^(?:FAIL|ERROR): (\w+ \([\w.]+\))/,
  // Cargo and Deno
  /^(.+) \.\.\. FAILED\b/,
  // CTest
  /^\d+ - (.+) \(Failed\)$/,
  // Compilers and type checkers
  /^([^\s:(]+\.\w+)[:(][\d:,)]+ (?:- )?(?:fatal )?error\b/,
];
const DURATION = / [([]?[\d.]+ ?m?s[)\]]?$/;

/** The failed tests and files in these lines, sorted, and without the times and positions that vary between runs. */
export function failureNames(lines: readonly string[]): string[] {
  const names = lines.flatMap((line) => {
    const text = line.trim().replace(DURATION, "");
    return NAMED.flatMap((pattern) => pattern.exec(text)?.[1] ?? []);
  });
  return [...new Set(names)].sort();
}

/** The first line that names a failed test or file. */
export const firstFailure = (log: string): string | undefined =>
  log.split("\n").find((line) => failureNames([line]).length > 0)?.trim();

const MAX_TESTS = 10;
const MAX_NAME = 200;

/** As many of {@link failureNames} as a verdict keeps. */
export const failedTests = (lines: readonly string[]): string[] =>
  failureNames(lines).slice(0, MAX_TESTS).map((name) => name.slice(0, MAX_NAME).toWellFormed());

/** A hash of {@link failureNames}, or undefined if there are none. */
export function failureDigest(lines: readonly string[]): string | undefined {
  const names = failureNames(lines);
  return names.length === 0 ? undefined : hash("sha256", names.join("\n")).slice(0, 16);
}
