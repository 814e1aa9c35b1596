/**
 * The clones in which agents work. Each is locked while a job uses it, and cleaned for the next.
 *
 *   STATE/slots/ORIGIN/N/       a clone
 *   STATE/slots/ORIGIN/N.json   its note, which the agent does not see
 *   STATE/slots/ORIGIN/N.lock
 *   STATE/slots/ORIGIN/ID.job   the digest of a job that has begun here, until it is acknowledged
 */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { readIfPresent } from "../git/files.ts";
import { takeWorktreeLock, watchSilence } from "../git/worktree/worktree-lock.ts";
import { systemClock } from "../platform/clock.ts";
import { replaceFileDurable, writingTo } from "../platform/fs/durable.ts";
import { hash } from "../platform/hash.ts";

/** For this long, a slot with unsubmitted work is left to its job. Then the work becomes a draft. */
const RESERVED_MS = 7 * 24 * 3600_000;

const noteSchema = z.object({
  id: z.string(),
  digest: z.string(),
  /**
   * - `running`: the agent has started, and a crash may have left half of an edit.
   * - `unfinished`: the agent has to go on, after a pause or because `submit` has stopped.
   * - `failed`: the agent has failed in a repair, so the next attempt discards its edits.
   * - `finished`: the agent has succeeded, and its work is to be submitted.
   */
  stage: z.enum(["idle", "running", "unfinished", "failed", "finished"]),
  /** The task's newest ticket when the agent started. */
  ticket: z.nullable(z.int()),
  /** HEAD when the agent started on the job's text. */
  base: z.nullable(z.string()),
  repairs: z.int(),
  /** What the agent has to know besides the job's text. */
  briefing: z.string(),
});
export type Note = z.infer<typeof noteSchema>;

export interface Slot {
  /** The clone, which may not exist yet. */
  readonly directory: string;
  readonly note: Note;
  /** Durably changes the note. */
  record(change: Partial<Note>): void;
  /** Whether this job has begun in any slot, and has not been acknowledged since. */
  readonly wasBegun: boolean;
  setBegun(isBegun: boolean): void;
  release(): void;
}

export type TakeSlot = (job: Pick<Note, "id" | "digest">) => Slot;

/** A job gets the slot that it had before, or else one that no job has reserved, or else a new one. */
export function openSlots(root: string): TakeSlot {
  // A clone's configuration may hold a credential.
  writingTo(root, () => fs.mkdirSync(root, { recursive: true, mode: 0o700 }));
  const silence = watchSilence(root, systemClock);
  const noteFile = (name: string): string => join(root, `${name}.json`);

  function noteOf(name: string): Note | null {
    try {
      const note = noteSchema.parse(JSON.parse(fs.readFileSync(noteFile(name), "utf8")));
      return Date.now() - fs.statSync(noteFile(name)).mtimeMs < RESERVED_MS ? note : null;
    } catch {
      return null; // Without a note, the task alone decides.
    }
  }

  return ({ id, digest }) => {
    const isOwn = (note: Note | null): note is Note => note?.id === id && note.digest === digest;
    const isFree = (note: Note | null): boolean => note === null || note.stage === "idle";
    const begun = join(root, `${hash("sha256", id)}.job`);

    function take(name: string): Slot | null {
      silence.breakSilent(name);
      const lock = takeWorktreeLock(root, name);
      if (lock === null) return null;
      const found = noteOf(name);
      if (!isOwn(found) && !isFree(found)) {
        lock.release();
        return null;
      }
      let note: Note = isOwn(found)
        ? found
        : { id, digest, stage: "idle", ticket: null, base: null, repairs: 0, briefing: "" };
      return {
        directory: join(root, name),
        get note() {
          return note;
        },
        record(change) {
          note = { ...note, ...change };
          replaceFileDurable(noteFile(name), JSON.stringify(note));
        },
        wasBegun: readIfPresent(begun)?.toString() === digest,
        setBegun: (isBegun) =>
          isBegun ? replaceFileDurable(begun, digest) : fs.rmSync(begun, { force: true }),
        release: lock.release,
      };
    }

    const own = fs.readdirSync(root).flatMap((file) => /^(\d+)\.json$/.exec(file)?.[1] ?? [])
      .filter((name) => isOwn(noteOf(name)))
      .sort((a, b) => Number(isFree(noteOf(a))) - Number(isFree(noteOf(b))));
    for (let number = 1;;) {
      const slot = take(own.shift() ?? String(number++));
      if (slot !== null) return slot;
    }
  };
}
