/** Validates a job's key. */
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";

const MAX_KEY = 200;

/** @throws `usage` */
export function assertValidKey(key: string | undefined): void {
  if (key === undefined || key.length <= MAX_KEY && /^[^\p{Cc}]+$/u.test(key)) return;
  throw new AgentqError(
    "usage",
    `--key must have 1 to ${MAX_KEY} characters, and no control character`,
    {
      hint: "Use the job's id as its key.",
    },
  );
}

/** @throws `usage` unless exactly one of the two is given */
export function assertTaskOrKey(task: unknown, key: unknown): void {
  if ((task === undefined) !== (key === undefined)) return;
  throw new AgentqError("usage", "name a task either by its number or by its key", {
    hint: `Give exactly one of the two. To list the tasks, run ${spell("status")}`,
  });
}
