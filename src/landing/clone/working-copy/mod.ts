/**
 * The working copy: clone a repository, look at the changes, commit them and catch up with the origin, all without git.
 *
 * This is not a replacement for git. There is one branch and no staging area. The result is an ordinary repository, so
 * git can be used in it at any time. The functions print nothing and return the documents that `--json` prints.
 */
export { readReflog, type ReflogEntry } from "../../../git/refs/reflog.ts";
export { clone, type CloneOptions } from "./clone.ts";
export { commit, type CommitOptions } from "./commit.ts";
export { diff, type DiffOptions } from "./diff.ts";
export type { CloneDocument, CommitDocument, DiffDocument, SyncDocument } from "./schemas.ts";
export { isManagedByJj } from "./state.ts";
export { abortSync, sync, type SyncOptions } from "./sync.ts";
export { type TrackingOptions, updateTrackingRef } from "./tracking.ts";
