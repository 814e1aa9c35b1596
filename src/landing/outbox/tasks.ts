/**
 * Remembers which commits each submission of a clone was meant to land, and how it ended. The outbox forgets that once
 * the result is reported, but the commits may stay under the clone's next task.
 *
 * Each task is a small file in `<state>/tasks/<clone>/`. The files are not synced, and a failed write is ignored:
 * without a file, the lander still refuses a ticket that holds a cancelled one.
 */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import type { Oid } from "../../git/types.ts";
import { hash } from "../../platform/hash.ts";
import { count, oid } from "../chain/message-schemas.ts";
import { REASONS } from "../chain/reasons.ts";
import { randomHex } from "./ids.ts";
import { isForQueue, type SubmitPlace } from "./matching.ts";
import type { SubmissionRecord } from "./record.ts";

/** A clone keeps at least this many tasks. Landed ones are removed first. */
const MAX_TASKS = 256;
const PRUNE_AT = MAX_TASKS + 64;

const taskSchema = z.object({
  candidate: oid,
  /** Null until it is delivered. */
  ticket: z.nullable(count),
  /** The reason in its result. Null if this clone has not seen one. */
  reason: z.nullable(z.string()),
  /** The files that its refusal names. */
  files: z.optional(z.array(z.string())),
  /** The ids of its own commits, and marks by which their rebased copies are recognized. */
  keys: z.array(z.string()),
  includes: z.array(oid),
  at: z.number(),
  repository: z.string(),
  url: z.string(),
  namespace: z.string(),
  branch: z.nullable(z.string()),
  isDefault: z.boolean(),
});

export type Task = z.infer<typeof taskSchema> & { readonly path: string };

/** The commits that a new submission is responsible for. */
export interface TaskClaim {
  readonly keys: readonly string[];
  /** The earlier tasks that it repeats, repairs or includes. */
  readonly continues: readonly Task[];
}

export const isOnBranch = ({ reason }: Task): boolean =>
  reason === REASONS.landed || reason === REASONS.nothing;

const directoryOf = (state: string, { repository }: SubmitPlace): string =>
  join(state, "tasks", hash("sha256", repository).slice(0, 16));

function namesIn(directory: string): string[] {
  try {
    return fs.readdirSync(directory);
  } catch {
    return [];
  }
}

function readAll(directory: string, prefix = ""): Task[] {
  const names = namesIn(directory).filter((one) => one.startsWith(prefix) && one.endsWith(".json"));
  return names.flatMap((name) => {
    const path = join(directory, name);
    try {
      return { ...taskSchema.parse(JSON.parse(fs.readFileSync(path, "utf8"))), path };
    } catch {
      return [];
    }
  }).sort((a, b) => b.at - a.at);
}

/** The tasks of this clone in this queue, newest first. With `candidate`, only those of that commit. */
export function readTasks(state: string, place: SubmitPlace, candidate?: Oid): Task[] {
  return readAll(directoryOf(state, place), candidate).filter((one) => isForQueue(one, place));
}

/** Saves a task and then removes the obsolete ones. */
export function writeTask({ path, ...task }: Task, obsolete: readonly Task[] = []): void {
  const partial = `${path}.${randomHex(4)}`;
  try {
    fs.mkdirSync(join(path, ".."), { recursive: true, mode: 0o700 });
    fs.writeFileSync(partial, JSON.stringify(task), { mode: 0o600 });
    fs.renameSync(partial, path);
    for (const old of obsolete) if (old.path !== path) fs.rmSync(old.path, { force: true });
  } catch {
    // See the comment at the top.
  }
}

/** Notes the task of a submission that has been saved or queued. */
export function recordTask(state: string, record: SubmissionRecord, claim: TaskClaim | null): void {
  if (claim === null) return;
  const { candidate, ticket, repository, url, namespace, branch, isDefault = false } = record;
  const directory = directoryOf(state, record);
  const surplus = namesIn(directory).length < PRUNE_AT ? [] : readAll(directory)
    .sort((a, b) => Number(isOnBranch(a)) - Number(isOnBranch(b))).slice(MAX_TASKS);
  writeTask({
    path: join(directory, `${candidate}.${randomHex(4)}.json`),
    candidate,
    ticket,
    reason: null,
    keys: [...claim.keys],
    includes: [...record.includes ?? []],
    at: Date.now(),
    ...{ repository, url, namespace, branch, isDefault },
  }, [...claim.continues, ...readTasks(state, record, candidate), ...surplus]);
}

/** Notes how a submission ended. */
export function finishTask(
  state: string,
  record: SubmissionRecord,
  reason: string,
  files?: string[],
): void {
  const place = { ...record, isDefault: record.isDefault || record.branch === null };
  for (const task of readTasks(state, place, record.candidate)) {
    if (task.ticket === record.ticket) writeTask({ ...task, reason, files });
  }
}
