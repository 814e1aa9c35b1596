/** Says which runs in this state directory have served their purpose. */
import { hasResult } from "../../queue/chain/early.ts";
import type { Snapshot } from "../../queue/chain/snapshot.ts";
import type { LocalRun } from "../../checks/runs/types.ts";
import { isControl, isProbe, kindOf } from "./run-kind.ts";

export interface SortedRuns {
  readonly kept: readonly LocalRun[];
  readonly spent: readonly LocalRun[];
}

export interface RunAges {
  /** A run that was left to other machines before this wall time may be tried again. */
  readonly leftBefore: number;
  /** The queue has moved on, so the runs that could not be started may be tried again. */
  readonly hasMovedOn: boolean;
}

const failedCheck = ({ outcome }: LocalRun): string | undefined =>
  outcome?.kind === "verdict" ? outcome.failed?.check : undefined;

const isPass = ({ outcome }: LocalRun): boolean => outcome?.kind === "verdict" && !outcome.failed;

export function sortRuns(
  runs: readonly LocalRun[],
  snapshot: Snapshot,
  { leftBefore, hasMovedOn }: RunAges,
): SortedRuns {
  const waits = ({ subject }: LocalRun) => !hasResult(snapshot, subject.last);
  const hasOpenFailure = runs.some((run) => waits(run) && failedCheck(run) !== undefined);

  /**
   * If a control fails too, or drops the caches, the machine's earlier failures say nothing about the tickets
   * behind. They are still needed while the tip is in doubt, to refuse those tickets together.
   */
  function isDiscredited(run: LocalRun): boolean {
    const { outcome } = run;
    if (outcome?.kind !== "verdict" || outcome.failed === null) return false;
    const later = runs.filter(({ machine, startedAt }) =>
      machine === run.machine && startedAt >= run.startedAt
    );
    return later.some((control) => {
      if (!isControl(control) || control.subject.last >= run.subject.last) return false;
      const failsToo = failedCheck(control) === failedCheck(run);
      if (kindOf(control) === "control") return failsToo;
      const isOver = !waits(control) || later.some((one) => isPass(one) && !isProbe(one));
      return isOver && (failsToo || control.subject.fresh && outcome.usedCache);
    });
  }

  function isKept(run: LocalRun): boolean {
    const { id, outcome, startedAt } = run;
    // A pass shows that this machine was healthy, even once its tickets have landed.
    if (!waits(run)) return hasOpenFailure && isPass(run);
    if (id === "") return !hasMovedOn;
    if (outcome?.kind === "left") return startedAt >= leftBefore;
    return !isDiscredited(run);
  }

  return { kept: runs.filter(isKept), spent: runs.filter((run) => !isKept(run)) };
}
