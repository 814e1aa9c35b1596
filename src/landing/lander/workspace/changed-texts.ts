/** Reads both versions of the text files that a change touches, within limits. Use it only to describe a change. */
import { AgentqError } from "../../../errors.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { isRegular, type Version } from "../../../merge/entry.ts";
import { listedDifferences } from "../../../merge/listed-paths.ts";
import { pathText } from "../../../merge/state.ts";

const MAX_FILES = 200;
const MAX_FILE_BYTES = 256 * 1024;
const MAX_BYTES = 4 * 1024 * 1024;

/** A version that does not exist is empty. */
export interface ChangedText {
  readonly path: string;
  readonly before: string;
  readonly after: string;
}

/** @throws `object-missing` with all the blobs that are missing, so that one request can fetch them */
export function readChangedTexts(objects: ObjectReader, from: Oid, to: Oid): ChangedText[] {
  const files = listedDifferences(objects, from, to).slice(0, MAX_FILES);
  const oids = files.flatMap(({ left, right }) => [left, right])
    .filter(({ mode, oid }) => isRegular(mode) && !objects.has(oid)).map(({ oid }) => oid);
  if (oids.length > 0) {
    throw new AgentqError("object-missing", `object ${oids[0]} is missing`, { details: { oids } });
  }
  const sizeOf = ({ mode, oid }: Version): number => isRegular(mode) ? objects.stat(oid).size : 0;
  const textOf = ({ mode, oid }: Version): string =>
    isRegular(mode) ? new TextDecoder().decode(objects.read(oid).data) : "";
  const texts: ChangedText[] = [];
  let bytes = 0;
  for (const { path, left, right } of files) {
    if (Math.max(sizeOf(left), sizeOf(right)) > MAX_FILE_BYTES) continue;
    bytes += sizeOf(left) + sizeOf(right);
    if (bytes > MAX_BYTES) break;
    const [before, after] = [textOf(left), textOf(right)];
    if (before.includes("\0") || after.includes("\0")) continue;
    texts.push({ path: pathText(path), before, after });
  }
  return texts;
}
