/** Completes a transaction of ref-transaction.ts in a repository whose refs are files. */
import {
  closeSync,
  existsSync,
  fchmodSync,
  fstatSync,
  fsyncSync,
  openSync,
  readdirSync,
  renameSync,
  rmdirSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { errnoOf, ioError } from "../../../platform/fs/durable.ts";
import { fsyncDirectory } from "../../objects/loose.ts";
import { reflogTime } from "../../refs/reflog.ts";
import { sharedBits } from "../../repository/shared-repository.ts";
import { makeSharedDirectory } from "./shared-directory.ts";
import { removeFile } from "../../../platform/fs/remove-file.ts";
import { formatOf } from "../../objects/object-format.ts";
import type { RefUpdate } from "../../types.ts";
import type { PreparedRefs, RefHost } from "./ref-transaction.ts";
import { cannot, discard, readText, withFile, writeAll } from "../../files.ts";
import { pendingValue } from "../../refs/refs.ts";

/** Removes a tree of empty directories. Returns false if it contains a file. @throws `io-error` */
export function removeEmpty(path: string): boolean {
  try {
    for (const entry of readdirSync(path, { withFileTypes: true })) {
      if (!entry.isDirectory() || !removeEmpty(join(path, entry.name))) return false;
    }
    rmdirSync(path);
    return true;
  } catch (cause) {
    const errno = errnoOf(cause);
    if (errno === "ENOENT" || errno === "ENOTDIR") return true;
    if (errno === "ENOTEMPTY" || errno === "EEXIST") return false;
    throw ioError("remove", path, cause);
  }
}

/** The path of a ref's file, or of a directory of refs. */
export const fileOf = ({ commonDir, refsDirectory }: RefHost, name: string) =>
  refsDirectory !== undefined && /^refs(\/|$)/.test(name)
    ? refsDirectory + name.slice("refs".length)
    : join(commonDir, name);

export function preparedFiles(
  host: RefHost,
  targets: readonly RefUpdate[],
  release: () => void,
): PreparedRefs {
  const { commonDir } = host;
  const values = targets.map(({ ref }) => pendingValue(fileOf(host, ref)));
  const open: number[] = [];
  let staged = false;
  let moved = 0;
  const end = () => {
    for (const fd of open.splice(0)) {
      try {
        closeSync(fd);
      } catch {
        // The file has already been synced, or is about to be discarded.
      }
    }
    if (staged) values.slice(moved).forEach(discard);
    release();
  };
  const stage = () => {
    staged = true;
    targets.forEach(({ new: oid }, i) => {
      // A killed process, perhaps another user's, may have left this file. Do not reuse it.
      removeFile(values[i]!);
      const fd = openSync(values[i]!, "wx", 0o666);
      open.push(fd);
      writeAll(fd, new TextEncoder().encode(`${oid}\n`));
      share(fd, host.sharedMode);
    });
    return [...open];
  };
  return {
    status: "prepared",
    release: end,
    commit() {
      try {
        for (const fd of stage()) fsyncSync(fd);
        const head = headTarget(commonDir);
        for (const target of targets) appendReflogs(host, target, target.ref === head);
        for (const [i, { ref }] of targets.entries()) {
          const path = fileOf(host, ref);
          try {
            renameSync(values[i]!, path);
          } catch (cause) {
            // A git process may have created an empty directory at this path since the check.
            if (!removeEmpty(path)) throw cause;
            renameSync(values[i]!, path);
          }
          moved++;
        }
        syncDirectories(host, targets);
        return null;
      } catch (cause) {
        if (moved > 0) return { moved, cause };
        throw cannot(`write refs in ${commonDir}`, cause);
      } finally {
        end();
      }
    },
  };
}

/**
 * Makes the renames durable. For new refs it syncs the parents up to `refs/`, because this transaction may have
 * created directories.
 */
function syncDirectories(host: RefHost, targets: readonly RefUpdate[]): void {
  const directories = new Set<string>();
  for (const { ref, old } of targets) {
    let directory = dirname(ref);
    directories.add(directory);
    while (old === null && directory !== "refs") {
      directory = dirname(directory);
      directories.add(directory);
    }
  }
  for (const directory of directories) fsyncDirectory(fileOf(host, directory));
}

function appendReflogs(host: RefHost, update: RefUpdate, isHead: boolean): void {
  for (const name of isHead ? [update.ref, "HEAD"] : [update.ref]) {
    const path = join(host.commonDir, "logs", name);
    if (!existsSync(path)) {
      if (!host.logs(name)) continue;
      removeEmpty(path);
      makeSharedDirectory(host.commonDir, dirname(path), host.sharedMode);
    }
    const line = `${
      update.old ?? formatOf(update.new).zero
    } ${update.new} ${host.identity()} ${reflogTime()}\tpush\n`;
    withFile(path, "a", (fd) => {
      writeAll(fd, new TextEncoder().encode(line));
      share(fd, host.sharedMode);
    });
  }
}

function share(fd: number, sharedMode: number): void {
  if (sharedMode) fchmodSync(fd, sharedBits(fstatSync(fd).mode & 0o7777, sharedMode));
}

function headTarget(commonDir: string): string | null {
  return /^ref:\s*(\S+)/.exec(readText(join(commonDir, "HEAD"), "latin1") ?? "")?.[1] ?? null;
}
