import { type ErrorCode, isAgentqError } from "../errors.ts";

/** Returns what `work` does, or null if it throws an error with this code. */
export function nullOn<T>(code: ErrorCode, work: () => T): T | null {
  try {
    return work();
  } catch (error) {
    if (isAgentqError(error, code)) return null;
    throw error;
  }
}
