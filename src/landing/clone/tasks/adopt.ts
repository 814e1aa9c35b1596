/** Makes tasks of what earlier versions left in the state directory: notes, refusals and outbox records. */
import fs from "node:fs";
import { join } from "node:path";
import {
  latestAttempts,
  NOTE_FOLDERS,
  type OldNote,
  parseOldNote,
} from "../../../migrations/tasks.ts";
import { hash } from "../../../platform/hash.ts";
import { REASONS } from "../../queue/chain/reasons.ts";
import type { SubmitPlace } from "../outbox/matching.ts";
import type { SubmissionRecord } from "../outbox/record.ts";
import { holds, unlandedCommits } from "./holdings.ts";
import { taskFlagsOf, union } from "./inherit.ts";
import { subjectsOf } from "./new-work.ts";
import type { TaskStore } from "./store.ts";
import { isInQueue, isOnBranch, type Task } from "./task.ts";
import { isAgentqError, orElse } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { marksOf } from "../../integrate/provenance/commits.ts";
import { repeatsChanges } from "../../integrate/provenance/repeats.ts";

export function readOldNotes(state: string, place: SubmitPlace): OldNote[] {
  const clone = hash("sha256", place.repository).slice(0, 16);
  return NOTE_FOLDERS.map((kind) => join(state, kind, clone))
    .filter((directory) => fs.existsSync(directory))
    .flatMap((directory) => fs.readdirSync(directory).map((name) => join(directory, name)))
    .flatMap((path) => {
      try {
        return { ...parseOldNote(fs.readFileSync(path, "utf8")), path };
      } catch {
        return [];
      }
    }).filter((note) => isInQueue(note, place));
}

/** What is being submitted. */
export interface Work {
  readonly candidate: Oid;
  readonly upstream: Oid | null;
  readonly rewritten: ReadonlySet<Oid>;
}

/** Earlier versions did not record that a refused task was given up. So one counts only if the candidate has its work. */
export async function notesToAdopt(
  clone: Repository,
  notes: readonly OldNote[],
  { candidate, upstream, rewritten }: Work,
): Promise<OldNote[]> {
  if (notes.length === 0) return [];
  const keys = new Set([
    ...rewritten,
    ...unlandedCommits(clone, [], candidate, upstream).flatMap((
      oid,
    ) => [oid, ...orElse([], () => marksOf(clone.objects, oid))]),
  ]);
  async function isWanted(note: OldNote): Promise<boolean> {
    if (note.reason === null || isOnBranch(note)) return true;
    if ([note.candidate, ...note.keys ?? []].some((key) => keys.has(key))) return true;
    return note.original !== undefined && upstream !== null &&
      await repeatsChanges(clone, candidate, note.candidate, upstream)
        .catch((error) => isAgentqError(error, "object-missing") ? false : Promise.reject(error));
  }
  const wanted = new Set<Oid>();
  for (const note of notes) if (await isWanted(note)) wanted.add(note.candidate);
  return notes.filter((note) => wanted.has(note.candidate));
}

/** Submissions that a task covers already are passed over. */
export async function adopt(
  store: TaskStore,
  place: SubmitPlace,
  notes: readonly OldNote[],
  records: readonly SubmissionRecord[],
): Promise<void> {
  const { clone } = store;
  const { remote, url, namespace, branch, isDefault = false } = place;
  const recorded = records.map((one) => ({
    ...one,
    includes: union(one.includes),
    original: one.replaces,
    reason: null,
  }));
  const all = latestAttempts([...recorded, ...notes]);
  const tasks = store.list().filter((task) => isInQueue(task, place));
  for (const { candidate, ticket, reason, files, keys = [], original, includes, urgent } of all) {
    const record = records.findLast((one) => one.candidate === candidate);
    const attempt = {
      ...{ ticket, candidate, reason, files, replaces: original, seen: reason !== null },
      // A note does not say who has cancelled its ticket.
      ...(reason === REASONS.cancelled && { isRevivable: true }),
    };
    const covers = ({ commits, tickets }: Task): boolean =>
      commits.includes(candidate) || tickets.some((one) => one.candidate === candidate);
    if (isOnBranch(attempt) || tasks.some(covers)) continue;
    if (!clone.objects.has(candidate)) continue;
    const commits = union(keys.filter((key) => key.length === candidate.length), [candidate]);
    const parent = tasks.findLast(({ head }) => holds(clone, candidate, head));
    tasks.push(
      await store.create({
        ...{ remote, url, namespace, branch, isDefault, commits },
        title: record?.title ?? subjectsOf(clone, commits)[0]!,
        flags: record ? taskFlagsOf(record) : { includes, urgent },
        worktree: record?.worktree ?? null,
        parent: parent?.name ?? null,
        base: parent?.head ?? null,
        head: candidate,
        marks: keys.filter((key) => !commits.includes(key)),
        tickets: [attempt],
      }, (task) => isInQueue(task, place) && covers(task)),
    );
  }
}
