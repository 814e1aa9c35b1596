/** Finds out which files a log mentions near its marks of failure. That is a clue for a reader, and never evidence. */
import { createFailureFinder } from "../../../checks/runs/excerpt.ts";

const WORD = /[\p{L}\p{N}_@./-]+/gu;

/** `a/b/c`, `b/c` and `c`. */
const endingsOf = (path: string): string[] =>
  path.split("/").map((_, index, parts) => parts.slice(index).join("/"));

/** Returns a test for a path from the top of the repository. */
export function mentionedIn(log: string): (path: string) => boolean {
  const finder = createFailureFinder();
  log.split("\n").forEach((text, number) => finder.add({ text, number }));
  const words = finder.found.flatMap(({ text }) => text.match(WORD) ?? [])
    .map((word) => word.replace(/\.+$/, ""))
    .filter((word) => /[./]/.test(word) && !word.includes("node_modules/"));
  // An absolute path begins above the repository. A relative one, or a module's name, may begin in any folder.
  const absolute = new Set(words.filter((word) => word.startsWith("/")).flatMap(endingsOf));
  const relative = new Set(
    words.flatMap((word) => [word.replace(/^(?:\.\.?\/|@\/)+/, ""), word.replaceAll(".", "/")]),
  );
  return (path) =>
    [path, path.replace(/(?<=[^/])\.\w+$/, "")].some((name) =>
      absolute.has(name) || endingsOf(name).some((ending) => relative.has(ending))
    );
}
