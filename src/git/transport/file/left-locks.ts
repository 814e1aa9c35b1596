/** Finds lock files that block ref updates in a repository on disk. `doctor` reports them and removes none. */
import { lstatSync } from "node:fs";
import { join } from "node:path";
import { type Clock, systemClock } from "../../../platform/clock.ts";
import type { OriginLock } from "../../types.ts";
import {
  adviseOnLock,
  breakStaleLock,
  describeOwner,
  type LockState,
  ownerLiveness,
  readLock,
} from "./ref-lock.ts";
import { guardingFile, resolveRef } from "./ref-transaction.ts";
import { refuseForeignOrigin } from "../../repository/ownership.ts";
import type { Repository } from "../../repository/repository.ts";
import { buryDead } from "./orphans.ts";

/** How long a push waits for another process's lock. */
const PUSH_WAIT_MS = 10_000;
/** The minimum time to watch a lock, even one that is already older than `PUSH_WAIT_MS`. */
const RECHECK_MS = 500;
const PAUSE_MS = 50;

/** Removes the locks and other files of dead processes, if the repository is writable. Never throws. */
export function removeDeadLocks(repository: Repository, refs: readonly string[]): void {
  const { workTree, gitDir, commonDir, config, objects } = repository;
  try {
    refuseForeignOrigin({ workTree, gitDir, commonDir, config }, process.env);
    for (const { file } of filesOf(commonDir, refs)) {
      const lock = join(commonDir, `${file}.lock`);
      if (readLock(lock) !== "absent") breakStaleLock(lock, { lives: commonDir, life: null });
    }
    buryDead(commonDir, objects.packDirectory, null);
  } catch {
    // We lack permission, or the disk has an error that the next write will report.
  }
}

const filesOf = (commonDir: string, refs: readonly string[]): { file: string; ref: string }[] =>
  [...new Set(refs.flatMap((ref) => resolveRef(commonDir, ref).chain))].map((ref) => ({
    file: guardingFile(commonDir, ref),
    ref,
  }));

interface Seen extends OriginLock {
  /** Distinguishes this lock from a later one at the same path. */
  readonly mark: string;
  readonly age: number;
}

/**
 * The persistent locks on `refs`, their symref targets and packed-refs whose owner is not known to be running. Locks of
 * a dead agentq process are omitted, because the next push removes them. With reftable, one lock is listed for each ref.
 */
export async function leftLocks(
  commonDir: string,
  refs: readonly string[],
  options: { readonly signal?: AbortSignal; readonly clock?: Clock } = {},
): Promise<OriginLock[]> {
  const { signal, clock = systemClock } = options;
  const files = [...filesOf(commonDir, refs), { file: "packed-refs", ref: null }];
  const look = () => files.flatMap(({ file, ref }) => seen(commonDir, file, ref, clock));
  let left = look();
  const youngest = Math.min(...left.map(({ age }) => age));
  const until = clock.monotonic() + Math.max(RECHECK_MS, PUSH_WAIT_MS - youngest);
  while (left.length > 0 && clock.monotonic() < until) {
    await clock.sleep(PAUSE_MS, signal);
    const now = new Set(look().map(({ mark }) => mark));
    left = left.filter(({ mark }) => now.has(mark));
  }
  return left.map(({ path, ref, owner, advice }) => ({ path, ref, owner, advice }));
}

function seen(commonDir: string, file: string, ref: string | null, clock: Clock): Seen[] {
  const path = join(commonDir, `${file}.lock`);
  const state = readLock(path);
  if (state === "absent") return [];
  if (state !== "foreign" && ownerLiveness(state, commonDir) !== "unknown") return [];
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (!stat) return [];
  const age = clock.wall() - stat.mtimeMs;
  return [{
    path,
    ref,
    owner: describeOwner(state, commonDir),
    advice: adviseOnLock(state, path, commonDir),
    mark: `${path} ${stat.ino} ${stat.mtimeMs} ${nonceOf(state)}`,
    // Ignore a negative age, which comes from clock skew.
    age: age >= 0 ? age : 0,
  }];
}

const nonceOf = (state: LockState) => typeof state === "object" ? state.nonce : "";
