/** What a submit says about an admitted request before its ticket is queued. A notice reads only the clone, and stops nothing. */
import { isAgentqError } from "../../../../errors.ts";
import type { Admitted } from "../admit/types.ts";
import type { Pipeline, Prepared } from "../types.ts";
import { changedFiles } from "./changed-files.ts";
import { citedCommits, earlierCommits, tagsLeftBehind } from "./commits.ts";
import { markersInNewFiles } from "./markers.ts";
import { newCaseClashes } from "./name-case.ts";
import { otherPushRemote } from "./other-remote.ts";
import { privateHosts } from "./private-hosts.ts";
import type { Notice, Submission } from "./types.ts";

const NOTICES: readonly Notice[] = [
  otherPushRemote,
  earlierCommits,
  tagsLeftBehind,
  citedCommits,
  privateHosts,
  markersInNewFiles,
  newCaseClashes,
];

export async function giveNotices(
  { context, options, warn }: Pipeline,
  admitted: Admitted,
  prepared: Prepared,
): Promise<void> {
  // The contents of a resolution or of an automatic repair were described when the task was submitted.
  const task = admitted.task?.isResolution || prepared.isRepair ? null : admitted.task;
  const submission: Submission = {
    context,
    admitted,
    prepared,
    hasMessage: options.message !== undefined,
    task,
    files: task ? changedFiles(context.repository().objects, task) : [],
  };
  for (const notice of NOTICES) {
    try {
      const text = await notice(submission);
      if (text !== null) warn(text);
    } catch (error) {
      // A shallow or partial clone may lack objects.
      if (!isAgentqError(error)) throw error;
    }
  }
}
