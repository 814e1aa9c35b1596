/** Asks for admission on behalf of the agent, and records what the answer shows it. */
import { markSeen } from "../../clone/tasks/events.ts";
import { tasksOf } from "../call/tasks.ts";
import { admit } from "./admit/mod.ts";
import { RefusalQuestion } from "./admit/refusal-question.ts";

export const seekAdmission: typeof admit = async (admission, request) => {
  async function note(objection: unknown): Promise<void> {
    if (!(objection instanceof RefusalQuestion)) return;
    await markSeen(tasksOf(admission.context), objection.task);
  }
  const answer = await admit(admission, request).catch(async (error) => {
    await note(error);
    throw error;
  });
  if ("objection" in answer) await note(answer.objection);
  return answer;
};
