/** What later commits did to lines that a merge had right is no part of its loss, nor in the way of its repair. */
import { Buffer } from "node:buffer";
import type { ObjectReader } from "../../git/types.ts";
import type { Version } from "../entry.ts";
import { diffLines } from "../text/diff.ts";
import { classifyLines, splitLines } from "../text/lines.ts";
import { slice } from "./layout.ts";
import type { Scene } from "./merge.ts";
import { textOf } from "./texts.ts";

/**
 * The file `now`, with the lines back that `merged` had as merging gives them and that were deleted or replaced since.
 * Null where there are none. It is written to the scene's database.
 * @param marked lines `first-last` of `merged` with conflict markers: what is done there settles the merge, and stays
 */
export function withoutLaterEdits(
  db: ObjectReader,
  scene: Scene,
  merged: Version,
  now: Version,
  marked: readonly string[] = [],
): Version | null {
  const texts = [textOf(db, merged), textOf(db, now), textOf(scene.db, scene.expected)];
  if (!texts.every((text) => text !== null)) return null;
  const lines = texts.map(splitLines);
  const { ids, tables } = classifyLines(lines);
  const given = new Set(ids[2]);
  const regions = marked.map((region) => region.split("-").map(Number));
  const parts: Uint8Array[] = [];
  let next = 0;
  for (const { at, removed, newAt, added } of diffLines(ids[0]!, ids[1]!, tables, "bounded")) {
    if (removed === 0 || !ids[0]!.subarray(at, at + removed).every((id) => given.has(id))) continue;
    if (regions.some(([first, last]) => at <= last! && at + removed >= first! - 1)) continue;
    parts.push(slice(lines[1]!, next, newAt - next), slice(lines[0]!, at, removed));
    next = newAt + added;
  }
  if (parts.length === 0) return null;
  parts.push(slice(lines[1]!, next, lines[1]!.count - next));
  return { mode: now.mode, oid: scene.db.write("blob", Buffer.concat(parts)) };
}
