/** Reads the reflog of HEAD or of a branch, and has the parts that its writers share. */
import { readFileSync, statSync } from "node:fs";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import type { Oid } from "../types.ts";
import { checkRefName, isPerWorktreeRef } from "./ref-name.ts";
import type { RefDirectories } from "./refs.ts";
import { readTableLog, stackOf } from "./reftable/read.ts";
import { readStack } from "./reftable/stack.ts";
import { isZeroOid, OID_PATTERN } from "../objects/object-format.ts";
import type { GitConfig } from "../config/config.ts";

export interface ReflogEntry {
  /** Null when the ref was created. */
  readonly old: Oid | null;
  readonly new: Oid;
  /** Seconds since 1970. */
  readonly seconds: number;
  /** For example `commit (amend): Fix the parser` or `rebase (finish): …`. */
  readonly message: string;
}

/** `savedReflog` stands in for that of HEAD, for work on behalf of another worktree. */
export type ReflogOwner = RefDirectories & { readonly savedReflog?: readonly ReflogEntry[] };

export const reflogPath = (dirs: RefDirectories, name: string): string =>
  `${isPerWorktreeRef(name) ? dirs.gitDir : dirs.commonDir}/logs/${name}`;

const LINE = new RegExp(
  String.raw`^(${OID_PATTERN}) (${OID_PATTERN}) [^\t]*> (\d+) [+-]\d+(?:\t(.*))?$`,
  "s",
);

/**
 * The entries of `HEAD` or a full ref name, newest first. A ref without a reflog has none. Damaged lines are skipped.
 * @throws `ref-name-invalid`, `io-error`
 */
export function readReflog(dirs: ReflogOwner, name = "HEAD"): ReflogEntry[] {
  if (name !== "HEAD") checkRefName(name);
  else if (dirs.savedReflog) return [...dirs.savedReflog];
  if (dirs.refStorage === "reftable") return readTableLog(dirs, name);
  return readLines(reflogPath(dirs, name)).reverse().flatMap((line) => {
    const [, old, oid, seconds, message = ""] = LINE.exec(line) ?? [];
    if (oid === undefined) return [];
    return { old: isZeroOid(old) ? null : old!, new: oid, seconds: Number(seconds), message };
  });
}

/** A value that changes whenever the reflog does. Null if there is none, as for a missing or a saved one. */
export function reflogVersion(dirs: ReflogOwner, name: string): string | null {
  if (name === "HEAD" && dirs.savedReflog) return null;
  if (dirs.refStorage === "reftable") {
    return readStack(stackOf(dirs, name), (stack) => stack.map((table) => table.name).join());
  }
  try {
    const file = statSync(reflogPath(dirs, name), { throwIfNoEntry: false });
    return file ? `${file.ino} ${file.size} ${file.ctimeMs}` : null;
  } catch {
    // Reading the reflog reports the error.
    return null;
  }
}

function readLines(path: string): string[] {
  try {
    return readFileSync(path, "utf8").split("\n");
  } catch (error) {
    if (["ENOENT", "ENOTDIR", "EISDIR"].includes(errnoOf(error) ?? "")) return [];
    throw ioError("read", path, error);
  }
}

/** The current time as a reflog records it. It is in UTC, because looking up the local time zone takes about 10 ms. */
export function reflogTime(): string {
  return `${Math.floor(Date.now() / 1000)} +0000`;
}

/** Whether git would create a reflog for this ref. */
export function wantsReflog(home: { bare: boolean; config: GitConfig }, name: string): boolean {
  const setting = home.config.get("core.logAllRefUpdates");
  if (setting?.toLowerCase() === "always") return true;
  const on = setting === null ? !home.bare : home.config.getBoolean("core.logAllRefUpdates");
  return Boolean(on) && (name === "HEAD" || /^refs\/(heads|remotes|notes)\//.test(name));
}
