/**
 * Parses and serializes trees. Names are byte strings (one character per byte), so string comparison gives git's byte
 * order and names that are not valid UTF-8 are preserved.
 */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../errors.ts";
import { asBuffer } from "./oid.ts";
import type { Oid } from "../types.ts";
import { formatOf } from "./object-format.ts";

/** The modes that git writes. Other modes in old repositories, such as `0o100664`, are preserved. */
export const MODE = {
  file: 0o100644,
  executable: 0o100755,
  symlink: 0o120000,
  gitlink: 0o160000,
  tree: 0o40000,
} as const;

const KIND = 0o170000;

export interface TreeEntry {
  readonly mode: number;
  /** The name in this tree: a byte string without `/`. */
  readonly path: string;
  readonly oid: Oid;
}

export const isTreeMode = (mode: number): boolean => (mode & KIND) === 0o40000;
export const isFileMode = (mode: number): boolean => (mode & KIND) === 0o100000;
export const isSymlinkMode = (mode: number): boolean => (mode & KIND) === 0o120000;
export const isGitlinkMode = (mode: number): boolean => (mode & KIND) === 0o160000;

function corrupt(oid: Oid | undefined, what: string): AgentqError {
  return new AgentqError("repository-corrupt", `Tree ${oid ?? "(unnamed)"} ${what}.`, {
    details: { ...(oid !== undefined && { oid }), malformedTree: true },
  });
}

/**
 * Parses a tree's entries in stored order. Its `oid` gives the format, which is SHA-1 without one.
 * Names such as `.git` and `..` are accepted here. They are dangerous only to checkout, which rejects them.
 * @throws `repository-corrupt` for a malformed mode, an empty name, a name with `/`, or a truncated entry
 */
export function parseTree(content: Uint8Array, oid?: Oid): TreeEntry[] {
  const data = asBuffer(content);
  const { bytes } = formatOf(oid);
  const entries: TreeEntry[] = [];
  let at = 0;
  while (at < data.length) {
    let mode = 0;
    let digits = 0;
    for (;; at++, digits++) {
      const byte = data[at];
      if (byte === 32 && digits > 0) break;
      if (byte === undefined || byte < 48 || byte > 55 || digits > 7) {
        throw corrupt(oid, "has a malformed mode");
      }
      mode = mode * 8 + byte - 48;
    }
    const nul = data.indexOf(0, ++at);
    const end = nul + 1 + bytes;
    if (nul < 0 || end > data.length) throw corrupt(oid, "is cut off");
    const path = data.toString("latin1", at, nul);
    if (path === "" || path.includes("/")) throw corrupt(oid, "has an impossible name");
    entries.push({ mode, path, oid: data.toString("hex", nul + 1, end) });
    at = end;
  }
  return entries;
}

/** Compares entries in git's order: bytewise, with a directory treated as if its name ended in `/`. */
export function compareTreeEntries(
  a: Pick<TreeEntry, "mode" | "path">,
  b: Pick<TreeEntry, "mode" | "path">,
): number {
  const left = isTreeMode(a.mode) ? a.path + "/" : a.path;
  const right = isTreeMode(b.mode) ? b.path + "/" : b.path;
  return left < right ? -1 : left > right ? 1 : 0;
}

/** Sorts the entries into git's order and serializes them as a tree. */
export function serializeTree(entries: readonly TreeEntry[]): Uint8Array {
  const sorted = [...entries].sort(compareTreeEntries);
  const names = new Set<string>();
  const { bytes, digits } = formatOf(sorted[0]?.oid);
  let size = 0;
  for (const { mode, path } of sorted) {
    if (names.has(path)) {
      throw new AgentqError(
        "internal",
        `Cannot write a tree that contains ${JSON.stringify(path)} twice.`,
      );
    }
    names.add(path);
    if (path === "" || /[/\0]|[^\x00-\xff]/.test(path)) {
      throw new AgentqError(
        "internal",
        `Cannot write a tree with the name ${JSON.stringify(path)}.`,
      );
    }
    size += mode.toString(8).length + path.length + 2 + bytes;
  }
  const data = Buffer.allocUnsafe(size);
  let at = 0;
  for (const { mode, path, oid } of sorted) {
    at += data.write(`${mode.toString(8)} ${path}\0`, at, "latin1");
    if (oid.length !== digits || data.write(oid, at, bytes, "hex") !== bytes) {
      throw new AgentqError(
        "internal",
        `Cannot write a tree with the object id ${JSON.stringify(oid)}.`,
      );
    }
    at += bytes;
  }
  return data;
}
