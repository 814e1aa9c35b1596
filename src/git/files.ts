/** The plain file operations that the readers and writers of a repository share. */
import { Buffer } from "node:buffer";
import fs from "node:fs";

/** Runs `work` with an open file, and closes it. A new file gets the default permissions. */
export function withFile<T>(path: fs.PathLike, flags: fs.OpenMode, work: (fd: number) => T): T {
  const fd = fs.openSync(path, flags, 0o666);
  try {
    return work(fd);
  } finally {
    fs.closeSync(fd);
  }
}

/** Reads `length` bytes at `position` into a buffer of their own. There are fewer only at the end of the file. */
export function readAt(fd: number, position: number, length: number): Buffer {
  const data = Buffer.allocUnsafeSlow(length);
  let done = 0;
  while (done < length) {
    const count = fs.readSync(fd, data, done, length - done, position + done);
    if (count === 0) break;
    done += count;
  }
  return data.subarray(0, done);
}

/** Writes all of `data` at `position`, or else at the file's own position. */
export function writeAll(fd: number, data: Uint8Array, position?: number): void {
  for (let done = 0; done < data.length;) {
    const at = position === undefined ? null : position + done;
    done += fs.writeSync(fd, data, done, data.length - done, at);
  }
}

/** Creates or overwrites a file, and syncs its content. */
export function writeAndSync(path: string, content: string | Uint8Array): void {
  withFile(path, "w", (fd) => {
    fs.writeFileSync(fd, content);
    fs.fsyncSync(fd);
  });
}
