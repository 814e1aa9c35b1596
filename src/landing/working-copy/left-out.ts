/**
 * Remembers the paths that `submit -m` left out, that `scrub` took out, or that the origin rejected for their size.
 * Many hints say "run agentq commit", and that must not add them.
 */
import fs from "node:fs";
import { join } from "node:path";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";

/** Holds byte strings, each followed by NUL. */
const fileIn = (gitDir: string): string => join(gitDir, "AGENTQ_LEFT_OUT");

/** @throws `io-error` */
export function readLeftOut(gitDir: string): Set<string> {
  try {
    return new Set(fs.readFileSync(fileIn(gitDir), "latin1").split("\0").slice(0, -1));
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return new Set();
    throw ioError("read", fileIn(gitDir), error);
  }
}

/** @throws `io-error` */
export function noteLeftOut(gitDir: string, paths: readonly string[]): void {
  if (paths.length === 0) return;
  const known = readLeftOut(gitDir);
  const added = paths.filter((path) => !known.has(path)).map((path) => `${path}\0`);
  try {
    fs.appendFileSync(fileIn(gitDir), added.join(""), "latin1");
  } catch (error) {
    throw ioError("write", fileIn(gitDir), error);
  }
}
