/**
 * Keeps a ref in the clone for each submission in the outbox, so that `git gc` does not delete its commit.
 *
 *     recorded as kept ──▶ ref made ──▶ submitter told ──▶ ref removed ──▶ ticket noted, or record removed
 *
 * The record outlives its ref, so after a crash the next process to handle the record finishes the removal. The ref's
 * name is unique and its value never changes, so it is written without git's lock files, which a crash would leave
 * behind.
 */
import { constants, existsSync, fsyncSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { attempt } from "../../../errors.ts";
import { withFile } from "../../../git/files.ts";
import { shortOid } from "../../../git/objects/oid.ts";
import { withPackedRefs } from "../../../git/refs/packed-refs.ts";
import { checkRefName } from "../../../git/refs/ref-name.ts";
import { refStorageAt } from "../../../git/refs/ref-storage.ts";
import { removePackedRef, updateRef } from "../../../git/refs/ref-update.ts";
import { holdsCommit, openRepository } from "../../../git/repository/repository.ts";
import { breakStaleLock } from "../../../git/transport/file/ref-lock.ts";
import { syncDirectory } from "../../../platform/fs/durable.ts";
import { makeBelow } from "../../../platform/fs/make-below.ts";
import { removeFile } from "../../../platform/fs/remove-file.ts";
import type { SubmissionRecord } from "./record.ts";
import type { Caller } from "./types.ts";

/** Creates the ref. A failure is only a warning, because the submission is still useful without it. */
export function protectCommit(record: SubmissionRecord, caller: Caller): void {
  const { repository, candidate } = record;
  try {
    const clone = holdsCommit(repository, candidate) ? repository : caller.clone?.();
    if (clone && holdsCommit(clone, candidate)) makeRef(clone, record);
  } catch (error) {
    caller.onWarning?.(
      `${shortOid(candidate)} isn't protected from git gc; keep a branch on it until it is ` +
        `delivered: ${(error as Error).message}`,
    );
  }
}

/** Removes the ref. `repository` is omitted for a record that cannot be read. */
export function releaseCommit(
  { repository, submission }: { readonly repository?: string; readonly submission: string },
  caller: Caller,
): void {
  for (const find of [() => repository, caller.clone]) {
    // The clone may be gone or read-only. A ref that stays costs only disk space.
    const clone = attempt(() => find?.());
    if (clone) attempt(() => removeRef(clone, submission));
  }
}

function namesOf(clone: string, submission: string) {
  const ref = `refs/agentq-kept/${submission}`;
  checkRefName(ref);
  // The temporary file is outside refs/, because git fsck reports files there that are not refs.
  return { ref, path: `${clone}/${ref}`, temp: `${clone}/agentq-kept-${submission}.tmp` };
}

function makeRef(clone: string, { submission, candidate }: SubmissionRecord): void {
  const { ref, path, temp } = namesOf(clone, submission);
  if (refStorageAt(clone) === "reftable") {
    return updateRef(openRepository(clone), { ref, new: candidate });
  }
  // Do not truncate the file: another process may be writing the same bytes and renaming it.
  withFile(temp, constants.O_WRONLY | constants.O_CREAT, (fd) => {
    writeFileSync(fd, `${candidate}\n`);
    fsyncSync(fd);
  });
  makeBelow(`${clone}/refs`, dirname(path));
  try {
    renameSync(temp, path);
  } catch (error) {
    if (!existsSync(path)) throw error;
  }
  syncDirectory(dirname(path));
  syncDirectory(`${clone}/refs`);
}

function removeRef(clone: string, submission: string): void {
  const { ref, path, temp } = namesOf(clone, submission);
  if (refStorageAt(clone) === "reftable") {
    return updateRef(openRepository(clone), { ref, new: null });
  }
  removeFile(temp);
  if (existsSync(path)) {
    removeFile(path);
    syncDirectory(dirname(path));
  }
  // Deleting a packed ref needs packed-refs.lock. A killed process may have left that lock after deleting the ref.
  breakStaleLock(`${clone}/packed-refs.lock`);
  if (withPackedRefs(clone, (refs) => refs.get(ref))) removePackedRef(clone, ref);
}
