/** Finds the guard's notices: the findings that `scrub` cannot take out, because only the submitter knows the remedy. */
import type { Flags } from "../../../../advice/command.ts";
import { orElse } from "../../../../errors.ts";
import { newCommits } from "../../../../git/history/enumerate.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Notice, Unlanded } from "../../../clone/enqueue/unlanded-secrets.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import { changedFiles } from "./changed-files.ts";
import { citedCommits, tagsLeftBehind } from "./commits.ts";
import { neededInSubmodules, neededOutputs } from "./left-out.ts";
import { markersInNewFiles } from "./markers.ts";
import { newCaseClashes } from "./name-case.ts";
import { privateHosts } from "./private-hosts.ts";

const OF_COMMITS = [markersInNewFiles, privateHosts, newCaseClashes, citedCommits];
/** The clone may have moved on by the time that a saved submission is delivered. */
const OF_CLONE = [neededOutputs, neededInSubmodules, tagsLeftBehind];

export function noticesOf(
  clone: Repository,
  request: SubmitRequest,
  keptFlags: Flags,
  unlanded: Unlanded,
): Notice[] {
  const { objects } = unlanded;
  const { candidate, after = [] } = request;
  const below = after.map(({ commit }) => commit).filter((oid) => unlanded.commits.includes(oid));
  // A shallow or partial clone may lack objects.
  const theirs = new Set(
    orElse(
      [],
      () =>
        below.length === 0 || unlanded.tip === null
          ? []
          : newCommits(objects, below, [unlanded.tip, ...clone.shallow]).commits.map(({ oid }) =>
            oid
          ),
    ),
  );
  const commits = unlanded.commits.filter((oid) => !theirs.has(oid));
  if (commits.length === 0) return [];
  const files = orElse([], () => changedFiles(objects, candidate, commits));
  const submission = { ...unlanded, clone, request, keptFlags, commits, files };
  const searches = "submission" in request ? OF_COMMITS : [...OF_COMMITS, ...OF_CLONE];
  return searches.flatMap((search) => orElse([], () => search(submission)));
}
