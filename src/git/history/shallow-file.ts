/** Writes git's `shallow` file, which lists the commits whose parents a clone lacks. */
import fs from "node:fs";
import { join } from "node:path";
import { replaceFileDurable } from "../../platform/fs/durable.ts";
import { withLock } from "../refs/ref-update.ts";
import type { Oid } from "../types.ts";

/** Adds and removes boundary commits under git's lock, and keeps those of other processes. @throws `ref-locked` */
export function changeShallow(
  commonDir: string,
  added: readonly Oid[],
  removed: readonly Oid[] = [],
): void {
  const path = join(commonDir, "shallow");
  withLock(`${path}.lock`, "shallow", commonDir, () => {
    const before = fs.existsSync(path) ? fs.readFileSync(path, "latin1").split("\n") : [];
    const kept = before.filter((oid) => oid !== "" && !removed.includes(oid));
    const boundary = [...new Set([...kept, ...added])].sort();
    if (boundary.length === 0) fs.rmSync(path, { force: true });
    else replaceFileDurable(path, `${boundary.join("\n")}\n`, { mode: 0o644 });
  });
}
