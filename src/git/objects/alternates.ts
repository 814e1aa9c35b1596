/** Finds alternate object directories, from `objects/info/alternates` (recursively) and the environment. */
import { resolve } from "node:path";
import { pathFromBytes, unquoteC } from "../paths/quote.ts";
import { readText, realPathOrNull } from "../files.ts";

/** The nesting limit for alternates, the same as git's. */
const MAX_DEPTH = 5;

function parse(text: string, separator: string): string[] {
  const found: string[] = [];
  for (const line of text.split(separator)) {
    if (line === "" || line.startsWith("#")) continue;
    found.push(pathFromBytes(line.startsWith('"') ? unquoteC(line) ?? line : line));
  }
  return found;
}

/**
 * Returns the alternate object directories of `objectsDir`, nearest first. A relative entry is resolved against the
 * directory that lists it. Missing directories are skipped, as in git. Real paths are compared to skip duplicates,
 * cycles and `objectsDir` itself.
 */
export function readAlternates(
  objectsDir: string,
  environment?: string,
): string[] {
  const seen = new Set<string>();
  const found: string[] = [];
  const own = realPathOrNull(objectsDir);
  if (own) seen.add(own);
  const add = (path: string, depth: number) => {
    const directory = realPathOrNull(path);
    if (directory === null || seen.has(directory)) return;
    seen.add(directory);
    found.push(directory);
    if (depth < MAX_DEPTH) follow(directory, depth + 1);
  };
  const follow = (directory: string, depth: number) => {
    const text = readText(`${directory}/info/alternates`, "latin1") ?? "";
    for (const path of parse(text, "\n")) add(resolve(directory, path), depth);
  };
  if (environment) { for (const path of parse(environment, ":")) add(resolve(path), 0); }
  follow(objectsDir, 0);
  return found;
}
