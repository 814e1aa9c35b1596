/**
 * Keeps the newest snapshot's commit in the state directory, so that the next process need not download it. Git sends
 * a commit whole, even to a client that has its parent.
 *
 * The file is used only if its hash is the id that the origin lists, so an old or damaged one costs only a download.
 */
import { dirname, join } from "node:path";
import { formatOf } from "../../../git/objects/object-format.ts";
import { hashObject } from "../../../git/objects/oid.ts";
import type { Oid } from "../../../git/types.ts";
import { replaceFileDurable } from "../../../platform/fs/durable.ts";
import { makeBelow } from "../../../platform/fs/make-below.ts";
import { readPlainFile } from "../../../platform/fs/plain-file.ts";
import { hash } from "../../../platform/hash.ts";

/** Neither method throws, because the queues work without a state directory. */
export interface TipCache {
  get(oid: Oid): Uint8Array | null;
  /** Replaces the commit that was kept before. */
  set(commit: Uint8Array): void;
}

const MAX_BYTES = 16 * 2 ** 20;

export function openTipCache(stateDirectory: string, url: string, ref: string): TipCache {
  const path = join(
    stateDirectory,
    "entries",
    "jobs",
    hash("sha256", `${url} ${ref}`).slice(0, 16),
  );
  return {
    get(oid) {
      try {
        const commit = readPlainFile(path, { limit: MAX_BYTES });
        return commit && hashObject("commit", commit, formatOf(oid)) === oid ? commit : null;
      } catch {
        return null;
      }
    },
    set(commit) {
      try {
        makeBelow(null, dirname(path), 0o700);
        replaceFileDurable(path, commit);
      } catch {
        // The next process downloads the commit.
      }
    },
  };
}
