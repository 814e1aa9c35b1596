/** What a check may have done to the tracked directories of a work tree that is ours: mounts and permissions. */
import fs from "node:fs";
import { ioError } from "../platform/durable.ts";
import { mountPoints } from "../platform/mount.ts";
import { byteString, type FsPath, fsPath } from "../platform/path-bytes.ts";
import { modeOfNew } from "../platform/umask.ts";
import { quotePath } from "./path-quote.ts";
import { parentOf, type WorkTree } from "./work-tree.ts";

type Paths = readonly { readonly path: string }[];

/**
 * What is mounted on a tracked path is nobody's debris. An untracked mount shows when it is to be removed.
 * @throws `io-error`
 */
export function refuseMounts({ root }: WorkTree, ...tracked: readonly Paths[]): void {
  const top = `${byteString(root)}/`;
  for (const point of mountPoints().filter((one) => one.startsWith(top))) {
    const name = point.slice(top.length);
    if (!tracked.flat().some(({ path }) => `${path}/`.startsWith(`${name}/`))) continue;
    const busy = Object.assign(new Error("EBUSY: something is mounted there"), { code: "EBUSY" });
    throw ioError("reset", `${root}/${quotePath(name)}`, busy);
  }
}

/** Gives the top and the directories of `leaves` back the permissions that new ones would have. */
export function restoreDirectories(files: WorkTree, leaves: Paths): void {
  const wanted = modeOfNew(0o777);
  const restore = (path: FsPath, mode: number): void => {
    if ((mode & wanted) === wanted) return;
    try {
      fs.chmodSync(path, mode & 0o7777 | wanted);
    } catch {
      // Somebody else's, or a file system without modes: what has to be written there says so.
    }
  };
  restore(files.root, fs.lstatSync(files.root).mode);
  const seen = new Set([""]);
  const visit = (directory: string): void => {
    if (seen.has(directory)) return;
    seen.add(directory);
    visit(parentOf(directory));
    const stat = files.glance(directory);
    if (stat?.isDirectory()) restore(fsPath(files.root, directory), stat.mode);
  };
  for (const { path } of leaves) visit(parentOf(path));
}
