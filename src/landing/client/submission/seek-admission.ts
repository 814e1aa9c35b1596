/** Asks for admission on behalf of the agent, and records what the answer shows it. */
import { markSeen } from "../../clone/tasks/events.ts";
import { tasksOf } from "../call/tasks.ts";
import { admit } from "./admit/mod.ts";
import { RefusalQuestion } from "./admit/refusal-question.ts";
import { sentBackTicket } from "../../clone/tasks/task.ts";
import { noteFindingsShown } from "./sharing/findings.ts";

export const seekAdmission: typeof admit = async (admission, request) => {
  async function note(objection: unknown): Promise<void> {
    if (!(objection instanceof RefusalQuestion)) return;
    const [store, { task }] = [tasksOf(admission.context), objection];
    if (!sentBackTicket(task)) return await markSeen(store, task);
    // Nobody may be reading when a saved submission is delivered.
    if (!("submission" in request)) await noteFindingsShown(store, task, request.worktree ?? null);
  }
  const answer = await admit(admission, request).catch(async (error) => {
    await note(error);
    throw error;
  });
  if ("objection" in answer) await note(answer.objection);
  return answer;
};
