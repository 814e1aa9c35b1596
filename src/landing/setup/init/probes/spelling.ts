/** How a check mentions `$AGENTQ_FAILED`. */
export { inWholeRun } from "../../../settings/whole-run.ts";

export const FAILED_FILES = "$AGENTQ_FAILED";
