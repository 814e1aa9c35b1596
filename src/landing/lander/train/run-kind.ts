/** Derives what a run is for from its subject. */
import type { RunSubject } from "../../checks/runs/types.ts";

export type RunKind =
  /** The first run of some cars in their place in the train. */
  | "ordinary"
  /** A repeat of a failed run, with or without the caches. */
  | "warm retry"
  | "fresh retry"
  /** One ticket on the tip, without those ahead of it. See screening.ts. */
  | "screening"
  /** Only some test files, such as those that have just failed. See probes.ts. */
  | "probe"
  /** A failed check on the base of a suspect. See blame.ts. */
  | "control"
  /** A failed check on the tip, before any ticket is suspected. See tip.ts. */
  | "tip control";

interface Run {
  readonly subject: RunSubject;
}

/** The check id of a probe begins with this. So its pass never counts for the whole check. */
export const PROBE = "probe:";

export function kindOf({ subject }: Run): RunKind {
  if (subject.control) return subject.ofTip ? "tip control" : "control";
  if (subject.alone) return subject.checks[0]?.startsWith(PROBE) ? "probe" : "screening";
  if (subject.retry) return "warm retry";
  return subject.fresh ? "fresh retry" : "ordinary";
}

export function isControl(run: Run): boolean {
  const kind = kindOf(run);
  return kind === "control" || kind === "tip control";
}

export const isScreening = (run: Run): boolean => kindOf(run) === "screening";
export const isWarmRetry = (run: Run): boolean => kindOf(run) === "warm retry";
export const isProbe = (run: Run): boolean => kindOf(run) === "probe";

/** Separates the probes and the flakes from the runs that are evidence. */
export function apart<T extends Run & { readonly verdict: { isFlake?: boolean } | null }>(
  runs: readonly T[],
): { facts: T[]; probes: T[]; flakes: T[] } {
  return {
    facts: runs.filter((run) => !isProbe(run) && !run.verdict?.isFlake),
    probes: runs.filter(isProbe),
    flakes: runs.filter(({ verdict }) => verdict?.isFlake),
  };
}
