/**
 * The seals of an installation, which show that no check has changed it. They are in `<checkout>.seal`, where no check
 * lists them. A seal names no inode and accepts the coarser times of an image, so it holds in a copy of the machine.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { parentOf } from "../../../git/worktree/work-tree.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { quietly } from "../../../platform/quietly.ts";
import type { Place } from "./family.ts";

/** The kind of a path with its size or target, and the time of a file. */
type State = readonly [shape: string, mtimeMs: number];
type Listing = Map<string, State>;

export interface Seal {
  /** What else the installation was made from. */
  readonly conditions?: string | undefined;
  /** Set if it cannot be kept. It follows the word "because". */
  readonly whyAgain?: string;
  /** The tracked manifests that the install has rewritten, each with its new bytes. */
  readonly rewritten?: Readonly<Record<string, string>>;
  readonly entries: readonly (readonly [string, State])[];
}

export interface Seals {
  readonly byName: Readonly<Record<string, Seal | undefined>>;
  /** The time of their file. */
  readonly writtenMs: number;
}

export const FOLDER = "folder";

export const sealPath = (checkout: string): string => `${checkout}.seal`;

export function readSeals(checkout: string): Seals {
  let seals: Seals = { byName: {}, writtenMs: 0 };
  quietly(() => {
    const byName: Seals["byName"] = JSON.parse(fs.readFileSync(sealPath(checkout), "utf8"));
    // Validating each entry would cost more than the comparison, which a damaged one fails.
    if (Object.values(byName).every((seal) => seal!.entries.every((one) => one[1].length === 2))) {
      seals = { byName, writtenMs: fs.statSync(sealPath(checkout)).mtimeMs };
    }
  });
  return seals;
}

export function writeSeals(checkout: string, byName: Seals["byName"]): void {
  fs.rmSync(sealPath(checkout), { force: true });
  quietly(() => fs.writeFileSync(sealPath(checkout), JSON.stringify(byName)));
}

function stateOf({ files }: Pick<Place, "files">, path: string): State | undefined {
  const stat = files.glance(path);
  if (stat === null) return undefined;
  if (stat.isDirectory()) return [FOLDER, 0];
  if (stat.isSymbolicLink()) return [`link ${files.readLink(path).toString("latin1")}`, 0];
  return [`${stat.mode & 0o100 ? "program" : "file"} ${stat.size}`, Math.floor(stat.mtimeMs)];
}

const foldersAbove = (path: string): string[] =>
  path.includes("/") ? [parentOf(path), ...foldersAbove(parentOf(path))] : [];

/** The tracked files at or below these paths, and the folders that lead to them. */
function trackedBelow({ tracked }: Place, roots: readonly string[]): Set<string> {
  const starts = roots.map((root) => `${root}/`);
  const below = tracked.filter((path) => starts.some((start) => `${path}/`.startsWith(start)));
  return new Set(below.flatMap((path) => [path, ...foldersAbove(path)]));
}

/** Each untracked path at or below the roots, parents first. */
function listing(place: Place, roots: readonly string[]): Listing {
  const found: Listing = new Map();
  const committed = trackedBelow(place, roots);
  const pending = [...roots];
  for (const path of pending) {
    const state = stateOf(place, path);
    if (state === undefined) continue;
    if (!committed.has(path)) found.set(path, state);
    if (state[0] !== FOLDER) continue;
    // A check may have made the folder unreadable. Its files then count as deleted.
    quietly(() => {
      for (const { name } of place.files.list(path)) {
        if (name !== "__pycache__") pending.push(`${path}/${name}`);
      }
    });
  }
  return found;
}

/** Removes all that is not tracked at or below the roots. */
export function removeUntracked(place: Place, roots: readonly string[]): void {
  const { files } = place;
  const committed = trackedBelow(place, roots);
  const pending = [...roots];
  for (const path of pending) {
    if (!committed.has(path)) files.remove(path);
    else pending.push(...files.list(path).map(({ name }) => `${path}/${name}`));
  }
}

/** An image keeps whole seconds, or gives all files one time. A copy may round. */
function isSame([shape, ms]: State, now: State | undefined, writtenMs: number): boolean {
  if (now?.[0] !== shape) return false;
  const nowMs = now[1];
  return Math.abs(nowMs - ms) <= 1 ||
    nowMs % 1000 === 0 && (Math.abs(nowMs - ms) < 1000 || nowMs === writtenMs);
}

/** Whether no sealed file was changed or deleted. */
export const isIntact = (place: Pick<Place, "files">, seal: Seal, writtenMs: number): boolean =>
  seal.entries.every(([path, state]) => isSame(state, stateOf(place, path), writtenMs));

/**
 * Removes all that is neither in the seal nor in the setting `cache`, and repeats the install's edits of manifests.
 * @returns the seal with the times that its files have here, or undefined if it is broken
 */
export function restore(
  place: Place,
  roots: readonly string[],
  seal: Seal,
  writtenMs: number,
): Seal | undefined {
  const now = listing(place, roots);
  if (!seal.entries.every(([path, state]) => isSame(state, now.get(path), writtenMs))) return;
  const entries = seal.entries.map(([path]) => [path, now.get(path)!] as const);
  entries.forEach(([path]) => now.delete(path));
  const isCache = pathMatcher(place.ownCache);
  const cached = [...now].filter(([path, [shape]]) => isCache(path, shape === FOLDER));
  const stays = new Set(cached.flatMap(([path]) => [path, ...foldersAbove(path)]));
  for (const path of now.keys()) if (!stays.has(path)) place.files.remove(path);
  for (const [path, bytes] of Object.entries(seal.rewritten ?? {})) {
    place.files.remove(path);
    place.files.createFile(path, Buffer.from(bytes, "latin1"), false);
  }
  return { ...seal, entries };
}

/** Leaves out the checkout's own packages, so that the next run removes them, and caches that the user has listed. */
export function entriesOf(
  place: Place,
  roots: readonly string[],
  own: readonly string[] = [],
): Seal["entries"] {
  const found = listing(place, roots);
  own.forEach((path) => found.delete(path));
  const onlyOwn = new Set(own.flatMap(foldersAbove));
  for (const [path, [shape]] of own.length > 0 ? found : []) {
    if (shape !== FOLDER) foldersAbove(path).forEach((folder) => onlyOwn.delete(folder));
  }
  onlyOwn.forEach((folder) => found.delete(folder));
  const isCache = pathMatcher(place.ownCache);
  // A pattern for a whole installation must not leave the packages without a seal.
  if (place.ownCache.length === 0 || roots.some((root) => isCache(root, true))) return [...found];
  return [...found].filter(([path, [shape]]) => !isCache(path, shape === FOLDER));
}
