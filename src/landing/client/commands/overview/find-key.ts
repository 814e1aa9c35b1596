/** Finds a job's task for `status --key` and `wait --key`. */
import { isAgentqError } from "../../../../errors.ts";
import type { Call } from "../../call/options.ts";
import { queueFor, withBranchOf } from "../../call/queue-for.ts";
import { type LandingSession, openSession } from "../../call/session.ts";
import { isEnabled } from "../../../settings/requires.ts";
import { requirementOf } from "../../call/requirement.ts";
import type { TaskStatusDocument } from "../../../clone/tasks/ledger/schema.ts";
import { taskOfKey } from "./task-documents.ts";

export interface FoundTask<Document> {
  /** The call on the task's queue. */
  readonly call: Call<Document>;
  readonly session: LandingSession;
  readonly task: TaskStatusDocument;
  /** The task is not of the branch that the worktree was started on. */
  readonly isElsewhere?: boolean;
}

/**
 * Looks on the worktree's branch. If that and the default one both require less than 0.9, it then looks on the default
 * one.
 * @throws `task-unknown`
 */
export async function findKey<Document>(
  context: Call<Document>,
  key: string,
): Promise<FoundTask<Document>> {
  async function lookUp(call: Call<Document>): Promise<FoundTask<Document>> {
    const session = await openSession(call, { cached: true });
    return { call, session, task: await taskOfKey(call, session, key) };
  }
  async function forbidsFallback(call: Call<Document>): Promise<boolean> {
    const session = await openSession(call, { cached: true });
    return isEnabled(await requirementOf(call, session), "keysOfLine");
  }
  const started = await queueFor(context, { is: "worktree" });
  try {
    return await withBranchOf(started, lookUp);
  } catch (error) {
    if (started === context || !isAgentqError(error, "task-unknown", "branch-unknown")) throw error;
    if (error.code === "task-unknown" && await forbidsFallback(started)) throw error;
    if (await forbidsFallback(context)) throw error;
    const found = await lookUp(context).catch((second) => {
      throw isAgentqError(second, "task-unknown") ? error : second;
    });
    context.progress.warn(
      `no task of ${started.branch} has this key, so the answer is for the branch ${found.task.branch}`,
    );
    return { ...found, isElsewhere: true };
  }
}
