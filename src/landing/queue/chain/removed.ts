/**
 * The record of the commits that were removed from the branch. It is a chain of its own, because older clients drop
 * the fields of the lock chain that they do not know. An entry's only parent is the previous entry, so the record
 * keeps no removed object reachable.
 */
import * as z from "zod/mini";
import { AgentqError } from "../../../errors.ts";
import type { Oid, Origin, RefUpdate } from "../../../git/types.ts";
import type { Clock } from "../../../platform/clock.ts";
import { chainCommit, type NewCommit, parseChainCommit } from "./chain-commit.ts";
import { oid } from "./message-schemas.ts";
import { removedRef } from "./names.ts";
import { pushOnce } from "./push.ts";
import { createRetry, PATIENCE_MS } from "./push-retry.ts";
import { type Queue, readSnapshot, type Snapshot } from "./snapshot.ts";

export interface Removed {
  readonly commits: ReadonlySet<Oid>;
  /** Hashes that identify rebased copies of those commits. See integrate/provenance/commits.ts. */
  readonly marks: ReadonlySet<string>;
  /** Candidates that `purge` took out of the queue after a squash or rebase. Their changes are still on the branch. */
  readonly purged?: ReadonlySet<Oid>;
}

export const NOTHING_REMOVED: Removed = { commits: new Set(), marks: new Set() };

const entrySchema = z.looseObject({
  kind: z.literal("removed"),
  commits: z.array(oid),
  marks: z.array(z.string()),
  purged: z.optional(z.array(oid)),
});

/** How many items each list of an entry holds. This keeps it below the size limit of a message. */
const PER_ENTRY = 4096;
const READ_AHEAD = 32;

/** A lander needs the same record for every ticket. */
let lastRead: { readonly head: Oid; readonly removed: Removed } | null = null;

/** Reads the record whose newest entry is `head`. @throws `corrupt-chain` */
export async function readRemoved(
  origin: Origin,
  head: Oid | undefined,
  signal?: AbortSignal,
): Promise<Removed> {
  if (head === undefined) return NOTHING_REMOVED;
  if (lastRead?.head === head) return lastRead.removed;
  const removed = { commits: new Set<Oid>(), marks: new Set<string>(), purged: new Set<Oid>() };
  let fetched = new Map<Oid, Uint8Array>();
  for (let at: Oid | undefined = head; at !== undefined;) {
    if (!fetched.has(at)) fetched = await origin.readCommits([at], signal, READ_AHEAD);
    const { parents, commits, marks, purged = [] } = await parseEntry(at, fetched.get(at));
    for (const commit of commits) removed.commits.add(commit);
    for (const mark of marks) removed.marks.add(mark);
    for (const candidate of purged) removed.purged.add(candidate);
    at = parents[0];
  }
  lastRead = { head, removed };
  return removed;
}

async function parseEntry(
  entry: Oid,
  content: Uint8Array | undefined,
): Promise<z.infer<typeof entrySchema> & { parents: readonly Oid[] }> {
  try {
    const { parents, message } = await parseChainCommit("lock", entry, content ?? new Uint8Array());
    return { ...entrySchema.parse(JSON.parse(message)), parents };
  } catch (cause) {
    const message = `the entry ${entry} in the record of removed commits is not valid`;
    throw new AgentqError("corrupt-chain", message, { cause, details: { oid: entry } });
  }
}

/** The push that adds whatever the record lacks of `removed`. `at` is the wall time in milliseconds. */
export async function removedEntries(
  queue: Queue,
  snapshot: Snapshot,
  removed: Removed,
  at: number,
  signal: AbortSignal,
): Promise<{ updates: RefUpdate[]; commits: NewCommit[] }> {
  const old = snapshot.removedHead ?? null;
  const known = await readRemoved(queue.origin, snapshot.removedHead, signal);
  const commits = [...removed.commits].filter((commit) => !known.commits.has(commit));
  const marks = [...removed.marks].filter((mark) => !known.marks.has(mark));
  const purged = [...removed.purged ?? []].filter((candidate) => !known.purged?.has(candidate));
  const entries: NewCommit[] = [];
  while (commits.length > 0 || marks.length > 0 || purged.length > 0) {
    const parent = entries.at(-1)?.oid ?? old;
    const message = {
      kind: "removed",
      commits: commits.splice(0, PER_ENTRY),
      marks: marks.splice(0, PER_ENTRY),
      ...(purged.length > 0 && { purged: purged.splice(0, PER_ENTRY) }),
    };
    entries.push(await chainCommit(parent ? [parent] : [], message, at / 1000, queue.format));
  }
  const head = entries.at(-1)?.oid;
  return {
    updates: head ? [{ ref: removedRef(queue.names), old, new: head }] : [],
    commits: entries,
  };
}

/** Appends whatever the record lacks of `removed`. @throws `push-refused`, `push-unknown` */
export async function recordRemoved(
  queue: Queue,
  snapshot: Snapshot,
  removed: Removed,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<void> {
  const start = snapshot.removedHead ?? null;
  const retry = createRetry(clock, { what: "resume", start, patience: PATIENCE_MS });
  for (;;) {
    const { updates, commits } = await removedEntries(
      queue,
      snapshot,
      removed,
      clock.wall(),
      signal,
    );
    if (updates.length === 0) return;
    const pushed = await pushOnce(queue, { updates, commits, signal });
    if (pushed.status === "won") return;
    snapshot = await readSnapshot(queue, signal);
    await retry.again(snapshot.removedHead ?? null, pushed, signal);
  }
}
