/**
 * Fetches into a private repository from a server without filters, where each commit brings its files. Those cross the
 * wire once for each state directory: processes take turns, and the files of a shallow clone are copied from it.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { isAgentqError } from "../../errors.ts";
import { enumerate } from "../../git/history/enumerate.ts";
import { copyBlobs } from "../../git/objects/copy-blobs.ts";
import type { ObjectStore } from "../../git/objects/odb.ts";
import { storePack } from "../../git/pack/pack-store.ts";
import { fetchedList } from "../../git/refs/fetched-list.ts";
import type { FetchOptions, FetchTarget, Oid, Origin } from "../../git/types.ts";
import { BEAT_MS, takeWorktreeLock, type WorktreeLock } from "../../git/worktree/worktree-lock.ts";
import { systemClock } from "../../platform/clock.ts";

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
    if (store.nearby && store.depth) await copyBoundary(store.nearby, store, options.signal);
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

/** Starts an empty store with a boundary commit of the clone, so that the server sends only differences from it. */
async function copyBoundary(
  clone: FetchTarget,
  store: ObjectStore,
  signal?: AbortSignal,
): Promise<void> {
  const fetched = fetchedList(store);
  if (fetched.list().length > 0) return;
  try {
    const [commit] = clone.shallow?.() ?? [];
    if (commit === undefined) return;
    const all = [...enumerate(clone, [commit], [], undefined, new Set([commit]))];
    const left = new Set(await copyBlobs(clone, all.map(({ oid }) => oid), store, signal));
    storePack(store.packDirectory, clone, all.filter(({ oid }) => left.has(oid)));
    store.refresh();
    fetched.add([commit], []);
  } catch (error) {
    // If the clone was deleted or is damaged, the origin sends everything.
    if (signal?.aborted || !isAgentqError(error)) throw error;
  }
}
