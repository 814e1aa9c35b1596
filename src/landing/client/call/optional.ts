/** Runs the steps that a call can do without, such as those that only add advice. */
import { isAgentqError } from "../../../errors.ts";
import type { Context } from "./context.ts";

/** Returns `fallback` if `work` fails with an `AgentqError`. A call that was stopped still ends with that error. */
export async function unlessFailed<T, Fallback>(
  { signal }: Pick<Context, "signal">,
  fallback: Fallback,
  work: () => Promise<T>,
): Promise<T | Fallback> {
  try {
    return await work();
  } catch (error) {
    if (!isAgentqError(error) || signal.aborted) throw error;
    return fallback;
  }
}
