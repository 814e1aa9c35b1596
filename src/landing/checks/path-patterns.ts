/** The path lists of `agentq.json`, which use the patterns of `.gitignore`. */
import { Buffer } from "node:buffer";
import { parsePatternFile } from "../../git/paths/ignore.ts";

/** Takes a path from the root of the tree as a byte string, the form that trees and the index use. */
export type PathMatcher = (path: string, isDirectory?: boolean) => boolean;

/**
 * Compiles a path list. The last pattern that matches a path or one of its folders decides. Unlike in
 * `.gitignore`, `!` therefore also works below a matched folder.
 */
export function pathMatcher(patterns: readonly string[]): PathMatcher {
  const lastFirst = parsePatternFile(Buffer.from(patterns.join("\n")), false).reverse();
  return (path, isDirectory = false) => {
    const folders = [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
    const decisive = lastFirst.find((pattern) =>
      pattern.matches(path, isDirectory) || folders.some((folder) => pattern.matches(folder, true))
    );
    return decisive !== undefined && !decisive.negative;
  };
}
