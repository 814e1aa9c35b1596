/** Observes the runs in this state directory. */
import { hasResult } from "../chain/early.ts";
import type { Snapshot } from "../chain/snapshot.ts";
import type { LocalRun } from "../runs/types.ts";
import { openTools, type Session } from "./session.ts";

/** This machine's runs. It forgets those that have served their purpose. */
export async function pollRuns(
  session: Session,
  snapshot: Snapshot,
  signal: AbortSignal,
): Promise<LocalRun[]> {
  const { local } = await openTools(session);
  const { clock, ttl } = session.options;
  const runs = await local.poll(signal);
  const waits = ({ subject }: LocalRun) => !hasResult(snapshot, subject.last);
  const isUnexplained = runs.some((run) =>
    waits(run) && run.outcome?.kind === "verdict" && run.outcome.failed
  );
  const failedCheck = ({ outcome }: LocalRun) =>
    outcome?.kind === "verdict" && outcome.failed?.check;
  /** If a control fails too, the machine's earlier failures say nothing about the tickets behind. */
  const isDiscredited = (run: LocalRun) =>
    failedCheck(run) &&
    runs.some((control) =>
      control.subject.control && control.subject.last < run.subject.last &&
      control.machine === run.machine &&
      control.startedAt >= run.startedAt && failedCheck(control) === failedCheck(run)
    );
  const kept = runs.filter((run) => {
    const { outcome, startedAt } = run;
    // A pass shows that this machine was healthy, even once its tickets have landed.
    if (!waits(run)) return isUnexplained && outcome?.kind === "verdict" && !outcome.failed;
    if (isDiscredited(run)) return false;
    return outcome?.kind !== "left" || startedAt >= Math.max(session.createdAt, clock.wall() - ttl);
  });
  await Promise.all(
    runs.filter((run) => !kept.includes(run)).map((run) => local.cancel(run, signal)),
  );
  return kept;
}
