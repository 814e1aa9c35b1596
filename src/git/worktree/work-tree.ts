/**
 * Accesses the files of a work tree without following symbolic links out of it.
 *
 * Before a path is used, each of its parent directories must be a real directory. These checks are cached,
 * so they cost one system call for each directory, and a WorkTree is valid for one operation only. Files
 * are created with O_EXCL and O_NOFOLLOW. This does not protect against a process that replaces a directory
 * with a link during the operation.
 */
import fs, { type BigIntStats, constants, type Stats } from "node:fs";
import { Buffer } from "node:buffer";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import { byteString, fsBytes, type FsPath, fsPath } from "../../platform/fs/path-bytes.ts";
import { quietly } from "../../platform/quietly.ts";
import { type StatData, statData } from "../index/file-stat.ts";
import { MAX_OBJECT, objectTooLarge } from "../objects/object-size.ts";
import { quotePath } from "../paths/path-quote.ts";
import type { ChunkedBlob } from "../types.ts";
import { withFile, writeAll } from "../files.ts";

export interface WorkTree {
  /** An absolute path without a final slash. */
  readonly root: string;
  /** Returns null if the path does not exist or one of its parents is not a real directory. */
  lstat(path: string): BigIntStats | null;
  /** Like `lstat`, but with plain numbers, which are cheaper. Also returns null on any error. */
  glance(path: string): Stats | null;
  /** Whether the path and all of its parents are real directories, not symbolic links. */
  isDirectory(path: string): boolean;
  /** A file's content, read without following links. @throws `object-too-large` before reading */
  readFile(path: string): Buffer;
  /** Reads a part of a file into `buffer`, and returns the number of bytes read. */
  readAt(path: string, buffer: Uint8Array, position: number): number;
  readLink(path: string): Buffer;
  /** Lists a directory ("" is the root). Names are byte strings. */
  list(directory: string): readonly Listed[];
  /** Creates a file at an unused path, with any missing parents. Does not remove anything that is in the way. */
  createFile(path: string, content: Uint8Array | ChunkedBlob, executable: boolean): StatData;
  createLink(path: string, target: Uint8Array): StatData;
  /** Renames a file or link over another in the same directory, and returns its new stat data. */
  rename(from: string, to: string): StatData;
  /** Creates a directory and its parents, unless they exist. */
  makeDirectory(path: string): void;
  /** Returns what blocks a new file at `path`: the path itself, or a parent that is not a directory. Else null. */
  obstacle(path: string): { path: string; stat: BigIntStats } | null;
  /** Removes a file or link, or a whole directory. */
  remove(path: string): void;
  /** Removes an empty directory, or returns false if it is not empty. @throws `io-error` for a mount point */
  removeIfEmpty(directory: string): boolean;
  /** Removes a directory and its parents while they are empty, except the root and the absolute path `spared`. */
  pruneEmpty(directory: string, spared?: string | null): void;
}

export interface Listed {
  readonly name: string;
  readonly isDirectory: boolean;
}

const CREATE = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL |
  (constants.O_NOFOLLOW ?? 0);
const READ = constants.O_RDONLY | (constants.O_NOFOLLOW ?? 0);
const MAY_BE_ABSENT = { throwIfNoEntry: false } as const;

/** The directory part of a path, "" at the root. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(path.lastIndexOf("/"), 0));
}

/** The paths of the entries, and of all folders above them but the top. */
export function withFolders(entries: readonly { readonly path: string }[]): Set<string> {
  const paths = new Set<string>();
  for (const { path } of entries) {
    for (let up = path; up !== "" && !paths.has(up); up = parentOf(up)) paths.add(up);
  }
  return paths;
}

export function openWorkTree(root: string): WorkTree {
  // True for a real directory, and false for a missing path or any other type.
  const directories = new Map<string, boolean>([["", true]]);
  const at = (path: string): FsPath => path === "" ? root : fsPath(root, path);
  const shown = (path: string): string => `${root}/${quotePath(path)}`;

  const lookAt = (path: string): BigIntStats | null => {
    try {
      return fs.lstatSync(at(path), { bigint: true, throwIfNoEntry: false }) ?? null;
    } catch (error) {
      // Deno throws if a parent is a file.
      if (["ENOENT", "ENOTDIR"].includes(errnoOf(error) ?? "")) return null;
      throw ioError("look at", shown(path), error);
    }
  };

  /** Tries a plain stat first, because bigints cost several times as much as the system call. */
  const holdsDirectory = (path: string): boolean => {
    try {
      return fs.lstatSync(at(path), { throwIfNoEntry: false })?.isDirectory() ?? false;
    } catch {
      return lookAt(path)?.isDirectory() ?? false;
    }
  };

  const isReal = (directory: string): boolean => {
    const known = directories.get(directory);
    if (known !== undefined) return known;
    const real = isReal(parentOf(directory)) && holdsDirectory(directory);
    directories.set(directory, real);
    return real;
  };

  /** Drops all cached results if a path has one, because it may be cached under other spellings too. */
  const forget = (path: string) => {
    if (!directories.has(path)) return;
    directories.clear();
    directories.set("", true);
  };

  const makeDirectory = (path: string) => {
    if (isReal(path)) return;
    makeDirectory(parentOf(path));
    try {
      fs.mkdirSync(at(path));
    } catch (error) {
      // Another process may have just created it, which is fine if it is a real directory.
      if (errnoOf(error) !== "EEXIST" || !(lookAt(path)?.isDirectory() ?? false)) {
        throw ioError("make the directory", shown(path), error);
      }
    }
    directories.set(path, true);
  };

  const guarded = <T>(operation: string, path: string, call: () => T): T => {
    if (!isReal(parentOf(path))) {
      throw ioError(operation, shown(path), new Error("a leading directory is missing"));
    }
    try {
      return call();
    } catch (error) {
      throw ioError(operation, shown(path), error);
    }
  };

  const reading = <T>(path: string, read: (fd: number) => T): T =>
    guarded("read", path, () => withFile(at(path), READ, read));

  const list = (directory: string): Listed[] => {
    if (!isReal(directory)) return [];
    const entries = fs.readdirSync(at(directory), { withFileTypes: true });
    let isLossy = false;
    const listed = entries.map((entry) => {
      const name = byteString(entry.name);
      isLossy ||= name !== entry.name && entry.name.includes("\ufffd");
      return { name, isDirectory: entry.isDirectory() };
    });
    // U+FFFD may replace bytes that are not UTF-8. In that case, list the directory again as raw bytes.
    if (!isLossy) return listed;
    return fs.readdirSync(at(directory), { encoding: "buffer" }).map((bytes) => {
      const name = byteString(Buffer.from(bytes));
      const path = directory === "" ? name : `${directory}/${name}`;
      return { name, isDirectory: lookAt(path)?.isDirectory() ?? false };
    });
  };

  const removeBelow = (path: string, stat: BigIntStats | null) => {
    if (stat === null) return;
    if (!stat.isDirectory()) return permitted(parentOf(path), () => fs.unlinkSync(at(path)));
    if (removeIfEmpty(path)) return;
    permitted(path, () => list(path)).forEach(({ name, isDirectory }) => {
      const below = `${path}/${name}`;
      // That saves a stat for each file. The slow way explains or repairs a failure.
      if (!isDirectory && quietly(() => fs.unlinkSync(at(below)))) return;
      removeBelow(below, lookAt(below));
    });
    permitted(parentOf(path), () => fs.rmdirSync(at(path)));
  };

  /**
   * Returns false if the directory is not empty. Call it before removing the contents: a mount point fails here with
   * EBUSY, so mounted data is never deleted.
   */
  const removeIfEmpty = (path: string): boolean => {
    try {
      permitted(parentOf(path), () => fs.rmdirSync(at(path)));
      return true;
    } catch (error) {
      if (["ENOTEMPTY", "EEXIST"].includes(errnoOf(error) ?? "")) return false;
      throw error;
    }
  };

  /** Retries `call` after a chmod, because some tools leave directories without write permission. */
  const permitted = <T>(directory: string, call: () => T): T => {
    try {
      return call();
    } catch (error) {
      if (!["EACCES", "EPERM"].includes(errnoOf(error) ?? "") || directory === "") throw error;
      fs.chmodSync(at(directory), 0o700);
      return call();
    }
  };

  return {
    root,
    list,
    makeDirectory,
    isDirectory: isReal,
    glance(path) {
      if (!isReal(parentOf(path))) return null;
      try {
        // The kernel walks every component of a path, so a relative one is faster.
        return fs.lstatSync(
          process.cwd() === root && path ? fsBytes(path) : at(path),
          MAY_BE_ABSENT,
        ) ?? null;
      } catch {
        return null;
      }
    },
    lstat: (path) => isReal(parentOf(path)) ? lookAt(path) : null,
    readFile: (path) =>
      reading(path, (fd) => {
        const { size } = fs.fstatSync(fd);
        if (size > MAX_OBJECT) throw objectTooLarge(size, { path: quotePath(path) });
        return fs.readFileSync(fd);
      }),
    readAt: (path, buffer, position) =>
      reading(path, (fd) => fs.readSync(fd, buffer, 0, buffer.length, position)),
    readLink: (path) =>
      guarded("read", path, () => {
        const target: string | Buffer = fs.readlinkSync(at(path), { encoding: "buffer" });
        return Buffer.from(target);
      }),
    createFile(path, content, executable) {
      makeDirectory(parentOf(path));
      return guarded("write", path, () => {
        const fd = fs.openSync(at(path), CREATE, executable ? 0o777 : 0o666);
        try {
          for (const chunk of "chunks" in content ? content.chunks() : [content]) {
            writeAll(fd, chunk);
          }
          return statData(fs.fstatSync(fd, { bigint: true }));
        } finally {
          fs.closeSync(fd);
        }
      });
    },
    createLink(path, target) {
      makeDirectory(parentOf(path));
      return guarded("link", path, () => {
        fs.symlinkSync(fsBytes(byteString(Buffer.from(target))), at(path));
        return statData(fs.lstatSync(at(path), { bigint: true }));
      });
    },
    rename: (from, to) =>
      guarded("replace", to, () => {
        fs.renameSync(at(from), at(to));
        return statData(fs.lstatSync(at(to), { bigint: true }));
      }),
    obstacle(path) {
      for (let end = path.indexOf("/"); end > 0; end = path.indexOf("/", end + 1)) {
        const directory = path.slice(0, end);
        if (isReal(directory)) continue;
        const stat = lookAt(directory);
        return stat === null ? null : { path: directory, stat };
      }
      const stat = lookAt(path);
      return stat === null ? null : { path, stat };
    },
    remove(path) {
      if (!isReal(parentOf(path))) return;
      try {
        removeBelow(path, lookAt(path));
      } catch (error) {
        throw ioError("remove", shown(path), error);
      } finally {
        forget(path);
      }
    },
    removeIfEmpty(path) {
      if (!isReal(path)) return true;
      try {
        return removeIfEmpty(path);
      } catch (error) {
        throw ioError("remove", shown(path), error);
      } finally {
        forget(path);
      }
    },
    pruneEmpty(directory, spared) {
      for (let path = directory; path !== "" && isReal(path); path = parentOf(path)) {
        if (spared && byteString(spared) === `${byteString(root)}/${path}`) return;
        try {
          permitted(parentOf(path), () => fs.rmdirSync(at(path)));
        } catch (error) {
          if (["ENOTEMPTY", "EEXIST", "EBUSY"].includes(errnoOf(error) ?? "")) return;
          if (errnoOf(error) !== "ENOENT") throw ioError("remove", shown(path), error);
        }
        forget(path);
      }
    },
  };
}
