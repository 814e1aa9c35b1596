/** A comment that the merge wrote is no work, and stands for none: `// TODO: requireAdmin` isn't that call, adapted. */
import { Buffer } from "node:buffer";
import type { PathTexts } from "./prepared.ts";
import { latin1 } from "./words.ts";

/** Where a comment begins: at the start of a line, or after a blank. Not `#include`, `--flag` or a url. */
const BEGIN = /(?<=^|\s)(?:\/\/|\/\*|<!--|#(?=\s)|--(?=\s))/;

/**
 * The texts, with the result without the comments that no version has. Where a comment of a side's is gone, they
 * are left: they may be that one, reworded or reflowed.
 */
export function withoutNewRemarks(texts: PathTexts): PathTexts {
  const result = latin1(texts.result).split("\n");
  const written = remarksIn(result);
  if (written.size === 0) return texts;
  const [base, ours, theirs] = [texts.base, texts.ours, texts.theirs]
    .map((text) => remarksIn(latin1(text).split("\n"))) as [Set<string>, Set<string>, Set<string>];
  const deleted = base.difference(ours.intersection(theirs));
  if (!ours.union(theirs).difference(deleted).isSubsetOf(written)) return texts;
  const fresh = written.difference(base).difference(ours).difference(theirs);
  if (fresh.size === 0) return texts;
  const kept = result.map((line) => {
    const at = line.search(BEGIN);
    if (at < 0 || !fresh.has(line.slice(at).trim())) return line;
    // Code may follow a comment that closes; and an open quote before it says that it is none.
    const [code, remark] = [line.slice(0, at), line.slice(at)];
    if (/(?:\*\/|-->)\s*\S/.test(remark) || (code.match(/["'`]/g)?.length ?? 0) % 2 === 1) {
      return line;
    }
    return code.trimEnd() + (line.endsWith("\r") ? "\r" : "");
  });
  return { ...texts, result: Buffer.from(kept.join("\n"), "latin1") };
}

function remarksIn(lines: readonly string[]): Set<string> {
  const remarks = new Set<string>();
  for (const line of lines) {
    const at = line.search(BEGIN);
    if (at >= 0) remarks.add(line.slice(at).trim());
  }
  return remarks;
}
