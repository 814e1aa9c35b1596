/** Finds the tracked files that an install reads, by their access times. */
import fs from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { statData } from "../../../git/index/file-stat.ts";
import { readSparseIndex } from "../../../git/index/index-file.ts";
import { serializeIndex } from "../../../git/index/index-write.ts";
import { formatOf } from "../../../git/objects/object-format.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { fsPath } from "../../../platform/fs/path-bytes.ts";
import { quietly } from "../../../platform/quietly.ts";
import { fileOfCheck } from "../checkouts/check-repository.ts";
import type { Watch } from "../installs/family.ts";
import type { FilledCheckout } from "./checkout-state.ts";

/** Seconds since 1970. Linux and macOS record a read if the access time is older than the last change. */
const LONG_AGO = 1e9;

const mark = (file: fs.PathLike): void =>
  fs.lutimesSync(file, LONG_AGO, fs.lstatSync(file).mtimeMs / 1000);

const wasRead = (file: fs.PathLike): boolean =>
  fs.lstatSync(file, { throwIfNoEntry: false })?.atimeMs !== LONG_AGO * 1000;

/** Where a copy shares the blocks of its source, as on Btrfs and XFS, making it may count as no read. */
function recordsCopies({ path }: FilledCheckout): boolean {
  const [source, copy] = [join(path, ".git"), `${path}.probe`];
  const isCopied = quietly(() => {
    mark(source);
    fs.copyFileSync(source, copy, fs.constants.COPYFILE_FICLONE);
  });
  fs.rmSync(copy, { force: true });
  return isCopied && wasRead(source);
}

/** Also updates both indexes, because a mark would otherwise look like an edit. */
function markTracked({ path, gitDir, tree }: FilledCheckout, paths: readonly string[]): void {
  const [files, format] = [openWorkTree(path), formatOf(tree)];
  const stats = new Map(paths.map((one) => {
    const before = statData(files.lstat(one)!);
    mark(fsPath(path, one));
    return [one, { before, after: statData(files.lstat(one)!) }];
  }));
  for (const index of [join(gitDir, "index"), fileOfCheck(gitDir, "index")].filter(fs.existsSync)) {
    const { entries, cacheTree, timestamp } = readSparseIndex(index, format);
    const updated = entries.map((entry) => {
      const { before, after } = stats.get(entry.path) ?? {};
      return isDeepStrictEqual(entry.stat, before) ? { ...entry, stat: after! } : entry;
    });
    fs.writeFileSync(index, serializeIndex({ entries: updated, cacheTree }, format));
    // The content of files that are newer than the index is still compared.
    fs.utimesSync(index, timestamp!.sec, timestamp!.sec);
  }
}

export function watchFiles(checkout: FilledCheckout, paths: readonly string[]): Watch {
  const files = openWorkTree(checkout.path);
  const present = paths.filter((path) => files.glance(path)?.isDirectory() === false);
  // Git opens one of these to list or read the project's files, and neither to set a hook's path.
  const gitFiles = ["index", "objects/info/alternates"]
    .map((name) => fileOfCheck(checkout.gitDir, name));
  const isMarked = quietly(() => markTracked(checkout, present));
  const missesCopies = !recordsCopies(checkout);
  quietly(() => gitFiles.forEach(mark));
  return () =>
    isMarked
      ? {
        paths: present.filter((path) => wasRead(fsPath(checkout.path, path))),
        isPartial: missesCopies || gitFiles.some(wasRead),
      }
      : null;
}
