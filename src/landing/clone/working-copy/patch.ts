/** Formats the change of one file as `git diff` does. */
import type { LeafChange } from "../../../git/index/write-tree.ts";
import { asBuffer, ZERO_OID } from "../../../git/objects/oid.ts";
import { quotePath } from "../../../git/paths/path-quote.ts";
import type { Change } from "../../../merge/text/diff.ts";
import type { Lines } from "../../../merge/text/lines.ts";

const CONTEXT_LINES = 3;

export interface TextDiff {
  readonly old: Lines;
  readonly now: Lines;
  readonly changes: readonly Change[];
}

/** A byte string. */
export function patchOf({ path, before, after }: LeafChange, text: TextDiff | null): string {
  const [a, b] = [quotePath(`a/${path}`), quotePath(`b/${path}`)];
  const [oldMode, newMode] = [before?.mode.toString(8), after?.mode.toString(8)];
  let patch = `diff --git ${a} ${b}\n`;
  if (before === null) patch += `new file mode ${newMode}\n`;
  else if (after === null) patch += `deleted file mode ${oldMode}\n`;
  else if (oldMode !== newMode) patch += `old mode ${oldMode}\nnew mode ${newMode}\n`;
  if (before?.oid === after?.oid) return patch;
  const [from, to] = [before, after].map((leaf) => (leaf?.oid ?? ZERO_OID).slice(0, 7));
  patch += `index ${from}..${to}${oldMode === newMode ? ` ${newMode}` : ""}\n`;
  const names = [before ? a : "/dev/null", after ? b : "/dev/null"];
  if (text === null) return `${patch}Binary files ${names.join(" and ")} differ\n`;
  if (text.changes.length === 0) return patch;
  // The tab tells `patch` where a name with spaces ends.
  const [minus, plus] = names.map((name) => name.includes(" ") ? `${name}\t` : name);
  return `${patch}--- ${minus}\n+++ ${plus}\n${hunksOf(text)}`;
}

function hunksOf({ old, now, changes }: TextDiff): string {
  const lines = (sign: string, { data, starts }: Lines, from: number, to: number): string => {
    let text = "";
    for (let i = from; i < to; i++) {
      text += sign + asBuffer(data).toString("latin1", starts[i], starts[i + 1]);
    }
    return text === "" || text.endsWith("\n") ? text : `${text}\n\\ No newline at end of file\n`;
  };
  const range = (from: number, count: number) =>
    count === 1 ? `${from + 1}` : `${count === 0 ? from : from + 1},${count}`;
  let hunks = "";
  for (let i = 0; i < changes.length;) {
    const start = Math.max(0, changes[i]!.at - CONTEXT_LINES);
    const newStart = start + changes[i]!.newAt - changes[i]!.at;
    let [end, growth, body] = [start, 0, ""];
    do {
      const { at, removed, newAt, added } = changes[i++]!;
      body += lines(" ", old, end, at) + lines("-", old, at, at + removed) +
        lines("+", now, newAt, newAt + added);
      end = at + removed;
      growth += added - removed;
    } while (i < changes.length && changes[i]!.at - end <= 2 * CONTEXT_LINES);
    const stop = Math.min(old.count, end + CONTEXT_LINES);
    hunks += `@@ -${range(start, stop - start)} +${range(newStart, stop - start + growth)} @@\n` +
      body + lines(" ", old, end, stop);
  }
  return hunks;
}
