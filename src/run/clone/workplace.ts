/** What one delivery of a job holds: the job's record, and the lock of its clone. */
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
import { folderOf, makeClone, newClonePath, removeClone } from "./clones.ts";
import { writeEarlierEdits } from "./earlier-edits.ts";
import { endProcesses } from "../agent/processes.ts";
import type { HeldRecord } from "../worker/records.ts";
import type { Run } from "../worker/run.ts";
import { clientIn, type UseClient } from "./source.ts";

export interface Workplace {
  readonly record: HeldRecord;
  /** Calls a client in the job's clone, which must exist. */
  readonly use: UseClient;
  /** Takes the record's clone. Returns false if another worker still has it, with work that must go on. */
  enter(): Promise<boolean>;
  /** Replaces the job's clone with a new one. That of a failed attempt stays, as the record's `earlier`. */
  renewClone(): Promise<void>;
  discardClone(): Promise<void>;
  discardEarlier(): void;
  leave(): void;
}

const watchers = new Map<string, ReturnType<typeof watchSilence>>();

/** Returns null if another worker may be using the clone. */
export function lockClone(clone: string): WorktreeLock | null {
  const folder = folderOf(clone);
  const directory = dirname(folder);
  writingTo(directory, () => fs.mkdirSync(directory, { recursive: true, mode: 0o700 }));
  if (!watchers.has(directory)) watchers.set(directory, watchSilence(directory, systemClock));
  watchers.get(directory)!.breakSilent(basename(folder));
  return takeWorktreeLock(directory, basename(folder));
}

/** Takes a clone's submissions out of the outbox, from which any later command would deliver an unsent one. */
export async function forgetSubmissions({ source }: Run, clone: string): Promise<void> {
  const outbox = await openOutbox(source.state);
  const gitDir = realPath(join(clone, ".git"));
  const own = (await outbox?.list())?.filter(({ repository }) => realPath(repository) === gitDir);
  if (own?.length) await outbox!.forget(own);
}

export function openWorkplace(
  run: Run,
  record: HeldRecord,
  options: ClientOptions & { readonly signal: AbortSignal },
): Workplace {
  let lock: WorktreeLock | null = null;

  function leave(): void {
    lock?.release();
    lock = null;
  }

  async function discardClone(): Promise<void> {
    const { clone } = record.current;
    if (clone === null) return;
    await forgetSubmissions(run, clone);
    record.update({ clone: null, isSpoiled: false });
    removeClone(clone);
    leave();
  }

  function discardEarlier(): void {
    const { earlier } = record.current;
    if (earlier === null) return;
    record.update({ earlier: null });
    removeClone(earlier);
  }

  async function setAside(clone: string): Promise<void> {
    discardEarlier();
    await forgetSubmissions(run, clone);
    record.update({ clone: null, isSpoiled: false, earlier: clone });
    leave();
  }

  return {
    ...{ record, leave, discardClone, discardEarlier },
    use: (call) =>
      clientIn({ directory: record.current.clone!, settings: run.source.login }, options)(call),
    async enter() {
      const { clone, stage, ticket } = record.current;
      if (clone === null) return true;
      if (fs.existsSync(join(clone, ".git"))) {
        lock = lockClone(clone);
        if (lock !== null) return await endProcesses(clone).then(() => true);
        if (stage === "finished" || stage === "unfinished") return false;
      }
      const isRepair = stage !== "idle" && ticket !== null;
      record.update({ clone: null, isSpoiled: false, stage: isRepair ? "failed" : "idle" });
      return true;
    },
    async renewClone() {
      const { clone: old, isSpoiled } = record.current;
      if (old !== null && isSpoiled) await setAside(old);
      else await discardClone();
      const clone = newClonePath(run.source, record.current.id);
      lock = lockClone(clone);
      try {
        await makeClone(run, clone, record.current, options);
        markShortLived({ commonDir: join(clone, ".git") });
        record.update({ clone });
      } catch (error) {
        removeClone(clone);
        throw error;
      }
      const { earlier, startTree } = record.current;
      // The failed agent may have damaged its clone, and the job can do without.
      if (earlier && startTree) await writeEarlierEdits(earlier, startTree, clone).catch(() => {});
    },
  };
}
