/** Whether the origin would take the refs that the check `push` can't move: the queue, the results, the branch. */
import { isAgentqError } from "../errors.ts";
import type { Oid } from "../git/types.ts";
import { withCommits } from "./chain-commit.ts";
import { type Check, check, failed } from "./doctor-check.ts";
import { pushRefused } from "./push.ts";
import type { Queue } from "./snapshot.ts";

const NAME = "dry-run";

/** Every ref is pushed from the tip to the tip, which no chain is at. The branch is first, so that it gets locked. */
export async function dryRunCheck(queue: Queue, tip: Oid, signal?: AbortSignal): Promise<Check> {
  const { names, origin } = queue;
  const updates = [names.branch, names.queue, names.done, names.lock].map((ref) => ({
    ref,
    old: tip,
    new: tip,
  }));
  try {
    const outcome = await origin.push(updates, withCommits([]), {
      dryRun: true,
      remoteHas: [tip],
      signal,
    });
    if (outcome.status !== "refused") {
      return check(
        NAME,
        "ok",
        `no objection to a push of ${names.branchName} and the queue's refs`,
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
        "If it stays so, ask who runs the origin to look at that file and its directory.",
      );
    }
    if (says(/hidden ref|hideRefs|procReceiveRefs/)) return check(NAME, "fail", message, hint);
    return check(
      NAME,
      "warn",
      message,
      `If ${names.branchName} is protected, allow this user to push to it, or submit with --no-wait and let another land. ` +
        "A hook may also object only to the dry run.",
    );
  } catch (error) {
    signal?.throwIfAborted();
    // Commands try again after such an error.
    const passing = isAgentqError(error) && error.retryable;
    return { ...failed(NAME, error), status: passing ? "warn" : "fail" };
  }
}
