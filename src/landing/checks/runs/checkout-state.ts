/** What commands have left in a run's checkout, and whether the work of its last `setup` is still there. */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { readSparseIndex } from "../../../git/index/index-file.ts";
import { hasId } from "../../../git/objects/oid.ts";
import { isGitlinkMode } from "../../../git/objects/tree.ts";
import { quotePath } from "../../../git/paths/path-quote.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import type { Oid } from "../../../git/types.ts";
import { formatOf } from "../../../git/objects/object-format.ts";
import { hash } from "../../../platform/hash.ts";
import { cacheRule } from "../../settings/cache.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { isRuntimeFile } from "../../settings/runtime-files.ts";
import { quietly } from "./locks.ts";
import type { Check } from "./types.ts";

export interface Checkout {
  readonly path: string;
  readonly gitDir: string;
}

/** A checkout and the tree that it holds. */
type FilledCheckout = Checkout & { readonly tree: Oid };

const stampSchema = z.object({ key: z.string(), outputs: z.array(z.string()) });

export const setupStampPath = (gitDir: string): string => join(gitDir, "agentq-setup");

export const trackedIn = ({ gitDir, tree }: FilledCheckout) =>
  readSparseIndex(join(gitDir, "index"), formatOf(tree)).entries;

/** Lists untracked files, ignored or not. A cache, an empty folder or a nested repository is not entered. */
export function listUntracked(checkout: FilledCheckout, cache: Check["cache"]): string[] {
  const files = openWorkTree(checkout.path);
  const tracked = new Set(trackedIn(checkout).map(({ path }) => path));
  const isCache = cacheRule(cache);
  const found: string[] = [];
  const folders = [""];
  for (const folder of folders) {
    let entries: ReturnType<typeof files.list> = [];
    quietly(() => entries = files.list(folder));
    if (folder !== "" && entries.some(({ name }) => name === ".git")) {
      // An emptied submodule keeps its folder, so only `.git` shows that it is still there.
      found.push(folder, `${folder}/.git`);
      continue;
    }
    if (entries.length === 0) found.push(folder);
    for (const { name, isDirectory } of entries) {
      const path = folder === "" ? name : `${folder}/${name}`;
      if (isDirectory && !isCache({ path, isDirectory, isIgnored: true }, files)) {
        folders.push(path);
      } else if (!tracked.has(path)) found.push(path);
    }
  }
  return found;
}

export interface RemovalWatch {
  /** Whether the checkout was deleted or emptied, even if another directory has taken its place. */
  wasRemoved(): boolean;
  close(): void;
}

/** Keeps the directory open where the system allows that, so that no new directory can get its inode. */
export function watchRemoval(path: string): RemovalWatch {
  let fd: number | undefined;
  quietly(() => fd = fs.openSync(path, "r"));
  return {
    wasRemoved() {
      let isRemoved = !fs.existsSync(path);
      // A check may have made the directory unreadable.
      quietly(() => {
        isRemoved ||= fd !== undefined && fs.fstatSync(fd).ino !== fs.statSync(path).ino;
        isRemoved ||= fs.readdirSync(path).length === 0;
      });
      return isRemoved;
    },
    close: () => void quietly(() => fd !== undefined && fs.closeSync(fd)),
  };
}

/** Call this before anything that may undo the last setup. */
export function forgetSetup(gitDir: string): void {
  fs.rmSync(setupStampPath(gitDir), { force: true, recursive: true });
}

export interface PendingSetup {
  /** Why the setup runs although its inputs are unchanged, or null. */
  readonly note: string | null;
  succeeded(): void;
}

/**
 * Returns null if the check needs no setup now. A setup is skipped only if all that it made is still there.
 * Otherwise a commit could pass in the run that installs, and fail in the next.
 */
export function beginSetup(
  checkout: FilledCheckout & { readonly buildFolders?: readonly string[] },
  { setup, cache, sandbox }: Check,
): PendingSetup | null {
  if (setup === undefined) {
    forgetSetup(checkout.gitDir);
    return null;
  }
  const tracked = trackedIn(checkout);
  const isInput = pathMatcher(setup.inputs);
  const inputs = tracked.filter(({ path, mode }) =>
    isRuntimeFile(path) || isInput(isGitlinkMode(mode) ? `${path}/` : path)
  ).map((
    { path, mode, oid },
  ) => [path, mode, oid]);
  // Containers that share a clone also share `gitDir`, but each may have its own checkout.
  const place = [checkout.path, fs.statSync(checkout.path).ino, ...checkout.buildFolders ?? []];
  const key = hash("sha256", JSON.stringify([setup.command, sandbox, cache, inputs, place]));
  const before = openWorkTree(checkout.path);
  const last = readStamp(checkout.gitDir);
  let note: string | null = null;
  if (last?.key === key) {
    const lost = last.outputs.find((path) => before.glance(path) === null);
    if (lost === undefined) return null;
    // A submodule cannot be kept.
    const isSubmodule = tracked.some(({ path, mode }) =>
      isGitlinkMode(mode) && `${lost}/`.startsWith(`${path}/`)
    );
    if (!isSubmodule) {
      note = `setup runs again because ${quotePath(lost)} is gone. To keep it, list it in "cache".`;
    }
  }
  forgetSetup(checkout.gitDir);
  const changeTimes = tracked.map(({ path }) => before.glance(path)?.ctimeMs);

  function writeStamp(): void {
    const after = openWorkTree(checkout.path);
    const hasEdits = tracked.some(({ path, oid }, i) => {
      const stat = after.glance(path);
      return stat?.ctimeMs !== changeTimes[i] &&
        !(stat?.isFile() && hasId("blob", after.readFile(path), oid));
    });
    // The next checkout undoes edits of tracked files.
    if (hasEdits) return;
    const outputs = listUntracked(checkout, cache);
    fs.writeFileSync(setupStampPath(checkout.gitDir), JSON.stringify({ key, outputs }));
  }
  return { note, succeeded: () => quietly(writeStamp) };
}

function readStamp(gitDir: string): z.output<typeof stampSchema> | null {
  try {
    return stampSchema.parse(JSON.parse(fs.readFileSync(setupStampPath(gitDir), "utf8")));
  } catch {
    return null;
  }
}
