/**
 * A ref in the clone for each kept submission, so that `git gc` spares a commit that nothing else reaches.
 *
 *     ref made ──▶ recorded as kept ──▶ ticket known, or taken back ──▶ ref removed
 *
 * A kill in between leaves a ref too many, never one too few.
 */
import { updateRef } from "../git/ref-update.ts";
import { holdsCommit, openRepository } from "../git/repository.ts";
import type { Oid } from "../git/types.ts";
import type { SubmissionRecord } from "./submission-record.ts";
import type { Caller } from "./submission-types.ts";

/** A clone that can't be written is a warning: the submission is worth keeping without its ref. */
export function protectCommit(record: SubmissionRecord, caller: Caller): void {
  const { repository, submission, candidate } = record;
  try {
    const clone = holdsCommit(repository, candidate) ? repository : caller.clone?.();
    if (clone && holdsCommit(clone, candidate)) setRef(clone, submission, candidate);
  } catch (error) {
    caller.onWarning?.(
      `${candidate.slice(0, 12)} isn't protected from git gc; keep a branch on it until it is ` +
        `delivered: ${(error as Error).message}`,
    );
  }
}

/** `repository` isn't known of a record that can't be read. */
export function releaseCommit(
  { repository, submission }: { readonly repository?: string; readonly submission: string },
  caller: Caller,
): void {
  for (const find of [() => repository, caller.clone]) {
    try {
      const clone = find?.();
      if (clone) setRef(clone, submission, null);
    } catch {
      // The clone is gone or can't be written. A ref that stays costs only disk space.
    }
  }
}

function setRef(clone: string, submission: string, value: Oid | null): void {
  const ref = `refs/agentq-kept/${submission}`;
  const repository = openRepository(clone);
  try {
    if (repository.refs.get(ref) === value) return;
    updateRef(repository, { ref, new: value, noDeref: true });
  } finally {
    repository.close();
  }
}
