/**
 * Lander state shared by the processes that use one state directory. With it, nobody waits a ttl for a lander
 * that was killed on this machine, and several short waits add up towards a takeover.
 *
 * ```text
 *  <state>/landers/<queue>/<participant>      its process and liveness marker, while it may hold the lock
 *                          agentq-life-<id>   the marker (platform/process/liveness.ts)
 *                          seen               the lock's head, and the kernel time when it was first seen
 * ```
 *
 * Safety never depends on these files, because a takeover is conditional on the lock's head. They are therefore
 * not synced, and write errors are ignored.
 */
import { existsSync, readdirSync, renameSync, unlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod/mini";
import { attempt } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import { randomBytes } from "../../../platform/hash.ts";
import { isProcessAlive, type Liveness, processIdentity } from "../../../platform/process/host.ts";
import { identitySchema } from "../../../platform/process/identity-schema.ts";
import { type KernelTime, kernelTime } from "../../../platform/process/kernel-time.ts";
import {
  askLife,
  endedLives,
  type Life,
  LIFE_MARK,
  showLife,
} from "../../../platform/process/liveness.ts";
import { makeBelow } from "../../../platform/fs/make-below.ts";
import { readPlainFile } from "../../../platform/fs/plain-file.ts";
import { count, oid } from "../chain/message-schemas.ts";

export interface LanderLiveness {
  /** Creates the liveness marker of `me`, which is about to acquire the lock. Never throws. */
  show(me: string): void;
  /** Removes the marker once the lock is no longer ours. */
  hide(): void;
  /** Records that this run is finished with a lock that it could not release. */
  leave(): void;
  /** Whether the holder is still running. Only `gone` (killed) and `left` (finished) are proof. */
  ask(holder: string): Liveness | "left";
  /** Another running process that holds the lock, or is about to take it. */
  neighbour?(): string | undefined;
  /** Removes the files of landers that have ended. */
  tidy(): void;
  /** How many milliseconds this machine has seen the same lock head. This process has seen it for `own`. */
  unchangedFor(head: Oid, own: number): number;
}

/** What a lander records about itself. */
type Note = z.infer<typeof noteSchema>;
type Seen = z.infer<typeof seenSchema>;

/** The format of `participantId`. Other holder names are untrusted and never used as paths. */
const PARTICIPANT = /^[A-Za-z0-9][A-Za-z0-9.-]{0,63}-\d{1,10}-[0-9a-f]{12}$/;
/** The temporary file of a write. Removing it only makes that write fail. */
const PART = /^\.part-[0-9a-f]{12}$/;
const MAX_BYTES = 4096;
/** A head is recorded only after it has been stable for this long. */
const NOTE_MS = 200;

const noteSchema = z.object({
  mark: z.nullable(z.string().check(z.regex(LIFE_MARK))),
  process: identitySchema,
  isLeft: z.optional(z.boolean()),
});
const seenSchema = z.object({ head: oid, kernel: z.string(), since: count });

/** Opens one queue's records in `directory`, which is two levels below the state directory. */
export function landerLiveness(
  directory: string,
  now: () => KernelTime | null = kernelTime,
): LanderLiveness {
  const state = dirname(dirname(directory));
  let shown: { path: string; life: Life | null } | null = null;
  const note = (more: Pick<Note, "isLeft"> = {}): void => {
    const mark = shown!.life?.mark ?? null;
    replace(shown!.path, { mark, process: processIdentity(), ...more } satisfies Note);
  };
  const make = (): void => void makeBelow(existsSync(state) ? state : null, directory, 0o700);

  return {
    show(me) {
      if (!PARTICIPANT.test(me)) return;
      try {
        // An earlier attempt may have left it.
        if (shown !== null) return note();
        make();
        const life = showLife(directory, (mode) => mode & 0o600);
        shown = { path: join(directory, me), life };
        note();
      } catch {
        // If we are killed, others will wait a ttl.
      }
    },
    hide() {
      if (shown === null) return;
      remove(shown.path);
      shown.life?.end();
      shown = null;
    },
    leave() {
      // If this fails, others will notice when this process ends.
      if (shown !== null) attempt(() => note({ isLeft: true }));
    },
    ask(holder) {
      if (!PARTICIPANT.test(holder)) return "unknown";
      const noted = read(join(directory, holder), noteSchema);
      if (noted === null) return askOtherQueues(dirname(directory), holder);
      return noted.isLeft ? "left" : livenessOf(directory, noted);
    },
    neighbour() {
      return attempt(() =>
        readdirSync(directory).find((name) =>
          join(directory, name) !== shown?.path && this.ask(name) === "alive"
        )
      );
    },
    tidy() {
      try {
        for (const name of readdirSync(directory)) {
          const isOver = PART.test(name) ||
            PARTICIPANT.test(name) && join(directory, name) !== shown?.path &&
              ["gone", "left"].includes(this.ask(name));
          if (isOver) remove(join(directory, name));
        }
        for (const ended of endedLives(directory)) {
          ended.forget();
          ended.leave();
        }
      } catch {
        // Leftover files are harmless.
      }
    },
    unchangedFor(head, own) {
      const time = now();
      if (time === null) return own;
      const path = join(directory, "seen");
      const seen = read(path, seenSchema);
      if (seen?.head === head && seen.kernel === time.kernel && seen.since <= time.ms) {
        return Math.max(own, time.ms - seen.since);
      }
      if (own < NOTE_MS) return own;
      try {
        make();
        const since = Math.max(0, Math.round(time.ms - own));
        replace(path, { head, kernel: time.kernel, since } satisfies Seen);
      } catch {
        // Without the file, each waiter measures the time on its own.
      }
      return own;
    },
  };
}

function livenessOf(directory: string, noted: Note): Liveness {
  const life = noted.mark === null ? "unknown" : askLife(directory, noted.mark);
  return life === "unknown" ? isProcessAlive(noted.process) : life;
}

/** Looks in the other queues' directories, because one queue has a directory for each URL of its origin. */
function askOtherQueues(landers: string, holder: string): Liveness | "left" {
  try {
    for (const name of readdirSync(landers)) {
      const noted = read(join(landers, name, holder), noteSchema);
      if (noted === null) continue;
      const life = livenessOf(join(landers, name), noted);
      // `isLeft` may refer to a different queue, so it counts only if the process has ended.
      return life === "gone" && noted.isLeft ? "left" : life;
    }
  } catch {
    // No lander has run on this machine.
  }
  return "unknown";
}

function read<T>(path: string, schema: z.ZodMiniType<T>): T | null {
  return attempt(() => {
    const bytes = readPlainFile(path, { limit: MAX_BYTES });
    return bytes && schema.parse(JSON.parse(new TextDecoder().decode(bytes)));
  }) ?? null;
}

function replace(path: string, value: unknown): void {
  const part = join(dirname(path), `.part-${randomBytes(6).toString("hex")}`);
  try {
    writeFileSync(part, JSON.stringify(value), { mode: 0o600, flag: "wx" });
    renameSync(part, path);
  } catch (error) {
    remove(part);
    throw error;
  }
}

const remove = (path: string): void => attempt(() => unlinkSync(path));
