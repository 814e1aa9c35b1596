/**
 * Fetches into a private repository from a server without filters, where each commit brings its files. Those cross the
 * wire once for each state directory: processes take turns, and the files of a shallow clone are copied from it.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import type { ObjectStore } from "../../../git/objects/odb.ts";
import type { FetchOptions, Oid, Origin } from "../../../git/types.ts";
import {
  BEAT_MS,
  takeWorktreeLock,
  type WorktreeLock,
} from "../../../git/worktree/worktree-lock.ts";
import { systemClock } from "../../../platform/clock.ts";
import { seedFromClone } from "./seed.ts";

const LOCK = "agentq-fetch";
const POLL_MS = 50;
const SILENCE_MS = 3 * BEAT_MS;

export async function fetchOnce(
  origin: Origin,
  oids: readonly Oid[],
  store: ObjectStore,
  options: FetchOptions,
): Promise<void> {
  const lock = await takeTurn(dirname(store.directory), options.signal);
  try {
    store.refresh();
    await seedFromClone(store, options.signal);
    await origin.fetch(oids.filter((oid) => !store.has(oid)), store, options);
  } finally {
    lock?.release();
  }
}

/** Null if the holder has fallen silent. The lock only saves bytes, so a suspended process holds nobody up. */
async function takeTurn(directory: string, signal?: AbortSignal): Promise<WorktreeLock | null> {
  const ageOf = (name: string): number => {
    const stat = fs.lstatSync(join(directory, name), { throwIfNoEntry: false });
    return Math.abs(Date.now() - (stat?.mtimeMs ?? 0));
  };
  for (;;) {
    const lock = takeWorktreeLock(directory, LOCK);
    if (lock || Math.min(ageOf(`${LOCK}.lock`), ageOf(`${LOCK}.beat`)) > SILENCE_MS) return lock;
    await systemClock.sleep(POLL_MS, signal);
  }
}
