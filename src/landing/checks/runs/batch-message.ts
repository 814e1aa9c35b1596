/** The message of the unpublished commit that the checks of several tickets find in `HEAD`, and whether it may have failed them. */
import fs from "node:fs";
import { attempt } from "../../../errors.ts";
import { fileOfCheck } from "../checkouts/check-repository.ts";
import { recordsReads, setMark, wasRead } from "./access-times.ts";
import type { Job } from "./job.ts";

/** It is none of the tickets' messages, so a check of the last message does not pass the others unseen. */
export const BATCH_MESSAGE = "WIP unpublished batch of several tasks";

/**
 * Returns a test of whether a failure may be about that message: its output quotes it, or it names no test and
 * the checks have used git. That only earns the last ticket a run of its own.
 */
export function watchBatchMessage(
  { isBatch, gitDir }: Job,
): (output: string, namesTests: boolean) => boolean {
  if (!isBatch) return () => false;
  const head = fileOfCheck(gitDir, "HEAD");
  const isWatched = recordsReads(head);
  if (isWatched) setMark(head);
  const mayHaveUsedGit = (): boolean =>
    !isWatched || attempt(() => wasRead(fs.lstatSync(head))) !== false;
  return (output, namesTests) => output.includes(BATCH_MESSAGE) || !namesTests && mayHaveUsedGit();
}
