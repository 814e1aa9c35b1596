/** A text file whose writing broke off, or went wrong, while a merge was settled. */
import type { ObjectReader } from "../../git/types.ts";
import { asBuffer } from "../../git/oid.ts";
import { isRegular } from "../entry.ts";
import type { Loss, Lost, PathVersions } from "./loss.ts";
import { readTexts, textOf } from "./texts.ts";

/** Null unless both sides have a text, and the result has NUL bytes or ends within their last line. */
export function findTorn(
  db: ObjectReader,
  { ours, theirs, result, conflicted }: PathVersions,
  lost: Lost,
): Loss | null {
  const sides = readTexts(db, [ours, theirs].filter(({ mode }) => mode !== 0));
  if (!sides?.length || !isRegular(result.mode)) return null;
  const torn = (what: string): Loss => ({ ...lost("text", 0, what), isTorn: true });
  const text = textOf(db, result);
  // Without a conflict, what is no text is held to be exactly what merging gives.
  if (text === null) {
    return conflicted ? torn("has NUL bytes, though it is text on both sides") : null;
  }
  if (text.length === 0 || text.at(-1) === LF || sides.some((side) => side.at(-1) !== LF)) {
    return null;
  }
  const end = lastLine(text);
  const ends = sides.map(lastLine);
  const isCut = !ends.includes(end) &&
    ends.some((whole) => whole.startsWith(end) && /[^\s;,]/.test(whole.slice(end.length)));
  return isCut && end !== "" ? torn("breaks off within its last line") : null;
}

const LF = 10;

function lastLine(data: Uint8Array): string {
  const text = asBuffer(data).toString("latin1").trimEnd();
  return text.slice(text.lastIndexOf("\n") + 1).trim();
}
