import { AgentqError } from "../../../../errors.ts";
import type { Task } from "../../../clone/tasks/task.ts";

/** An objection that tells the agent of a task's refusal. */
export class RefusalQuestion extends AgentqError {
  readonly #task: Task;

  constructor(task: Task, ...error: ConstructorParameters<typeof AgentqError>) {
    super(...error);
    this.#task = task;
  }

  get task(): Task {
    return this.#task;
  }
}
