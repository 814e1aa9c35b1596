/** Names the state of a ticket and what it waits for. `status` and progress lines share these words. */
import { type Control, isAnnounced } from "../lease/control.ts";

export const STAGES = [
  "waiting",
  "running",
  "suspect",
  "passed",
  "announced",
  "blocked",
  "cancelled",
  "landed",
  "refused",
] as const;
export type Stage = typeof STAGES[number];

/** A run, as far as it can be understood without merging the tickets. */
export interface RunSummary {
  readonly first: number;
  readonly last: number;
  readonly control: boolean;
  readonly machine: string;
  readonly startedAt: number;
  /** Absent while it is in progress. */
  readonly passed?: boolean;
}

export interface Situation {
  readonly next: number;
  readonly control: Control;
  readonly runs: readonly RunSummary[];
  readonly parallel: number | null;
  /** The `--jobs` limit, if this machine has reached it. */
  readonly jobLimit: number | null;
}

export function stageOf(
  ticket: number,
  isUrgent: boolean,
  { next, control, runs, parallel, jobLimit }: Situation,
): { stage: Stage; waitsFor: string } {
  const turn = ticket > next && !isUrgent ? "the tickets ahead" : "a lander";
  const is = (stage: Stage, waitsFor: string) => ({ stage, waitsFor });
  if (control.refusals?.ticket === ticket && !control.cancelled.includes(ticket)) {
    return is("blocked", "the origin to accept it");
  }
  if (isAnnounced(control, ticket)) return is("announced", "the host to move the branch");
  if (control.cancelled.includes(ticket)) return is("cancelled", turn);
  if (control.paused && !(isUrgent && control.paused.allowUrgent)) {
    return is("blocked", isUrgent ? "agentq pause --allow-urgent, or resume" : "agentq resume");
  }
  const own = runs.filter(({ first, last }) => first <= ticket && ticket <= last)
    .sort((a, b) => b.startedAt - a.startedAt);
  const run = own.find(({ passed }) => passed === undefined) ?? own.find((one) => !one.control);
  if (run?.control) return is("suspect", `a run without it on ${run.machine}`);
  if (run?.passed) return is("passed", turn);
  if (run && run.passed === undefined) return is("running", `its checks on ${run.machine}`);
  if (run) return is("suspect", "a run that explains the failure");
  const busy = runs.filter(({ passed }) => passed === undefined).length;
  if (parallel !== null && busy >= parallel) {
    return is("waiting", `a run to end (parallel is ${parallel})`);
  }
  return is("waiting", jobLimit === null ? turn : `a job slot (--jobs ${jobLimit})`);
}
