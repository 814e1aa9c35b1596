/** Closes the records of jobs that have left their queue unseen, and removes the clones that nobody needs. */
import fs from "node:fs";
import { join } from "node:path";
import { REASONS } from "../../landing/queue/chain/reasons.ts";
import { quietly } from "../../platform/quietly.ts";
import { failureReason } from "../../queuefs/worker/reason.ts";
import { inClone, isFree, listClones, removeClone } from "./clones.ts";
import { KEPT_MS, pruneLogs } from "../agent/logs.ts";
import { taskOrNull } from "../job/ownership.ts";
import { endProcesses } from "../agent/processes.ts";
import { endingOf, isMessageOf, isUnanswered, type JobRecord } from "../worker/records.ts";
import type { Run } from "../worker/run.ts";
import { hasBeenAt } from "./stray-work.ts";
import { fateElsewhere, lettersOf, recordsOf } from "../show/summary.ts";
import { landsByItself, withdraw } from "../job/withdrawal.ts";
import { forgetSubmissions, lockClone } from "./workplace.ts";

/** A broken agent fails every job, so of the jobs that have used all attempts only the last few keep their clones. */
const MAX_EXHAUSTED = 3;

/** Such a job has ended on another host, or was cancelled while no worker held it. */
export async function closeVanished(run: Run): Promise<void> {
  const open = recordsOf(run).filter(({ ending, clone }) => !ending && (!clone || isFree(clone)));
  const failed = recordsOf(run).filter(isUnanswered);
  if (open.length + failed.length === 0) return;
  const messages = await run.deferrals.messages();
  const letters = await lettersOf(run);
  for (const record of failed) {
    // The worker of a job that has just failed may not have stored the dead letter yet.
    if ([...messages, ...letters].some(isMessageOf(record))) continue;
    const ending = { ...record.ending!, isAnswered: true };
    quietly(() => run.records.replace(record, { ...record, ending }));
  }
  for (const record of open) {
    const isIt = isMessageOf(record);
    if (messages.some(isIt)) continue;
    try {
      const letter = letters.findLast(isIt);
      if (record.clone !== null) await abandonClone(run, record, record.clone);
      const fate = await fateElsewhere(run, record, letter);
      run.records.replace(record, { ...record, earlier: null, ending: endingOf(fate) });
    } catch (error) {
      const text = `it has left its queue, but may still land: ${failureReason(error)}`;
      run.options.onProgress?.({ kind: "warn", id: record.id, text });
    }
  }
}

/** A ticket that somebody else has made or approved since is theirs to decide. */
async function abandonClone(run: Run, record: JobRecord, clone: string): Promise<void> {
  await endProcesses(clone);
  if (!fs.existsSync(join(clone, ".git"))) return;
  await forgetSubmissions(run, clone);
  const task = await taskOrNull(run.use, record.id);
  if (task === null || !landsByItself(task)) return;
  if (task.tickets.some(({ reason }) => reason === REASONS.approval)) return;
  const { candidate } = task.tickets.at(-1)!;
  if (inClone(clone, (opened) => hasBeenAt(opened, [candidate]))) {
    await withdraw(run, record, "cancelled");
  }
}

const clonesIn = ({ clone, earlier }: JobRecord): (string | null)[] => [clone, earlier];

/** It never throws, because the next run tries again. */
export function cleanUp({ records, source }: Run): void {
  function remove(clone: string, isUnwanted: () => boolean): void {
    quietly(() => {
      const lock = lockClone(clone);
      try {
        if (lock !== null && isUnwanted()) removeClone(clone);
      } finally {
        lock?.release();
      }
    });
  }

  const ended = records.list().flatMap((one) => one?.ending ? { record: one, ...one.ending } : [])
    .sort((a, b) => b.at - a.at);
  const surplus = ended.filter(({ isExhausted }) => isExhausted).slice(MAX_EXHAUSTED);
  for (const one of ended) {
    const { record, fate: { outcome }, isReported } = one;
    const isOld = Date.now() - one.at > KEPT_MS;
    const hasLanded = outcome === "landed" || outcome === "landed-earlier";
    if (record.clone !== null && (isOld || hasLanded || surplus.includes(one))) {
      const now = { ...record, clone: null, stage: "idle" as const };
      remove(record.clone, () => records.replace(record, now));
    } else if (isOld && (isReported || hasLanded) && !isUnanswered(record)) {
      quietly(() => records.replace(record, null));
    }
  }
  pruneLogs(source.directory);
  // A record that cannot be read may name any clone.
  const isOrphan = (clone: string): boolean =>
    records.list().every((record) => record !== null && !clonesIn(record).includes(clone));
  const named = new Set(records.list().flatMap((record) => record ? clonesIn(record) : []));
  for (const clone of listClones(source)) {
    if (!named.has(clone)) remove(clone, () => isOrphan(clone));
  }
}
