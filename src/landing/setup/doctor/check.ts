/** The result of one doctor check. */
import { AgentqError } from "../../../errors.ts";
import { systemError } from "../../../platform/system-error.ts";
import type { DoctorDocument } from "../../reports/documents/schemas.ts";

/** Its `hint` is null when there is nothing to do. */
export type Check = DoctorDocument["checks"][number];
export type CheckStatus = Check["status"];

export const check = (
  name: string,
  status: CheckStatus,
  message: string,
  hint: string | null = null,
): Check => ({ name, status, message, hint });

/** Converts an error into a failed check. */
export function failed(name: string, thrown: unknown): Check {
  const error = systemError(thrown) ?? thrown;
  if (error instanceof AgentqError) return check(name, "fail", error.message, error.hint);
  return check(name, "fail", error instanceof Error ? error.message : String(error));
}
