/**
 * Brings a job's record from another branch, or from another spelling of the origin's URL. Its clone has the work of
 * that branch, so only the job's own edits come along, as its patch.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { attempt } from "../../errors.ts";
import { readIfPresent } from "../../git/files.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { logPathOf } from "../base/logs.ts";
import { type JobName, type JobRecord, moveRecord, recordElsewhere } from "../base/records.ts";
import type { Run } from "../base/run.ts";
import { clonesOf } from "../rules/fold.ts";
import { isFree } from "./clones.ts";
import { baseOf } from "./edits.ts";
import { diffOfClone } from "./patch.ts";
import { endProcesses } from "./processes.ts";
import { forgetSubmissions, removeIfFree } from "./workplace.ts";

/** All that the job has changed, submitted or not. Without a clone that has it, a file beside the log does. */
async function editsOf(record: JobRecord): Promise<Uint8Array | null> {
  const { job, target } = record;
  for (const clone of clonesOf(job).filter((one) => fs.existsSync(join(one, ".git")))) {
    const base = attempt(() => target && baseOf(clone, target.branch)) ?? job.tip;
    const diff = base === null ? null : await diffOfClone(clone, base).catch(() => null);
    if (diff?.parts.length) return Buffer.concat(diff.parts);
  }
  return readIfPresent(logPathOf(record, job.task === null && job.earlier ? "patch" : "diff"));
}

export async function moveHere({ source, backend, target }: Run, name: JobName): Promise<void> {
  const here = { ...name, directory: source.directory, backend: backend.identity() };
  const old = recordElsewhere(source.state, here);
  if (old === undefined) return;
  const { clone } = old.job;
  if (clone !== null && isFree(clone)) await endProcesses(clone);
  if (clone !== null) await forgetSubmissions(source.state, clone);
  const [edits, moved] = [await editsOf(old), { ...old, directory: source.directory }];
  writingTo(logPathOf(moved), () => {
    fs.mkdirSync(join(source.directory, "logs"), { recursive: true, mode: 0o700 });
    if (fs.existsSync(logPathOf(old))) fs.renameSync(logPathOf(old), logPathOf(moved));
    if (edits?.length) fs.writeFileSync(logPathOf(moved, "patch"), edits, { mode: 0o600 });
  });
  const event = { type: "moved", hasPatch: Boolean(edits?.length) } as const;
  moveRecord(old, { directory: source.directory, backend, target }, event);
  for (const one of clonesOf(old.job)) removeIfFree(one);
}
