/** Finds the work in a job's clone that its task would lack. */
import fs from "node:fs";
import { isAncestor } from "../../git/history/history.ts";
import { readReflog } from "../../git/refs/reflog.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { findEdits } from "../../git/worktree/edits.ts";
import { absorbedBy } from "../../landing/clone/working-copy/absorbed.ts";
import { listDrafts } from "../../landing/clone/working-copy/switch/drafts.ts";
import { listWorktrees } from "../../landing/reports/worktrees/list.ts";
import { inClone } from "./clones.ts";
import type { Task } from "../rules/task.ts";

const candidatesOf = (task: Task | null): Oid[] =>
  task?.tickets.map(({ candidate }) => candidate) ?? [];

/** Whether the clone's HEAD has ever been at one of these commits. */
export const hasBeenAt = (clone: Repository, commits: readonly Oid[]): boolean =>
  readReflog(clone).some((entry) => commits.includes(entry.new));

/** Whether `commit` has work that neither the origin's branches nor `others` contain. A merge of those is no work. */
function addsWork(clone: Repository, commit: Oid, others: readonly Oid[]): boolean {
  const { objects, refs } = clone;
  const known = [...others, ...refs.list("refs/remotes/origin/").map(({ oid }) => oid)];
  if (known.some((one) => objects.has(one) && isAncestor(objects, commit, one))) return false;
  const { parents } = objects.commitInfo(commit);
  return parents.length < 2 || parents.some((parent) => addsWork(clone, parent, others));
}

/** Describes each stash, draft, branch and linked worktree that has work outside HEAD and outside the task. */
export function workOutsideHead(clone: Repository, task: Task | null): string[] {
  const kept = [...candidatesOf(task), clone.head().oid ?? []].flat();
  const absorbed = absorbedBy(clone, kept);
  const isStray = (commit: Oid | null): boolean =>
    commit !== null && addsWork(clone, commit, kept) && !absorbed.hasCommit(commit);
  const worktrees = listWorktrees(clone).filter(({ name, path }) =>
    name !== null && fs.existsSync(`${path}/.git`) &&
    inClone(
      path,
      (linked) => isStray(linked.head().oid) || findEdits(linked, path).paths.length > 0,
    )
  );
  const branches = clone.refs.list("refs/heads/").filter(({ oid }) => isStray(oid));
  const stashes = new Set([
    clone.refs.get("refs/stash") ?? [],
    readReflog(clone, "refs/stash").map((entry) => entry.new),
  ].flat());
  return [
    ...[...stashes].every(absorbed.hasStash) ? [] : ["the stash"],
    ...listDrafts(clone).map(({ name }) => `the draft ${name}`),
    ...branches.map(({ name }) => `the branch ${name.slice("refs/heads/".length)}`),
    ...worktrees.map(({ path }) => `the worktree ${path}`),
  ];
}

/** Describes what a task lacks of the clone that it was submitted from. */
export function workBeyondTask(clone: Repository, task: Task, hasEdits: boolean): string[] {
  if (!hasBeenAt(clone, candidatesOf(task))) return [];
  const { oid } = clone.head();
  const submitted = [...candidatesOf(task), task.landed ?? []].flat();
  const hasMore = hasEdits || oid !== null && addsWork(clone, oid, submitted);
  return [
    ...hasMore ? ["edits that were made after its submit"] : [],
    ...workOutsideHead(clone, task),
  ];
}

/** Whether HEAD has commits that the branch lacked when the clone last saw it. */
export const hasOwnCommits = (
  directory: string,
  { branch }: { readonly branch: string },
): boolean =>
  inClone(directory, ({ objects, refs, head }) => {
    const [own, seen] = [head().oid, refs.get(`refs/remotes/origin/${branch}`)];
    return !own || !seen || !isAncestor(objects, own, seen);
  });
