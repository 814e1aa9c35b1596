/** The rules that may stop a request with a question. decide.ts says in which passes. */
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import { isJobsCall } from "../../../clone/working-copy/job-call.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import { applies, passesOf } from "./decide.ts";
import type { EarlierWork } from "./earlier-work.ts";
import { findForeign } from "./foreign-commits.ts";
import { guardRequest } from "./guard.ts";
import { objectionToMissingBranch } from "./missing-branch.ts";
import { objectionToRebases } from "./rebases.ts";
import type { Admission } from "./types.ts";

/** The guard comes after the questions, because its remedies assume that the commits are meant for the branch. @throws `usage` */
export async function firstObjection(
  admission: Admission,
  request: SubmitRequest,
  earlier: EarlierWork,
): Promise<AgentqError | null> {
  const passes = passesOf(admission, request);
  let objection = await earlier.question?.() ?? null;
  if (objection === null && request.merge && request.flatten) {
    throw new AgentqError("usage", "--merge cannot be combined with --flatten");
  }
  if (applies("foreign", passes)) {
    objection ??= await objectionToForeign(admission, request, earlier);
  }
  objection ??= await objectionOfGuard(admission, request);
  if (applies("settings", passes)) objection ??= await objectionOfSettings(admission, request);
  if (applies("rebases", passes)) {
    objection ??= await objectionToRebases(admission, request, earlier);
  }
  // This comes last, so that the agent has answered everything else before a person is asked.
  if (applies("jobsSettings", passes) && isJobsCall(admission.context.repository())) {
    const { objectionToJobsSettings } = await import("./job-settings.ts");
    objection ??= await objectionToJobsSettings(admission, request.candidate);
  }
  return objection;
}

async function objectionToForeign(
  admission: Admission,
  request: SubmitRequest,
  { task, request: stacked }: EarlierWork,
): Promise<AgentqError | null> {
  const question = await findForeign(admission, request, {
    below: task?.below ?? [],
    stacked,
    isRepair: Boolean(task?.name),
  });
  if (question === null) return null;
  return (await import("./foreign-question.ts")).foreignQuestion(admission, request, question);
}

async function objectionOfSettings(
  { context, session }: Admission,
  request: SubmitRequest,
): Promise<AgentqError | null> {
  if (session === null) return null;
  const missing = await objectionToMissingBranch(context, session, request.candidate);
  // Only a branch that nothing but another copy of the settings names can lack its own.
  const mayLackSettings = !session.queue.isDefault || session.queue.defaultBranch?.namedBy;
  if (missing || !mayLackSettings) return missing;
  const { objectionToUnchecked } = await import("./unchecked-branch.ts");
  return await objectionToUnchecked(context, session, request);
}

export async function objectionOfGuard(
  { context, session, command = "submit", warn, replace, after }: Admission,
  request: SubmitRequest,
): Promise<AgentqError | null> {
  try {
    const keptFlags = { replace, after };
    await guardRequest(context, session, request, { command, keptFlags, onWarning: warn });
    return null;
  } catch (error) {
    if (!isAgentqError(error, "secret-found", "needs-sync")) throw error;
    return error;
  }
}
