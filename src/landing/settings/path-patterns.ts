/** The path lists of `agentq.json`, which use the patterns of `.gitignore` and braces. */
import { Buffer } from "node:buffer";
import { parsePatternFile } from "../../git/paths/ignore.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";
import { expandBraces } from "./braces.ts";

/**
 * Takes a path from the root of the tree as a byte string, the form that trees and the index use.
 * The path of a submodule ends with a slash.
 */
export type PathMatcher = (path: string, isDirectory?: boolean) => boolean;

/** Replaces each pattern with its alternatives. It also stays as it is, because a file's name may have braces. */
export const withoutBraces = (patterns: readonly string[]): string[] =>
  patterns.flatMap((pattern) => [...new Set([pattern, ...expandBraces(pattern) ?? []])]);

/** What every path that a pattern matches begins with. */
export function literalPrefix(pattern: string): string {
  const isAnchored = /\/./.test(pattern);
  return isAnchored ? byteString(pattern.replace(/^!?\/?/, "").replace(/[*?[\\ ].*/, "")) : "";
}

/**
 * Compiles a path list. The last pattern that matches a path or one of its folders decides. Unlike in
 * `.gitignore`, `!` therefore also works below a matched folder.
 */
export function pathMatcher(patterns: readonly string[]): PathMatcher {
  const lastFirst = withoutBraces(patterns).flatMap((text) =>
    parsePatternFile(Buffer.from(text), false).map((pattern) => ({
      pattern,
      prefix: literalPrefix(text),
    }))
  ).reverse();
  return (path, isDirectory = false) => {
    const folders = [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
    const isSubmodule = path.endsWith("/");
    const decisive = lastFirst.find(({ pattern, prefix }) => {
      if (folders.some((folder) => pattern.matches(folder, true))) return true;
      // Any file in a submodule may have changed.
      return isSubmodule
        ? !pattern.negative && prefix.startsWith(path)
        : pattern.matches(path, isDirectory);
    });
    return decisive !== undefined && !decisive.pattern.negative;
  };
}
