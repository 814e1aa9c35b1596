/** What a front end needs to put the client's documents into words. Every command loads it, so it imports little. */
export { queueFlagsOf } from "../call/caller.ts";
export { describeDecision } from "../chain/decision-text.ts";
export { isMergeRefusal, REASONS, WITHDRAWAL } from "../chain/reasons.ts";
export { describeAsked } from "../reports/activity.ts";
export { summarize } from "../reports/costs/summary.ts";
export { asSlowRun, liveRuns, type SlowRun, slowRunAhead, timeLeft } from "../reports/estimate.ts";
export { describeProcess } from "../reports/process-name.ts";
export { hostOfMachine } from "../runs/machine-name.ts";
export { refusalsWithoutWithdrawn } from "../reports/withdrawals.ts";
export { shortenLog } from "../runs/excerpt.ts";
export {
  describeMeanwhile,
  describeUnconfirmed,
  type UnconfirmedFailure,
} from "../runs/failure-notice.ts";
export { MACHINE_IS_BUSY } from "../runs/labels.ts";
export type { StepResult } from "../runs/step-schema.ts";
export type { TaskStatusDocument } from "../tasks/ledger/schema.ts";
export { describeWindow } from "../tasks/ledger/window-text.ts";
export { addedAndDeleted } from "../working-copy/summary.ts";
export { describeTimeLeft } from "../train/progress-text.ts";
export { HOST } from "../train/facts.ts";
export { isBlockedBy } from "../tasks/alternatives.ts";
export { wordForReason } from "../tasks/ledger/states.ts";
export { reusedPassIn, splitConflicts, splitReport } from "../chain/report-parser.ts";
export type { ConflictCause, ExplainedConflict } from "../result-schema.ts";
export { quoteTitle } from "../tasks/naming.ts";
export { taskOrTicketName } from "../chain/task-names.ts";
export { KINDS } from "../setup/kinds.ts";

/** Only a command whose output goes to a file needs these. */
export const loadOutputRecords = (): Promise<typeof import("../working-copy/output-records.ts")> =>
  import("../working-copy/output-records.ts");
