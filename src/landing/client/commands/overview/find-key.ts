/** Finds a job's task for `status --key` and `wait --key`. */
import { isAgentqError } from "../../../../errors.ts";
import { followLine } from "../../call/line.ts";
import type { Call } from "../../call/options.ts";
import { type LandingSession, openSession } from "../../call/session.ts";
import { isEnabled } from "../../../settings/requires.ts";
import { requirementOf } from "../../call/requirement.ts";
import type { TaskStatusDocument } from "../../../clone/tasks/ledger/schema.ts";
import { taskOfKey } from "./task-documents.ts";

export interface FoundTask {
  readonly session: LandingSession;
  readonly task: TaskStatusDocument;
  /** The task is not of the branch that the worktree was started on. */
  readonly isElsewhere?: boolean;
}

/**
 * Looks on the worktree's branch. If that and the default one both require less than 0.9, it then looks on the default
 * one. The call goes on with the branch that has the key.
 * @throws `task-unknown`
 */
export async function findKey(context: Call<unknown>, key: string): Promise<FoundTask> {
  async function lookUp(): Promise<FoundTask> {
    const session = await openSession(context, { cached: true });
    return { session, task: await taskOfKey(context, session, key) };
  }
  async function forbidsFallback(): Promise<boolean> {
    const session = await openSession(context, { cached: true });
    return isEnabled(await requirementOf(context, session), "keysOfLine");
  }
  const usual = context.branch;
  await followLine(context);
  const started = context.branch;
  try {
    return await lookUp();
  } catch (error) {
    if (started === usual || !isAgentqError(error, "task-unknown", "branch-unknown")) throw error;
    if (error.code === "task-unknown" && await forbidsFallback()) throw error;
    Object.assign(context, { branch: usual });
    if (await forbidsFallback()) throw error;
    const found = await lookUp().catch((second) => {
      throw isAgentqError(second, "task-unknown") ? error : second;
    });
    context.progress.warn(
      `no task of ${started} has this key, so the answer is for the branch ${found.task.branch}`,
    );
    return { ...found, isElsewhere: true };
  }
}
