/** Lets the clone's hooks reject a submission before it is recorded, and before it withdraws an earlier one. */
import { orElse } from "../../../../errors.ts";
import { mergeBases } from "../../../../git/history/history.ts";
import { commitMessage, readCommit } from "../../../../git/objects/commit.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { isInQueue } from "../../../clone/tasks/task.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import { submitHooks } from "../../../clone/working-copy/hooks.ts";
import { lastSeenHead } from "../../../clone/working-copy/last-seen-default.ts";
import { tasksOf } from "../../call/tasks.ts";
import { upstreamOf } from "../../call/upstream.ts";
import { ownRecords } from "../admit/own-records.ts";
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
    const commit = readCommit(objects, candidate);
    const message = commitMessage(commit);
    const paragraphs = [options.title, body, message.replace(/^.*/, "").trim()];
    const text = `${paragraphs.filter(Boolean).join("\n\n")}\n`;
    await hooks.checkTitle(text, commit.author, stateDirectory);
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
    // A hook finds the new commits by this value, so it is where they leave the branch.
    const upstream = upstreamOf(admission);
    const base = upstream && orElse(upstream, () => mergeBases(objects, upstream, candidate)[0]);
    const head = clone.head();
    const target = place.branch ?? "main";
    // A hook that forbids pushes to the branch may look for its name anywhere in the line.
    const local = head.branch === `refs/heads/${target}` ? null : head.branch;
    await hooks.checkPush(remote, place.url, [
      head.oid === candidate ? local ?? "HEAD" : candidate,
      candidate,
      // It names no branch, so it passes hooks that protect one, and those that judge only the names of branches.
      await ownBranch(clone, remote, target) ?? `${context.namespace}/queue`,
      base ?? "0".repeat(candidate.length),
    ]);
  }
  tries.hasPassedHooks = true;
}

/** The ref that `git push` would update. Null if HEAD is detached, or if that is a branch on which work lands. */
async function ownBranch(
  clone: Repository,
  remote: string,
  target: string,
): Promise<string | null> {
  const { branch } = clone.head();
  if (branch === null) return null;
  const { config, workTree, gitDir } = clone;
  const upstream = config.get(`branch.${branch.replace("refs/heads/", "")}.merge`);
  const pushed = config.get("push.default") === "upstream" ? upstream ?? branch : branch;
  const { installedTarget } = await import("../../../setup/init/hook/examine.ts");
  const guarded = installedTarget(clone, workTree ?? gitDir)?.branch;
  const shared = [target, lastSeenHead(clone, remote), guarded];
  return shared.some((name) => name && pushed === `refs/heads/${name}`) ? null : pushed;
}
