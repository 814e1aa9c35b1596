/** The clone of one delivery, and its lock. */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import {
  takeWorktreeLock,
  watchSilence,
  type WorktreeLock,
} from "../../git/worktree/worktree-lock.ts";
import type { ClientOptions } from "../../landing/client/call/options.ts";
import { openOutbox } from "../../landing/clone/outbox/submissions.ts";
import { realPath } from "../../landing/checks/checkouts/checkouts.ts";
import { markShortLived } from "../../landing/checks/checkouts/shared-pool.ts";
import { systemClock } from "../../platform/clock.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { folderOf, makeClone, newClonePath, placeOf, removeClone } from "./clones.ts";
import { quietly } from "../../platform/quietly.ts";
import type { CloneAccess } from "../rules/admit.ts";
import type { NewEvent } from "../rules/events.ts";
import { clonesOf, fold } from "../rules/fold.ts";
import { offerPatch } from "./patch.ts";
import { endProcesses } from "./processes.ts";
import type { HeldRecord } from "../base/records.ts";
import type { Run } from "../base/run.ts";
import { clientIn, type UseClient } from "../base/source.ts";

export interface Workplace {
  /** Calls a client in the job's clone, which must exist. */
  readonly use: UseClient;
  hasEdits(): Promise<boolean>;
  /** Appends an event, and removes the clones that the job then no longer needs. */
  note(event: NewEvent): Promise<void>;
  /** Takes the record's clone, if it has one, and ends the processes that are left in it. */
  enter(): Promise<CloneAccess>;
  /** Gives the clone up. Its edits become the patch. */
  drop(): Promise<void>;
  /** Replaces the job's clone with a new one, which gets the patch of the last edits that were given up. */
  renewClone(): Promise<void>;
  leave(): void;
}

const watchers = new Map<string, ReturnType<typeof watchSilence>>();

/** Returns null if another worker may be using the clone. */
function lockClone(clone: string): WorktreeLock | null {
  const folder = folderOf(clone);
  const directory = dirname(folder);
  writingTo(directory, () => fs.mkdirSync(directory, { recursive: true, mode: 0o700 }));
  if (!watchers.has(directory)) watchers.set(directory, watchSilence(directory, systemClock));
  watchers.get(directory)!.breakSilent(basename(folder));
  return takeWorktreeLock(directory, basename(folder));
}

/** Removes a clone unless a worker uses it. It never throws, because the next run tries again. */
export function removeIfFree(clone: string, isUnwanted: () => boolean = () => true): void {
  quietly(() => {
    const lock = lockClone(clone);
    try {
      if (lock !== null && isUnwanted()) removeClone(clone);
    } finally {
      lock?.release();
    }
  });
}

/** Takes a clone's submissions out of the outbox, from which any later command would deliver an unsent one. */
export async function forgetSubmissions(state: string, clone: string): Promise<void> {
  const outbox = await openOutbox(state);
  const gitDir = realPath(join(clone, ".git"));
  const own = (await outbox?.list())?.filter(({ repository }) => realPath(repository) === gitDir);
  if (own?.length) await outbox!.forget(own);
}

export function openWorkplace(
  run: Run,
  record: HeldRecord,
  options: ClientOptions & { readonly signal: AbortSignal },
): Workplace {
  const { source } = run;
  const use: UseClient = (call) => clientIn(placeOf(source, record.job.clone!), options)(call);
  let lock: WorktreeLock | null = null;

  function leave(): void {
    lock?.release();
    lock = null;
  }

  async function note(event: NewEvent): Promise<void> {
    const before = record.job;
    const after = fold([{ at: 0, ...event }], before);
    const leavesClone = before.clone !== null && after.clone !== before.clone;
    if (leavesClone) await forgetSubmissions(source.state, before.clone!);
    record.update({}, event);
    if (leavesClone) leave();
    for (const clone of clonesOf(before)) if (!clonesOf(after).includes(clone)) removeIfFree(clone);
  }

  const drop = (): Promise<void> => note({ type: "dropped" });

  return {
    ...{ use, note, leave, drop },
    hasEdits: async () => (await use((client) => client.diff())).files.length > 0,
    async enter() {
      const { clone } = record.job;
      if (clone === null) return "held";
      if (!fs.existsSync(join(clone, ".git"))) return "missing";
      lock = lockClone(clone);
      if (lock === null) return "busy";
      await endProcesses(clone);
      return "held";
    },
    async renewClone() {
      if (record.job.clone !== null) await drop();
      const path = newClonePath(source, record.id);
      lock = lockClone(path);
      try {
        await makeClone(run, path, record, options);
        markShortLived({ commonDir: join(path, ".git") });
        await note({ type: "cloned", path });
      } catch (error) {
        removeClone(path);
        throw error;
      }
      await offerPatch(record);
    },
  };
}
