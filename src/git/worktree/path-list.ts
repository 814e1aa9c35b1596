/** A set of paths in a file of the git directory. It holds byte strings, each followed by NUL. */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { ioError, replaceFileDurable } from "../../platform/fs/durable.ts";
import { readIfPresent } from "../files.ts";

/** @throws `io-error` */
export function readPaths(file: string): Set<string> {
  return new Set(readIfPresent(file)?.toString("latin1").split("\0").slice(0, -1));
}

/** @throws `io-error` */
export function addPaths(file: string, paths: readonly string[]): void {
  if (paths.length === 0) return;
  const known = readPaths(file);
  const added = paths.filter((path) => !known.has(path)).map((path) => `${path}\0`);
  try {
    fs.appendFileSync(file, added.join(""), "latin1");
  } catch (error) {
    throw ioError("write", file, error);
  }
}

/** @throws `io-error` */
export function writePaths(file: string, paths: readonly string[]): void {
  const content = Buffer.from(paths.map((path) => `${path}\0`).join(""), "latin1");
  replaceFileDurable(file, content, { mode: 0o644 });
}
