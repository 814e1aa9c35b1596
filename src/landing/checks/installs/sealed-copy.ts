/**
 * Copies the packages of npm or pnpm from a checkout's sealed installation into a worktree, where that is the same as
 * installing them. It takes no lock, so a check may be running there. The seal shows afterwards that the copy is whole.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { posix } from "node:path";
import { setImmediate } from "node:timers/promises";
import { openWorkTree, parentOf } from "../../../git/worktree/work-tree.ts";
import { byteString, fsPath } from "../../../platform/fs/path-bytes.ts";
import type { Install } from "../../settings/install.ts";
import type { Place } from "./family.ts";
import { digestOfFile } from "./inputs.ts";
import { type FamilySeal, recipeOf } from "./plan.ts";
import { FOLDER, isIntact, readSeals } from "./seal.ts";

/** The copy grows here, so that a killed process leaves no half installation. */
const STAGE = ".agentq-copy";
/** The files in which pnpm writes the project's path. */
const RELOCATABLE = /(^|\/)node_modules\/(\.bin\/[^/]+|\.pnpm-workspace-state[^/]*)$/;
/** Neither a shell's double quotes nor JSON would escape such a path. */
const PLAIN_PATH = /^[^"\\$`:\x00-\x1f]+$/;
/** Timers, such as that of a lease, get their turn after this many files. */
const BATCH = 200;

export const canCopy = ({ manager }: Install): boolean => manager === "npm" || manager === "pnpm";

/**
 * Returns false if no checkout has a suitable installation.
 * @param installs all those for JavaScript
 * @param replaceable the paths that may give way to the copy
 */
export async function copySealed(
  place: Place,
  installs: readonly Install[],
  checkouts: readonly string[],
  { replaceable, signal }: {
    readonly replaceable: readonly string[];
    readonly signal: AbortSignal;
  },
): Promise<boolean> {
  const { files } = place;
  const recipe = recipeOf(place, installs);
  const isPnpm = installs.some(({ manager }) => manager === "pnpm");
  for (const checkout of checkouts) {
    const { byName, writtenMs } = readSeals(checkout);
    const seal: FamilySeal | undefined = byName.npm;
    if (seal?.recipe !== recipe || !hasSameSources(place, seal)) continue;
    try {
      // pnpm has a store for each file system, and refuses packages that came from another.
      if (isPnpm && fs.statSync(checkout).dev !== fs.statSync(files.root).dev) continue;
      removeStage(place);
      files.createFile(`${STAGE}/.gitignore`, Buffer.from("*\n"), false);
      const roots = await stage(seal, fs.realpathSync(checkout), place, signal);
      if (roots === null || !isIntact({ files: openWorkTree(checkout) }, seal, writtenMs)) continue;
      for (const root of roots) moveIntoPlace(place, root, replaceable.includes(root));
      return true;
    } catch {
      // The checkout may be changing, or the target may be a mount point. The manager can still install.
      signal.throwIfAborted();
    } finally {
      removeStage(place);
    }
  }
  return false;
}

/** The install scripts of dependencies may have read the project's files. */
function hasSameSources(place: Place, { scripts }: FamilySeal): boolean {
  if (scripts === undefined) return false;
  if (scripts.sources === null) return scripts.scripted.length === 0;
  return Object.entries(scripts.sources).every(([path, id]) => digestOfFile(place, path) === id);
}

function removeStage({ files }: Place): void {
  if (files.glance(STAGE) !== null) files.remove(STAGE);
}

/** Returns the outermost paths, or null if a file names the checkout, and so would not work elsewhere. */
async function stage(
  { entries }: FamilySeal,
  checkout: string,
  { files }: Place,
  signal: AbortSignal,
): Promise<string[] | null> {
  const top = fs.realpathSync(files.root);
  const oldTop = Buffer.from(checkout);
  const folders = new Set<string>();
  const roots: string[] = [];
  for (const [index, [path, [shape]]] of entries.entries()) {
    if (index % BATCH === 0) await setImmediate(undefined, { signal });
    if (path.split("/").includes("..")) return null;
    if (!folders.has(parentOf(path))) {
      roots.push(path);
      files.makeDirectory(posix.join(STAGE, parentOf(path)));
    }
    const [from, to] = [fsPath(checkout, path), fsPath(top, `${STAGE}/${path}`)];
    if (shape === FOLDER) {
      fs.mkdirSync(to);
      folders.add(path);
    } else if (shape.startsWith("link ")) {
      const target = fs.readlinkSync(from, "buffer");
      const reached = posix.join(parentOf(path), target.toString("latin1"));
      if (target.includes(oldTop) || reached.startsWith("../")) return null;
      fs.symlinkSync(target, to);
    } else {
      const content = fs.readFileSync(from);
      fs.copyFileSync(from, to, fs.constants.COPYFILE_FICLONE);
      if (!content.includes(oldTop)) continue;
      if (!RELOCATABLE.test(path) || !PLAIN_PATH.test(top)) return null;
      const text = content.toString("latin1").split(byteString(checkout)).join(byteString(top));
      fs.writeFileSync(to, text, "latin1");
    }
  }
  return roots;
}

/** What else is in the way stays, such as the hooks that husky has written for its user. */
function moveIntoPlace({ files }: Place, path: string, isReplaceable: boolean): void {
  if (files.glance(path) !== null) {
    if (!isReplaceable) return;
    files.remove(path);
  }
  files.makeDirectory(parentOf(path));
  fs.renameSync(fsPath(files.root, `${STAGE}/${path}`), fsPath(files.root, path));
}
