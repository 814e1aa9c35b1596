/** Reads the pack names in a multi-pack-index (gitformat-pack, chunk `PNAM`). It is not used to look up objects. */
import { readdirSync } from "node:fs";
import { readAt, withFile } from "../files.ts";

const HEADER = 12;
const ROW = 12;
const MAX_NAMES_BYTES = 16 << 20;

/**
 * Returns the names (`pack-…`, without suffix) in a directory's multi-pack-index, including incremental layers.
 * @param files the file names in `packDirectory`
 * @returns null if git is writing the index or it cannot be read
 */
export function indexedPacks(packDirectory: string, files: readonly string[]): Set<string> | null {
  if (files.includes("multi-pack-index.lock")) return null;
  try {
    const paths = files.includes("multi-pack-index") ? [`${packDirectory}/multi-pack-index`] : [];
    if (files.includes("multi-pack-index.d")) {
      const layers = `${packDirectory}/multi-pack-index.d`;
      for (const name of readdirSync(layers)) {
        if (name.endsWith(".lock")) return null;
        if (name.endsWith(".midx")) paths.push(`${layers}/${name}`);
      }
    }
    const lists = paths.map((path) => withFile(path, "r", packNamesIn));
    return lists.every((list) => list !== null) ? new Set(lists.flat()) : null;
  } catch {
    return null;
  }
}

function packNamesIn(fd: number): string[] | null {
  const header = readAt(fd, 0, HEADER);
  if (header.toString("latin1", 0, 4) !== "MIDX") return null;
  const table = readAt(fd, HEADER, (header[6]! + 1) * ROW);
  for (let at = 0; at + 2 * ROW <= table.length; at += ROW) {
    if (table.toString("latin1", at, at + 4) !== "PNAM") continue;
    const start = Number(table.readBigUInt64BE(at + 4));
    const length = Number(table.readBigUInt64BE(at + ROW + 4)) - start;
    if (length > MAX_NAMES_BYTES) return null;
    const names = readAt(fd, start, length).toString("latin1").split("\0").filter(Boolean);
    if (names.length !== header.readUInt32BE(8)) return null;
    return names.map((name) => name.replace(/\.\w+$/, ""));
  }
  return null;
}
