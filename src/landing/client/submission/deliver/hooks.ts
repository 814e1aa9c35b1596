/** Lets the clone's hooks reject a submission before it is recorded, and before it withdraws an earlier one. */
import { orElse } from "../../../../errors.ts";
import { mergeBases } from "../../../../git/history/history.ts";
import { commitMessage, parseCommit } from "../../../../git/objects/commit.ts";
import { isInQueue } from "../../../clone/tasks/task.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import { submitHooks } from "../../../clone/working-copy/hooks.ts";
import { queueNames } from "../../../queue/chain/names.ts";
import { tasksOf } from "../../call/tasks.ts";
import { ownRecords, upstreamOf } from "../admit/clone-view.ts";
import type { Admission } from "../admit/types.ts";
import type { Pipeline } from "../types.ts";

/**
 * Runs `commit-msg` on a `--title`, and `pre-push` on a commit that was not submitted before. What a call makes from its
 * request afterwards, such as a replay, meets no hook.
 * @throws `hook-failed`
 */
export async function passHooks(
  { context, options, tries }: Pipeline,
  admission: Admission,
  { candidate, body }: SubmitRequest,
): Promise<void> {
  if (options.noVerify || tries.hasPassedHooks) return;
  const { remote, signal, progress, stateDirectory } = context;
  const { place } = admission;
  const clone = context.repository();
  const { objects } = clone;
  const hooks = submitHooks(clone, { signal, onOutput: progress.stream });
  if (options.title) {
    // The hook may demand a trailer, such as a sign-off.
    const message = commitMessage(parseCommit(objects.read(candidate).data, candidate));
    const paragraphs = [options.title, body, message.replace(/^.*/, "").trim()];
    await hooks.checkTitle(`${paragraphs.filter(Boolean).join("\n\n")}\n`, stateDirectory);
  }

  async function needsPushHook(): Promise<boolean> {
    // The origin has the commits of a pull request already.
    if (!hooks.hasPushHook || options.pr !== undefined) return false;
    const { checksSubmits } = await import("../../../setup/init/hook/place.ts");
    const hasTask = tasksOf(context).list().some((task) =>
      isInQueue(task, place) && task.tickets.some((one) => one.candidate === candidate)
    );
    return !hasTask && checksSubmits(clone) &&
      (await ownRecords(admission, { candidate })).length === 0;
  }
  if (await needsPushHook()) {
    // The queue's ref holds tickets. A hook finds the new commits by this value, so it is where they leave the branch.
    const upstream = upstreamOf(admission);
    const base = upstream && orElse(upstream, () => mergeBases(objects, upstream, candidate)[0]);
    const head = clone.head();
    const target = place.branch ?? "main";
    // A hook that forbids pushes to the branch may look for its name anywhere in the line.
    const local = head.branch === `refs/heads/${target}` ? null : head.branch;
    await hooks.checkPush(remote, place.url, [
      head.oid === candidate ? local ?? "HEAD" : candidate,
      candidate,
      queueNames(context.namespace, target).queue,
      base ?? "0".repeat(candidate.length),
    ]);
  }
  tries.hasPassedHooks = true;
}
