/**
 * Asks the host to fast-forward the branch to an announced commit. The branch decides the outcome, not the
 * host's response, which may be lost or may concern an earlier holder's request.
 */
import { advice, hintOf } from "../../../advice/text.ts";
import { command } from "../../../advice/command.ts";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { HOSTS } from "../../../git/hosts.ts";
import type { Oid } from "../../../git/types.ts";
import type { Publisher, PublishOutcome, Staging } from "../workspace/hosted.ts";
import { whyUnusable } from "./admission.ts";
import type { BranchRules, Declined, PullRequest } from "./host.ts";
import { readStageRefs } from "./stage-refs.ts";
import { isStagingPull, pullOf, stage } from "./staging.ts";
import { moveRefs, pauseAfter, readTip, type Target } from "./target.ts";

/** How long the host may decline before that counts as a rejection, and how long if it says that it is busy. */
const PATIENCE_MS = 5000;
const BUSY_PATIENCE_MS = 120_000;

/** @throws `host-settings` unless the branch can be moved to exactly a tested commit */
export function assertCanPublish(branch: string, { obstacles, canPush }: BranchRules): void {
  if (obstacles.length === 0 || canPush) return;
  throw new AgentqError(
    "host-settings",
    `${branch} cannot be fast-forwarded to a tested commit: ${obstacles.join("; ")}`,
  );
}

export function createPublisher(target: Target): Publisher<Staging> {
  const { host, queue, history, clock } = target;
  const { branch, branchName } = queue.names;
  const attempts = new Map<Oid, { since: number; count: number; due: number; why: string }>();

  /** The outcome, or the tip if the branch can still fast-forward to the commit. */
  async function look(request: Staging, signal: AbortSignal): Promise<PublishOutcome | Oid> {
    const { commit } = request;
    const tip = await readTip(target, signal);
    if (tip === request.tip) return tip;
    const landed = tip === commit || tip !== null && await history.contains(tip, commit, signal);
    if (!landed && tip !== null && await history.contains(commit, tip, signal)) return tip;
    attempts.delete(commit);
    return { status: landed ? "published" : "stale" };
  }

  /** Finds the commit's pull request, and stages the commit again if somebody has closed that. */
  async function pullFor(request: Staging, signal: AbortSignal): Promise<PullRequest> {
    const { commit } = request;
    const staged = (await readStageRefs(queue, signal)).staged.find((one) => one.commit === commit);
    const pull = staged && await pullOf(target, staged, signal);
    if (pull) return pull;
    const objects = await history.reading(commit, signal);
    return (await stage(target, { ...request, objects }, signal)).pull;
  }

  async function attempt(
    request: Staging,
    tip: Oid,
    signal: AbortSignal,
  ): Promise<Declined | null> {
    const { commit } = request;
    const rules = await target.rules(signal, true);
    assertCanPublish(branchName, rules);
    if (rules.obstacles.length === 0) {
      const pull = await pullFor(request, signal);
      const unusable = whyUnusable(pull, branchName);
      if (unusable) return { why: `pull request ${pull.number} ${unusable}`, isBusy: false };
      // An account that is exempt from reviews pushes a staging pull request, which has none.
      if (!(rules.canPush && rules.needsApproval && isStagingPull(pull))) {
        return await host.fastForward!(pull.number, commit, signal);
      }
    }
    const objects = await history.reading(commit, signal);
    const updates = [{ ref: branch, old: tip, new: commit }];
    const won = await moveRefs(target, updates, signal, objects, [commit]);
    return won ? null : { why: `${branchName} has moved`, isBusy: true };
  }

  return {
    async publish(request, signal) {
      const { commit } = request;
      const tip = await look(request, signal);
      if (typeof tip !== "string") return tip;
      const last = attempts.get(commit);
      if (last && clock.monotonic() < last.due) return { status: "pending", why: last.why };
      const declined = await attempt(request, tip, signal).catch((error): Declined => {
        signal.throwIfAborted();
        if (!isAgentqError(error) || !error.retryable && error.code !== "push-refused") throw error;
        return { why: error.message, isBusy: error.retryable };
      });
      const outcome = await look(request, signal);
      if (typeof outcome !== "string") {
        if (outcome.status === "published" || declined !== null) return outcome;
        throw new AgentqError(
          "host-settings",
          `the host was asked to fast-forward ${branchName} to ${commit}, but merged another commit`,
          { hint: `Turn off its automatic rebase and squash, and test the tip of ${branchName}.` },
        );
      }

      const { why, isBusy } = declined ?? { why: `${branchName} has not moved yet`, isBusy: true };
      const now = clock.monotonic();
      const { since, count } = last ?? { since: now, count: 0 };
      attempts.set(commit, { since, count: count + 1, due: now + pauseAfter(count + 1), why });
      if (now - since < (isBusy ? BUSY_PATIENCE_MS : PATIENCE_MS)) {
        return { status: "pending", why };
      }
      const error = new AgentqError("push-refused", `the host refused the merge: ${why}`, {
        ...hintOf(
          advice`Check the rules of ${branchName} on ${HOSTS[host.kind].name}, then run ${
            command("land")
          }.`,
        ),
        details: { refs: [{ ref: branch, reason: why }], remoteOutput: why },
      });
      return { status: "rejected", error };
    },
  };
}
