/**
 * Copes with a multi-pack-index that git writes while packs are being combined. Git lists the packs before it takes
 * its lock, so nothing can stop it from naming a pack that is about to be removed.
 */
import fs from "node:fs";
import { indexedPacks } from "./multi-pack-index.ts";
import { isOwnPack } from "./pack-name.ts";
import { discard, namesIn } from "../files.ts";

/** Git compares the times of packs in whole seconds, and a file system's clock may lag a little. */
const OLDER_BY_MS = 2000;

/**
 * Makes a pack older than the one that will replace it. A multi-pack-index records only the newest copy of each
 * object, so even a stale one then leads to the copy that stays. Never throws.
 */
export function backdatePack(path: string): void {
  const time = new Date(Date.now() - OLDER_BY_MS);
  try {
    if (fs.statSync(path).mtime > time) fs.utimesSync(path, time, time);
  } catch {
    // The pack is gone, or belongs to another user.
  }
}

/** Removes a multi-pack-index that names a removed pack of agentq's. It is a cache, which `git repack` also drops. */
export function removeStaleMultiPackIndex(packDirectory: string): void {
  const files = namesIn(packDirectory);
  const isRemoved = (name: string): boolean =>
    isOwnPack(name) && !fs.existsSync(`${packDirectory}/${name}.idx`);
  if (![...indexedPacks(packDirectory, files) ?? []].some(isRemoved)) return;
  const layers = `${packDirectory}/multi-pack-index.d`;
  discard(`${packDirectory}/multi-pack-index`);
  discard(`${layers}/multi-pack-index-chain`);
  for (const directory of [packDirectory, layers]) {
    for (const file of namesIn(directory)) {
      if (/^multi-pack-index-\w+\.(midx|bitmap|rev)$/.test(file)) discard(`${directory}/${file}`);
    }
  }
}
