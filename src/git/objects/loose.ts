/**
 * Loose objects: `objects/ab/cdef…`, one zlib stream of `type size NUL content` each.
 *
 * An object is durable before it is visible: a temporary file next to the target is synced and renamed, and then the
 * directory is synced. Hard links are not used, because some container and phone file systems reject them.
 */
import { Buffer } from "node:buffer";
import {
  chmodSync,
  closeSync,
  fstatSync,
  fsyncSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  statSync,
  utimesSync,
} from "node:fs";
import { dirname } from "node:path";
import { flushDrive } from "../../platform/macos.ts";
import { AgentqError } from "../../errors.ts";
import { nodeZlib } from "../../platform/builtins.ts";
import { deflate, inflateWholeQuickly } from "../../platform/compress.ts";
import { makeBelow } from "../../platform/fs/make-below.ts";
import { type ChunkedBlob, deflateBlob } from "./chunked-blob.ts";
import { isLargeBlob, MAX_OBJECT, objectTooLarge } from "./object-size.ts";
import type { StoredBlob } from "./stored-blob.ts";
import type { ObjectType, Oid, RawObject } from "../types.ts";
import { removeAbandoned, temporaryPath } from "../../platform/fs/temporary.ts";
import { cannot, codeOf, discard, isMissing, namesIn, withFile, writeAll } from "../files.ts";

const HEADER = /^(commit|tree|blob|tag) (0|[1-9][0-9]*)$/;

const MAX_HEADER_BYTES = 32;
/** A file up to this size inflates to 64 MiB at most. The header of a larger one is checked before it is read. */
const UNCHECKED_BYTES = 64 * 1024;

function looseObjectPath(objectsDir: string, oid: Oid): string {
  return `${objectsDir}/${oid.slice(0, 2)}/${oid.slice(2)}`;
}

function corrupt(oid: Oid, path: string, what: string, cause?: unknown): AgentqError {
  return new AgentqError("repository-corrupt", `Loose object ${oid} ${what} (${path}).`, {
    cause,
    hint:
      "If that file is in your clone, clone again into a new folder, and copy your changed files there. If it is in the origin, restore it from a backup.",
    details: { oid, path },
  });
}

const ioError = (path: string, cause: unknown): AgentqError =>
  cannot(`use ${path}`, cause, { path, errno: codeOf(cause) });

function parseHeader(data: Buffer, oid: Oid, path: string) {
  const nul = data.subarray(0, MAX_HEADER_BYTES).indexOf(0);
  const match = nul < 0 ? null : HEADER.exec(data.toString("latin1", 0, nul));
  if (!match) throw corrupt(oid, path, "has a malformed header");
  return { type: match[1] as ObjectType, size: Number(match[2]), start: nul + 1 };
}

/**
 * Reads a loose object, or returns null if absent. With `locatesLarge` it only says where a large blob is.
 * @throws `repository-corrupt`, `object-too-large`, `io-error`
 */
export function readOrLocateLoose(
  objectsDir: string,
  oid: Oid,
  locatesLarge: boolean,
): RawObject | StoredBlob | null {
  const path = looseObjectPath(objectsDir, oid);
  let file: Buffer;
  let limits = {};
  try {
    const fd = openSync(path, "r");
    try {
      const stored = fstatSync(fd).size;
      if (stored > UNCHECKED_BYTES) {
        const header = statLoose(objectsDir, oid);
        if (header === null) return null;
        const { type, size } = header;
        if (size > MAX_OBJECT) throw objectTooLarge(size, { oid });
        if (stored > 2 * size + UNCHECKED_BYTES) throw corrupt(oid, path, "has the wrong size");
        if (locatesLarge && isLargeBlob(type, size)) {
          return { path, start: 0, headerBytes: `blob ${size}\0`.length, size };
        }
        // One output buffer for the whole object also saves joining the pieces.
        limits = {
          maxOutputLength: size + MAX_HEADER_BYTES,
          chunkSize: size + 2 * MAX_HEADER_BYTES,
        };
      }
      file = readFileSync(fd);
    } finally {
      closeSync(fd);
    }
  } catch (cause) {
    if (isMissing(cause)) return null;
    throw ioError(path, cause);
  }
  let data = inflateWholeQuickly(file);
  if (data === null) {
    let consumed: number;
    try {
      // The types of `info` are missing from @types/node: it returns the engine beside the buffer.
      const result = nodeZlib().inflateSync(file, { info: true, ...limits }) as unknown as {
        buffer: Buffer;
        engine: { bytesWritten: number };
      };
      data = result.buffer;
      consumed = result.engine.bytesWritten;
    } catch (cause) {
      throw corrupt(oid, path, "does not inflate", cause);
    }
    if (consumed !== file.length) throw corrupt(oid, path, "has garbage at its end");
  }
  const { type, size, start } = parseHeader(data, oid, path);
  if (data.length - start !== size) throw corrupt(oid, path, "has the wrong size");
  return { type, data: data.subarray(start) };
}

/** Reads the type and size from a loose object's header. Returns null if the file does not exist. */
export function statLoose(objectsDir: string, oid: Oid): { type: ObjectType; size: number } | null {
  const path = looseObjectPath(objectsDir, oid);
  const head = Buffer.allocUnsafe(4096);
  let length: number;
  try {
    length = withFile(path, "r", (fd) => readSync(fd, head, 0, head.length, 0));
  } catch (cause) {
    if (isMissing(cause)) return null;
    throw ioError(path, cause);
  }
  // Most loose objects are small enough that this read covered the whole file.
  let data = inflateWholeQuickly(head.subarray(0, length));
  try {
    data ??= nodeZlib().inflateSync(head.subarray(0, length), {
      finishFlush: nodeZlib().constants.Z_SYNC_FLUSH,
    });
  } catch (cause) {
    throw corrupt(oid, path, "does not inflate", cause);
  }
  const { type, size } = parseHeader(data, oid, path);
  return { type, size };
}

/** Git does not sync loose objects, so a power cut can leave an empty file. A write or a fetch replaces that. */
export function hasLoose(objectsDir: string, oid: Oid): boolean {
  try {
    return Boolean(statSync(looseObjectPath(objectsDir, oid), { throwIfNoEntry: false })?.size);
  } catch {
    return false;
  }
}

/** Updates the object's mtime so that a concurrent `git gc` does not prune it. Returns false if it is absent. */
export function freshenLoose(objectsDir: string, oid: Oid): boolean {
  if (!hasLoose(objectsDir, oid)) return false;
  const now = new Date();
  try {
    utimesSync(looseObjectPath(objectsDir, oid), now, now);
    return true;
  } catch (cause) {
    // The object exists even if it cannot be touched (another owner, or a read-only file system).
    return !isMissing(cause);
  }
}

/** Ids of loose objects that begin with `prefix` (at least two hex digits). */
export function prefixedLoose(objectsDir: string, prefix: string): Oid[] {
  return namesIn(`${objectsDir}/${prefix.slice(0, 2)}`)
    .filter((name) =>
      /^(?:[0-9a-f]{38}|[0-9a-f]{62})$/.test(name) && name.startsWith(prefix.slice(2))
    )
    .map((name) => prefix.slice(0, 2) + name);
}

export function fsyncDirectory(path: string): void {
  withFile(path, "r", (fd) => {
    fsyncSync(fd);
    flushDrive(fd);
  });
}

/**
 * Syncs a directory of loose objects or refs, unless it is gone. Git removes such a directory once it has packed the
 * last file in it, which can happen right after a rename.
 */
export function fsyncUnlessPacked(directory: string): void {
  try {
    fsyncDirectory(directory);
  } catch (cause) {
    if (!isMissing(cause)) throw cause;
  }
}

/** An object to be written, with its id already known. */
export interface LooseObject extends RawObject {
  readonly oid: Oid;
}

/** `git prune` removes empty directories, so a new directory can disappear before a file is created in it. */
const DIRECTORY_ATTEMPTS = 32;

/** Creates and opens `path`. If `directory` is missing, creates it first and calls `made`. */
function openBelow(directory: string, path: string, made: () => void): number {
  for (let attempt = 1;; attempt++) {
    try {
      return openSync(path, "wx", 0o444);
    } catch (cause) {
      if (!isMissing(cause) || attempt === DIRECTORY_ATTEMPTS) throw cause;
    }
    try {
      // Never create the objects directory itself: if it is missing, the repository has been deleted.
      makeBelow(dirname(directory), directory);
      made();
    } catch (cause) {
      if (!isMissing(cause)) throw cause;
    }
  }
}

function deflateObject({ type, data }: RawObject): Buffer {
  return deflate(
    Buffer.concat([Buffer.from(`${type} ${data.length}\0`), data]),
    data.length > 1024 * 1024 ? 1 : 6,
  );
}

/**
 * Writes objects as a batch. It writes all temporary files, syncs them, renames them, and then syncs each directory
 * once. `sharedMode` holds the permission bits that `core.sharedRepository` adds.
 * @throws `io-error`, after which none of the new objects may be assumed to be stored
 */
export function writeLoose(
  objectsDir: string,
  objects: readonly (LooseObject | ChunkedBlob)[],
  sharedMode = 0,
): void {
  const pending: { temp: string; path: string; fd: number }[] = [];
  const directories = new Set<string>();
  try {
    for (const object of objects) {
      const path = looseObjectPath(objectsDir, object.oid);
      const directory = path.slice(0, objectsDir.length + 3);
      if (!directories.has(directory)) removeAbandoned(directory, ["tmp_obj_"]);
      const temp = temporaryPath(directory, "tmp_obj_");
      const fd = openBelow(directory, temp, () => {
        if (sharedMode) chmodSync(directory, 0o2700 | sharedMode | ((sharedMode & 0o444) >> 2));
        directories.add(objectsDir);
      });
      pending.push({ temp, path, fd });
      directories.add(directory);
      if (sharedMode) chmodSync(temp, 0o400 | (sharedMode & 0o444));
      for (const piece of "chunks" in object ? deflateBlob(object) : [deflateObject(object)]) {
        writeAll(fd, piece);
      }
    }
    for (const { fd } of pending) fsyncSync(fd);
    for (const entry of pending) {
      closeSync(entry.fd);
      entry.fd = -1;
      renameSync(entry.temp, entry.path);
      entry.temp = "";
    }
    for (const directory of directories) fsyncUnlessPacked(directory);
  } catch (cause) {
    throw ioError(objectsDir, cause);
  } finally {
    for (const { fd, temp } of pending) {
      if (fd >= 0) closeSync(fd);
      // `git gc` prunes leftover tmp_obj_ files.
      if (temp !== "") discard(temp);
    }
  }
}
