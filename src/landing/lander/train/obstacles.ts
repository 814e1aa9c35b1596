/** An obstacle is a reason why checks could not be run here. It is never a verdict, and is never posted. */
import { AgentqError } from "../../../errors.ts";
import type { LocalRun, RunError, RunLeft, RunSubject } from "../../checks/runs/types.ts";
import { hostOfMachine } from "../../checks/runs/machine-name.ts";

/** After this many runs of the same commit were interrupted, its checks count as impossible to run. */
const MAX_INTERRUPTIONS = 3;

export interface Obstacle {
  readonly subject: RunSubject;
  readonly cause: RunError | RunLeft;
  /** The runs to forget before another attempt. */
  readonly runs: readonly LocalRun[];
}

/** Another clone's error says nothing about this one, but the interruptions of all clones add up. */
export function obstaclesIn(runs: readonly LocalRun[], machine: string): Obstacle[] {
  return runs.flatMap((run): Obstacle[] => {
    const { subject, outcome } = run;
    if (outcome === null || outcome.kind === "verdict") return [];
    if (outcome.kind !== "interrupted") {
      return run.machine === machine ? [{ subject, cause: outcome, runs: [run] }] : [];
    }
    const same = runs.filter((one) =>
      one.outcome?.kind === "interrupted" && one.subject.key === subject.key
    );
    if (same.length < MAX_INTERRUPTIONS || run !== same.at(-1)) return [];
    const message = `${same.length} runs in a row were interrupted on ${
      hostOfMachine(run.machine)
    }: ${outcome.why}`;
    return [{
      subject,
      cause: { kind: "error", error: new AgentqError("landers-lost", message) },
      runs: same,
    }];
  });
}
