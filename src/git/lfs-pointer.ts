/** Git LFS keeps a pointer in the repository that says which content it stands for. */
import { Buffer } from "node:buffer";
import type { ObjectReader, Oid } from "./types.ts";

/** All that git-lfs reads as one: also its earlier names, and any blank lines. */
const POINTER = new RegExp(
  "^version (?:https://(?:git-lfs|hawser)\\.github\\.com/spec/v1|http://git-media\\.io/v/2)\\r?\\n" +
    "(?:.*\\r?\\n)*?oid sha256:([0-9a-f]{64})\\r?\\n(?:\\r?\\n|ext-.*\\r?\\n)*size \\+?(\\d+)(?:\\r?\\n|$)",
);

/** What a blob points to; null when it is no pointer, or isn't here. */
export function lfsPointer(
  objects: ObjectReader,
  blob: Oid,
): { sha256: string; size: number } | null {
  if (!objects.has(blob) || objects.stat(blob).size > 1024) return null;
  const found = POINTER.exec(Buffer.from(objects.read(blob).data).toString("latin1").trim());
  return found && { sha256: found[1]!, size: Number(found[2]) };
}
