/** Tests write access to the branch and the queue's other refs with a push that moves nothing. */
import { isAgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import { withCommits } from "../../queue/chain/chain-commit.ts";
import { type Check, check, failed } from "./check.ts";
import { pushRefused } from "../../queue/chain/push.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";

const NAME = "dry-run";

/**
 * Git locks the refs in order and stops at the first wrong old value. Each ref is therefore pushed to its current
 * value, except for the last, the queue's lock. Its old value is given as the branch's tip, which never matches.
 * @param isHosted leaves out the branch, which moves through pull requests
 */
export async function dryRunCheck(
  queue: Queue,
  { tip, queueHead, doneHead }: Pick<Snapshot, "queueHead" | "doneHead"> & { readonly tip: Oid },
  signal?: AbortSignal,
  isHosted = false,
): Promise<Check> {
  const { names, origin } = queue;
  const updates = ([
    [names.branch, tip],
    [names.queue, queueHead ?? tip],
    [names.done, doneHead ?? tip],
    [names.lock, tip],
  ] as const).slice(isHosted ? 1 : 0).map(([ref, at]) => ({ ref, old: at, new: at }));
  try {
    const outcome = await origin.push(updates, withCommits([]), {
      dryRun: true,
      remoteHas: updates.map(({ old }) => old),
      signal,
    });
    if (outcome.status !== "refused") {
      return check(
        NAME,
        "ok",
        `the origin accepted a dry-run push of ${
          isHosted ? "" : `${names.branchName} and `
        }the queue's refs`,
      );
    }
    const { message, hint } = pushRefused(queue, outcome);
    const says = (words: RegExp) => outcome.refs.some(({ reason }) => words.test(reason));
    if (says(/checked out/)) {
      return check(NAME, "fail", message, "Use a bare origin, or check out another branch there.");
    }
    if (says(/^Unable to create/)) {
      return check(
        NAME,
        says(/File exists/) ? "warn" : "fail",
        message,
        "If this persists, ask the origin's administrator to check that file and its directory.",
      );
    }
    if (says(/hidden ref|hideRefs|procReceiveRefs/)) return check(NAME, "fail", message, hint);
    // An update hook declines a single ref. A pre-receive hook declines all, whichever one it objects to.
    const declined = outcome.refs.filter(({ reason }) => /declined/.test(reason));
    const mayMind = (is: (ref: string) => boolean) =>
      declined.length === 0 || declined.some(({ ref }) => is(ref));
    const advice = [
      !isHosted && mayMind((ref) => ref === names.branch) &&
      `If ${names.branchName} is protected, allow this user to push to it, or submit with --no-wait and let another user land.`,
      mayMind((ref) => ref !== names.branch) &&
      `If a hook limits the names of refs, let it allow ${names.namespace}/*, or choose another --namespace.`,
      "A hook may also object only to the dry run.",
    ];
    return check(NAME, "warn", message, advice.filter(Boolean).join(" "));
  } catch (error) {
    signal?.throwIfAborted();
    // Commands retry after a transient error, so it is only a warning.
    const passing = isAgentqError(error) && error.retryable;
    return { ...failed(NAME, error), status: passing ? "warn" : "fail" };
  }
}
