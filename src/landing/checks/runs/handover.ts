/**
 * Passes a shared checkout from one clone to the next. What is known about a checkout (its index, its setup and the state
 * of its caches) is kept in the git directory of the clone that uses it, and that clone may be deleted. A run therefore
 * leaves a copy beside the checkout when it ends:
 *
 *   <checkout>.json    a token that names the latest use and, once that has ended, the setup and the state of the caches
 *   <checkout>.index   the tracked files, so that one ticket's file inside a cache is not mistaken for part of the cache
 *
 * A clone that lacks the token discards what it knew. If it finds no complete copy, it starts without caches.
 * The caller of each function holds the checkout's lock.
 */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { noteAdded } from "../../../git/checkout/checkout-journal.ts";
import { readMark, writeMark } from "../../../git/worktree/worktree-admin.ts";
import { copyIndex, keepIndex, keptIndex } from "../../../git/worktree/worktree-index.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { randomBytes } from "../../../platform/hash.ts";
import { CACHE_STATES, readCacheState, writeCacheState } from "./cache-state.ts";
import { type Checkout, forgetSetup, setupStampPath } from "./checkout-state.ts";
import { quietly } from "./locks.ts";

const recordSchema = z.object({
  token: z.string(),
  /** See `setupEnvironment`. */
  environment: z.nullable(z.string()),
  ended: z.optional(z.object({
    setup: z.nullable(z.string()),
    caches: z.enum(CACHE_STATES),
    /** From the worktree's mark. They decide whether the index proves what the files contain. */
    bootId: z.nullable(z.string()),
    conversion: z.nullable(z.string()),
  })),
});
type UseRecord = z.output<typeof recordSchema>;

const tokenPath = (gitDir: string): string => join(gitDir, "agentq-token");

/** Call this before the files are checked out. @throws `io-error` */
export function takeOverCheckout(checkout: Checkout, environment: string | null): void {
  const { path, gitDir } = checkout;
  const last = readRecord(path);
  // The mark has no index if the git directory has served another checkout since.
  const isCurrent = last?.token === readText(tokenPath(gitDir)) &&
    (last.ended === undefined || readMark(gitDir)?.index !== undefined);
  writingTo(path, () => {
    if (!isCurrent) {
      const isAlike = environment !== null && last?.environment === environment;
      inherit(checkout, isAlike ? last.ended : undefined);
    }
    // Each use has a new token, because a copy of a clone has the old one too.
    const token = randomBytes(16).toString("hex");
    fs.writeFileSync(tokenPath(gitDir), token);
    writeRecord(path, { token, environment });
  });
}

function inherit({ path, gitDir }: Checkout, ended: UseRecord["ended"]): void {
  const isFamiliar = readCacheState(gitDir) === "sound" &&
    readText(setupStampPath(gitDir)) === ended?.setup;
  noteAdded(gitDir, []);
  forgetSetup(gitDir);
  // A checkout without an index keeps no untracked file.
  writeMark(gitDir, { v: 1, bootId: null, conversion: null });
  fs.rmSync(join(gitDir, "index"), { force: true });
  if (ended === undefined || !fs.existsSync(`${path}.index`)) return;

  const { caches, setup, bootId, conversion } = ended;
  writeCacheState(gitDir, isFamiliar || caches === "interrupted" ? caches : "inherited");
  copyIndex(`${path}.index`, join(gitDir, "index"));
  writeMark(gitDir, { v: 1, bootId, conversion, index: keepIndex(gitDir) });
  if (setup !== null) fs.writeFileSync(setupStampPath(gitDir), setup);
}

/** Call this after the last command has ended. It does nothing in a checkout that is not shared. */
export function leaveCheckout({ path, gitDir }: Checkout): void {
  const record = readRecord(path);
  if (record?.token !== readText(tokenPath(gitDir))) return;
  quietly(() => {
    const mark = readMark(gitDir);
    const index = keptIndex(gitDir, mark?.index);
    if (mark === null || index === null) return;
    copyIndex(index, `${path}.index`);
    const { bootId, conversion } = mark;
    const [setup, caches] = [readText(setupStampPath(gitDir)), readCacheState(gitDir)];
    writeRecord(path, { ...record, ended: { setup, caches, bootId, conversion } });
  });
}

function readRecord(path: string): UseRecord | null {
  try {
    return recordSchema.parse(JSON.parse(readText(`${path}.json`) ?? ""));
  } catch {
    return null;
  }
}

function writeRecord(path: string, record: UseRecord): void {
  fs.writeFileSync(`${path}.json`, JSON.stringify(record));
}

function readText(path: string): string | null {
  try {
    // A check may have left a FIFO, and reading that would block forever.
    return fs.statSync(path).isFile() ? fs.readFileSync(path, "utf8") : null;
  } catch {
    return null;
  }
}
