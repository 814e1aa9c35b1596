/**
 * Stores a pack in a repository so that it is durable before it becomes visible:
 *
 *   tmp_pack_…, tmp_idx_… written ─▶ both fsync ─▶ rename .pack ─▶ rename .idx ─▶ fsync directory
 *
 * Readers look for `.idx` files, so they see the pack only after the last rename. A crash leaves `tmp_…` files, which
 * the next writer or `git gc` removes. Hard links are never used.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { dirname } from "node:path";
import { AgentqError } from "../../errors.ts";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import type { Enumerated } from "../history/enumerate.ts";
import { fsyncDirectory } from "../objects/loose.ts";
import { makeBelow } from "../../platform/fs/make-below.ts";
import { releaseAbandonedKeeps } from "./pack-keep.ts";
import { packName, unmarkedPackName } from "./pack-name.ts";
import {
  type EntryTable,
  type PackedEntry,
  packHeader,
  packIndexBytes,
  writePack,
} from "./pack-write.ts";
import { sharedBits } from "../repository/shared-repository.ts";
import type { ObjectFormat, ObjectReader } from "../types.ts";
import { openTemporary, removeAbandoned } from "../../platform/fs/temporary.ts";
import { formatOf, OBJECT_FORMATS } from "../objects/object-format.ts";
import { cannot, codeOf, discard, writeAll } from "../files.ts";
import { createHash } from "../../platform/hash.ts";

export interface StoreOptions {
  /** The permission bits that `core.sharedRepository` adds (0 for none). */
  readonly sharedMode?: number;
  /** Marks the pack as a promisor pack. In a partial clone, the objects that it refers to may be missing. */
  readonly promisor?: boolean;
  /** The text of a `.keep` file, which is written before the pack becomes visible so that `git gc` leaves it. */
  readonly keep?: string;
  /** The zlib level of `storePack`. */
  readonly level?: number;
}

/** Removes the unfinished packs and the `.keep` files of agentq processes that are known to be dead. Never throws. */
export function removeAbandonedPacks(packDirectory: string): void {
  removeAbandoned(packDirectory, ["tmp_pack_", "tmp_idx_"], (temporary) => {
    // A kill between the two renames leaves a pack without an index.
    const names = OBJECT_FORMATS
      .flatMap((format) => [packName(temporary, format), unmarkedPackName(temporary, format)]);
    for (const name of names) {
      const path = `${packDirectory}/${name}`;
      if (fs.lstatSync(`${path}.idx`, { throwIfNoEntry: false })) continue;
      for (const suffix of ["pack", "promisor", "keep"]) discard(`${path}.${suffix}`);
    }
  });
  releaseAbandonedKeeps(packDirectory);
}

/** Creates a temporary file in a pack directory. The caller must close it, but only after installing it. */
export function temporaryFile(
  packDirectory: string,
  kind: "pack" | "idx",
): { path: string; fd: number } {
  if (kind === "pack") removeAbandonedPacks(packDirectory);
  for (let attempt = 0;; attempt++) {
    try {
      return openTemporary(packDirectory, `tmp_${kind}_`, 0o444);
    } catch (cause) {
      const errno = codeOf(cause);
      if (errno !== "ENOENT" || attempt > 0) {
        throw cannot(`write to ${packDirectory}`, cause, { path: packDirectory, errno });
      }
      // Never create the objects directory itself: if it is missing, the repository has been deleted.
      makeBelow(dirname(packDirectory), packDirectory);
    }
  }
}

/** Wraps a failure to store a pack. ENOENT is retryable, because `git gc --prune=now` deletes new temporary files. */
function notStored(packDirectory: string, cause: unknown): AgentqError {
  const error = ioError("store a pack in", packDirectory, cause);
  if (error === cause || errnoOf(cause) !== "ENOENT" || !fs.existsSync(packDirectory)) return error;
  return new AgentqError(
    "io-error",
    `a pack being written to ${packDirectory} was removed meanwhile`,
    {
      cause,
      hint:
        "git gc --prune=now removes packs that are being written. Nothing is lost. Run the command again.",
      retryable: true,
      details: { ...error.details, pruned: true },
    },
  );
}

/**
 * Writes the index of a complete, synced temporary pack and renames both files into place.
 * @returns the path of the `.pack` file
 */
export function installPack(
  packDirectory: string,
  temporary: string,
  checksum: Buffer,
  entries: EntryTable | readonly PackedEntry[],
  options: StoreOptions = {},
): string {
  const index = temporaryFile(packDirectory, "idx");
  try {
    try {
      writeAll(index.fd, packIndexBytes(entries, checksum));
      fs.fsyncSync(index.fd);
      const format = formatOf(checksum.toString("hex"));
      return moveIn(packDirectory, temporary, index.path, format, options);
    } finally {
      fs.closeSync(index.fd);
    }
  } catch (error) {
    discard(index.path);
    throw notStored(packDirectory, error);
  }
}

/** Renames a pack and its index into place. Both must be complete and synced. */
function moveIn(
  packDirectory: string,
  pack: string,
  index: string,
  format: ObjectFormat,
  options: StoreOptions,
): string {
  const name = `${packDirectory}/${packName(index, format)}`;
  try {
    if (options.sharedMode) {
      const mode = sharedBits(0o444, options.sharedMode) & 0o444;
      for (const path of [pack, index]) fs.chmodSync(path, mode);
    }
    if (options.keep !== undefined) fs.writeFileSync(`${name}.keep`, options.keep, { flag: "wx" });
    if (options.promisor) fs.writeFileSync(`${name}.promisor`, "", { flag: "wx" });
    fs.renameSync(pack, `${name}.pack`);
    fs.renameSync(index, `${name}.idx`);
    fsyncDirectory(packDirectory);
  } catch (error) {
    if (options.keep !== undefined) discard(`${name}.keep`);
    if (options.promisor) discard(`${name}.promisor`);
    throw error;
  }
  return `${name}.pack`;
}

/**
 * Writes the listed objects as one pack into `packDirectory`.
 * @returns the path of the `.pack` file, or null for an empty list
 */
export function storePack(
  packDirectory: string,
  objects: ObjectReader,
  list: readonly Enumerated[],
  options: StoreOptions = {},
): string | null {
  if (list.length === 0) return null;
  return storeWritten(
    packDirectory,
    options,
    (fd) => writeObjects(fd, objects, list, options.level),
  );
}

/** Stores the pack that `write` puts into a temporary file. Returns the path of the `.pack` file. */
export function storeWritten(
  packDirectory: string,
  options: StoreOptions,
  write: (fd: number) => { checksum: Buffer; entries: readonly PackedEntry[] },
): string {
  const { path, fd } = temporaryFile(packDirectory, "pack");
  try {
    const { checksum, entries } = write(fd);
    fs.fsyncSync(fd);
    return installPack(packDirectory, path, checksum, entries, options);
  } catch (error) {
    discard(path);
    throw notStored(packDirectory, error);
  } finally {
    fs.closeSync(fd);
  }
}

function writeObjects(
  fd: number,
  objects: ObjectReader,
  list: readonly Enumerated[],
  level?: number,
) {
  const entries: PackedEntry[] = [];
  const chunks = writePack(objects, list, { level, onEntry: (entry) => entries.push(entry) });
  let waiting: Buffer[] = [];
  let size = 0;
  let step = chunks.next();
  for (; !step.done; step = chunks.next()) {
    waiting.push(step.value);
    size += step.value.length;
    if (size < 1 << 18) continue;
    writeAll(fd, Buffer.concat(waiting));
    waiting = [];
    size = 0;
  }
  writeAll(fd, Buffer.concat(waiting));
  return { checksum: step.value, entries };
}

/** Writes the count into a pack whose entries are complete, and appends the checksum, which it returns. */
export function sealPack(fd: number, count: number, format: ObjectFormat): Buffer {
  writeAll(fd, packHeader(count), 0);
  const hash = createHash(format.name);
  const buffer = Buffer.allocUnsafeSlow(2 ** 20);
  let size = 0;
  for (let read; (read = fs.readSync(fd, buffer, 0, buffer.length, size)) > 0; size += read) {
    hash.update(buffer.subarray(0, read));
  }
  const checksum = hash.digest();
  writeAll(fd, checksum, size);
  return checksum;
}
