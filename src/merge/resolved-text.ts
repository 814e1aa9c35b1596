/** Compares a text that has conflict markers with its resolution. */
import { countEach } from "../platform/group-by.ts";

const CONFLICT = /^<{7}[^]*?^>{7}[^\n]*\n?/m;

/** Whether `resolved` differs from `marked` only where that has a conflict. */
export function changesOnlyConflicts(marked: string, resolved: string): boolean {
  const [first = "", ...between] = marked.split(CONFLICT);
  const last = between.pop();
  if (last === undefined) return marked === resolved;
  if (!resolved.startsWith(first)) return false;
  // The rest starts with a newline, so that each part matches whole lines.
  let rest = `\n${resolved.slice(first.length)}`;
  for (const part of between) {
    const index = rest.indexOf(`\n${part}`);
    if (index < 0) return false;
    rest = rest.slice(index + part.length);
  }
  return last === "" || rest.endsWith(`\n${last}`);
}

/** Whether no line is in `text` more often than in `source`. */
export function hasOnlyLinesOf(source: string, text: string): boolean {
  const available = countEach(source.split("\n"));
  return [...countEach(text.split("\n"))].every(([line, count]) =>
    count <= (available.get(line) ?? 0)
  );
}
