/**
 * The law that the commands read HEAD alike. If `submit` would queue a commit or ask about it, then `wait` fails, the
 * worktree is `unsubmitted`, and `start` loses nothing. Commits that were only fetched and checked out are exempt,
 * because they are not the agent's work.
 */
import assert from "node:assert/strict";
import { git, tryGit } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import type { Clone } from "./world.ts";

/** The errors with which `submit` asks about commits. `usage` asks for their branch. */
const QUESTIONS = ["earlier-work", "needs-choice", "needs-sync", "other-branch", "usage"];

async function ask(clone: Clone, ...args: string[]) {
  const { status, text } = await clone.run("agentq", ...args, "--json");
  return { status, ...JSON.parse(text.split("\n").findLast((line) => line.startsWith("{"))) };
}

/** Each question is put to a copy of the world, so that it changes nothing. */
export const ANSWERS = {
  /** `queues`, `asks`, or else the outcome or the error's code. */
  submit: (clone: Clone): Promise<string> =>
    clone.world.onCopy(async () => {
      const { outcome, error } = await ask(clone, "submit", "--no-wait");
      if (error) return QUESTIONS.includes(error.code) ? "asks" : error.code;
      return outcome === "queued" ? "queues" : outcome;
    }),

  wait: (clone: Clone) => clone.world.onCopy(() => ask(clone, "wait")),

  worktree: (clone: Clone) =>
    clone.world.onCopy(async () =>
      (await ask(clone, "status", "--worktrees")).worktrees.find(({ path }) => path === clone.dir)
    ),

  /** What still has the former HEAD afterwards: a `draft`, a `branch` here or on the origin, or `nothing`. */
  start: (clone: Clone): Promise<string> =>
    clone.world.onCopy(async () => {
      const head = git(clone.dir, "rev-parse", "HEAD");
      assert.equal((await ask(clone, "start")).status, 0, "start has failed.");
      if (hasRefTo(head, clone.dir, "refs/agentq-drafts")) return "draft";
      const isKept = [clone.dir, clone.world.origin].some((dir) =>
        hasRefTo(head, dir, "refs/heads")
      );
      return isKept ? "branch" : "nothing";
    }),
};

const hasRefTo = (commit: string, dir: string, prefix: string): boolean =>
  tryGit(dir, ["for-each-ref", "--contains", commit, prefix]).stdout !== "";

/** Whether a branch of the origin has HEAD, which has not moved since a checkout, a clone or `git worktree add`. */
function isOnlyCheckedOut({ dir, world }: Clone): boolean {
  const lastMove = git(dir, "reflog", "-1", "--format=%gs");
  return /^(checkout: |clone: |reset: moving to HEAD$)/.test(lastMove) &&
    hasRefTo(git(dir, "rev-parse", "HEAD"), world.origin, "refs/heads");
}

const seesWork = (submit: string): boolean => submit === "queues" || submit === "asks";

export function assertAgreement(clone: Clone, { submit, wait, worktree, start }): void {
  if (!seesWork(submit) || isOnlyCheckedOut(clone)) return;
  const premise = `For ${clone.name}, submit ${submit}`;
  assert.equal(wait.status, 1, `${premise}, but wait exits ${wait.status}.`);
  assert.equal(worktree.state, "unsubmitted", `${premise}, but the worktree is ${worktree.state}.`);
  assert.notEqual(start, "nothing", `${premise}, but start loses HEAD.`);
}

/** Checks the law after some of a story's steps. Edits and open tasks would decide the answers in place of HEAD. */
export async function sampleAgreement(clone: Clone, step: number): Promise<void> {
  if (step % size(4, 1) !== 0) return;
  const worktree = await ANSWERS.worktree(clone);
  const hasOpenTask = worktree.tasks.some(({ state }) => state !== "landed");
  if (hasOpenTask || ["editing", "mid-merge"].includes(worktree.state)) return;
  const submit = await ANSWERS.submit(clone);
  if (!seesWork(submit)) return;
  const [wait, start] = [await ANSWERS.wait(clone), await ANSWERS.start(clone)];
  assertAgreement(clone, { submit, wait, worktree, start });
}
