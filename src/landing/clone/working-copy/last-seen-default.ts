/** What a clone knows of the default branch without asking the origin. */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { attempt, isAgentqError, orElse } from "../../../errors.ts";
import { isRefName } from "../../../git/refs/ref-name.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { errnoOf, replaceFileDurable } from "../../../platform/fs/durable.ts";
import { decideDefaultBranch } from "../../settings/default-branch.ts";
import {
  type BranchSetting,
  branchSettingAt,
  branchSettingIn,
} from "../../settings/named-branch.ts";

/** While the origin has no queue, its branches are searched for settings only if there are at most this many. */
export const MAX_SEARCHED_BRANCHES = 200;

const branchName = z.string().check(z.refine((name) => isRefName(`refs/heads/${name}`)));

const answerSchema = z.object({
  /** The branch that the origin's settings named. */
  named: z.nullable(branchName),
  /** The settings that were read, which the clone may have no commit for. */
  copies: z.array(z.object({
    name: branchName,
    tip: z.string(),
    setting: z.nullable(z.object({ branch: z.nullable(branchName) })),
  })),
});

/** What the origin last said. It only saves requests, so a missing or damaged one is ignored. */
export type SavedAnswer = z.infer<typeof answerSchema>;

export const savedAnswersPath = ({ commonDir }: Repository): string =>
  join(commonDir, "agentq-default-branch");

function savedAnswers(clone: Repository): Map<string, SavedAnswer> {
  const path = savedAnswersPath(clone);
  if (!fs.existsSync(path)) return new Map();
  const entries = z.array(z.tuple([z.string(), answerSchema]));
  return new Map(attempt(() => entries.parse(JSON.parse(fs.readFileSync(path, "utf8")))));
}

/** @param remote without credentials */
export const savedAnswer = (clone: Repository, remote: string): SavedAnswer | null =>
  savedAnswers(clone).get(remote) ?? null;

export function saveAnswer(clone: Repository, remote: string, answer: SavedAnswer | null): void {
  const answers = savedAnswers(clone);
  if (JSON.stringify(answers.get(remote) ?? null) === JSON.stringify(answer)) return;
  if (answer === null) answers.delete(remote);
  else answers.set(remote, answer);
  try {
    replaceFileDurable(savedAnswersPath(clone), JSON.stringify([...answers]), { mode: 0o644 });
  } catch (error) {
    // With a read-only git directory, every call asks again.
    if (!isAgentqError(error) && !errnoOf(error)) throw error;
  }
}

/** The branch that the clone's copy of the remote's HEAD points to. */
export function lastSeenHead({ refs }: Repository, remote: string): string | null {
  const prefix = `refs/remotes/${remote}/`;
  const target = isRefName(`${prefix}HEAD`)
    ? unlessBroken(() => refs.read(`${prefix}HEAD`))?.target
    : null;
  return target?.startsWith(prefix) ? target.slice(prefix.length) : null;
}

/** A remote-tracking ref is only a copy, so one that a crash has broken counts as missing. */
export const unlessBroken = <T>(readRef: () => T): T | null =>
  orElse(null, readRef, "repository-corrupt");

/** Undefined if the clone lacks the commit or its settings. */
export function settingInClone(clone: Repository, commit: Oid | null): BranchSetting | undefined {
  return commit === null
    ? undefined
    : orElse(undefined, () => branchSettingAt(clone.objects, commit));
}

/** The settings at a remote-tracking branch. Undefined if the clone has none. */
export function trackedSetting(
  clone: Repository,
  remote: string,
  branch: string,
): BranchSetting | undefined {
  const ref = `refs/remotes/${remote}/${branch}`;
  return isRefName(ref)
    ? settingInClone(clone, unlessBroken(() => clone.refs.get(ref)))
    : undefined;
}

/** A bare or sparse clone has the file only in HEAD. */
export const worktreeSetting = (clone: Repository): BranchSetting =>
  (clone.workTree === null ? null : branchSettingIn(clone.workTree)) ??
    settingInClone(clone, clone.head().oid) ?? null;

/** The default branch, if settings name it. */
export function lastNamedBranch(clone: Repository, remote: string): string | null {
  const saved = savedAnswer(clone, remote)?.named;
  if (saved) return saved;
  const head = lastSeenHead(clone, remote) ?? "main";
  const settings = new Map<string, BranchSetting>();
  const facts = { head, settings, candidates: [], worktree: worktreeSetting(clone) };
  for (;;) {
    const answer = decideDefaultBranch(facts);
    if ("branch" in answer) return answer.namedBy === null ? null : answer.branch;
    for (const name of "unread" in answer ? answer.unread : []) {
      settings.set(name, trackedSetting(clone, remote, name) ?? null);
    }
  }
}

/** The default branch's name below `refs/remotes/REMOTE/`. */
export const trackedDefault = (clone: Repository, remote: string): string =>
  lastNamedBranch(clone, remote) ?? "HEAD";
