/** The limits of a job's key. */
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
