/**
 * The files through which submits and detached waiters find each other, below `waiters/` in the state directory.
 *
 *     QUEUE-ID/         a waiter holds a kernel lock on it, and removes it once it is empty
 *     QUEUE-ID/41       a ticket to wait for, with the path of its submitter's worktree
 *     QUEUE-ID.json     the waiter's pid and last error
 *     warnings-ID       the warnings that a worktree has not seen yet (warnings.ts)
 *
 * A submit adds its ticket first, and tests the lock second, so a waiter that is ending cannot miss a ticket.
 */
import fs from "node:fs";
import { hash } from "node:crypto";
import { dirname, join } from "node:path";
import { attempt } from "../../../../errors.ts";
import * as z from "zod/mini";
import { errnoOf } from "../../../../platform/fs/durable.ts";
import { lockOpen } from "../../../../platform/fs/flock.ts";
import { temporaryPath } from "../../../../platform/fs/temporary.ts";
import { hasResult } from "../../../queue/chain/early.ts";
import type { Queue, Snapshot } from "../../../queue/chain/snapshot.ts";

const noteSchema = z.object({ pid: z.nullable(z.int()), error: z.nullable(z.string()) });
type Note = z.infer<typeof noteSchema>;

export interface WaiterSummary extends Note {
  readonly running: boolean;
  readonly tickets: number[];
}

const KEPT_MS = 24 * 3600_000;

const digest = (value: unknown): string => hash("sha256", JSON.stringify(value)).slice(0, 16);
const prefixOf = ({ origin, names }: Queue): string => digest([origin.url, names.lock]);

/** Submits share a waiter if their `identity` is the same. */
export const waiterDirectory = (state: string, queue: Queue, identity: unknown): string =>
  join(state, "waiters", `${prefixOf(queue)}-${digest(identity)}`);

function orIfMissing<T>(fallback: T, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return fallback;
  }
}

const namesIn = (directory: string): string[] => orIfMissing([], () => fs.readdirSync(directory));

/** In ascending order. */
export const ticketsIn = (directory: string): number[] =>
  namesIn(directory).filter((name) => /^\d{1,15}$/.test(name)).map(Number).sort((a, b) => a - b);

export const worktreeOfTicket = (directory: string, ticket: number): string | null =>
  orIfMissing("", () => fs.readFileSync(join(directory, String(ticket)), "utf8")) || null;

export function addTicket(directory: string, ticket: number, worktree: string | null): void {
  for (let isFirst = true;; isFirst = false) {
    try {
      fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
      // The waiter must not see the ticket without its worktree.
      const draft = temporaryPath(dirname(directory), "ticket-");
      fs.writeFileSync(draft, worktree ?? "", { mode: 0o600 });
      return fs.renameSync(draft, join(directory, String(ticket)));
    } catch (error) {
      if (!isFirst || errnoOf(error) !== "ENOENT") throw error;
    }
  }
}

export function hasWaiter(directory: string): boolean {
  return orIfMissing(false, () => {
    const fd = fs.openSync(directory, "r");
    try {
      return lockOpen(fd, "shared") === false;
    } finally {
      fs.closeSync(fd);
    }
  });
}

export function writeNote(directory: string, note: Note): void {
  orIfMissing(
    undefined,
    () => fs.writeFileSync(`${directory}.json`, JSON.stringify(note), { mode: 0o600 }),
  );
}

function readNote(directory: string): Note {
  const note = attempt(() => JSON.parse(fs.readFileSync(`${directory}.json`, "utf8")));
  return noteSchema.safeParse(note).data ?? { pid: null, error: null };
}

/** The queue's waiters on this machine that have a ticket without a result, also those that have ended. */
export function listWaiters(state: string, queue: Queue, snapshot: Snapshot): WaiterSummary[] {
  const root = join(state, "waiters");
  return namesIn(root).filter((name) => name.startsWith(prefixOf(queue))).flatMap((name) => {
    const directory = join(root, name);
    const tickets = ticketsIn(directory).filter((ticket) => !hasResult(snapshot, ticket));
    return tickets.length === 0
      ? []
      : { ...readNote(directory), running: hasWaiter(directory), tickets };
  });
}

/** The tickets of this worktree that a running waiter follows. */
export function watchedTickets(state: string, worktree: string | null): number[] {
  const root = join(state, "waiters");
  return namesIn(root).map((name) => join(root, name)).flatMap((directory) => {
    const own = ticketsIn(directory).filter((one) => worktreeOfTicket(directory, one) === worktree);
    return own.length > 0 && hasWaiter(directory) ? own : [];
  });
}

/** Removes what waiters have left that ended more than a day ago. */
export function pruneWaiters(state: string): void {
  const root = join(state, "waiters");
  for (const path of namesIn(root).map((name) => join(root, name))) {
    orIfMissing(undefined, () => {
      const isOld = Date.now() - fs.statSync(path).mtimeMs > KEPT_MS;
      if (isOld && !hasWaiter(path.replace(/\.json$/, ""))) fs.rmSync(path, { recursive: true });
    });
  }
}
