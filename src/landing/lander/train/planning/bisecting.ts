/**
 * Narrows a failure down, until all cars of the failed run but the last have passed. A range is split once at a
 * time, so that only a machine that is still idle after the others have started splits it further.
 */
import { isCovered, type Layout, type Range } from "./ranges.ts";

export interface Bisection {
  /** The ranges that have a run. */
  readonly taken: readonly Range[];
  /** Those of them that are not worth splitting. */
  readonly cleared: readonly Range[];
  /** The end of the failed range. */
  readonly end: number;
  readonly batch: number;
  /** What a failing run costs, as a share of a passing one. The cheaper it is, the more cars the next run keeps. */
  readonly cost?: number;
  /** False for cars without checks. */
  needsRun(range: Range): boolean;
}

/** The next half to run, or null if nothing is left to split. */
export function bisect(layout: Layout, bisection: Bisection): Range | null {
  const { taken, batch, needsRun, cost = 1 } = bisection;
  const part = nextToSplit(bisection);
  if (part === undefined) return null;
  const [start, end] = part;
  const size = Math.floor((end - start) * (1 - Math.sqrt(cost) / 2));
  const half = layout.fit([start, start + Math.min(batch, Math.max(1, size))]);
  return needsRun(half) ? half : bisect(layout, { ...bisection, taken: [...taken, half] });
}

/** Cuts the cars wherever a range starts or ends, and picks the part to run half of. */
function nextToSplit({ taken, cleared, end: limit }: Bisection): Range | undefined {
  const cuts = [...new Set([0, ...taken.flat(), limit])].sort((a, b) => a - b);
  const open = cuts.slice(1).map((end, i): Range => [cuts[i]!, end]).filter(([start, end]) =>
    end - start > 1 ? !isCovered(cleared, start) : !isCovered(taken, start) && end < limit
  );
  if (open[0]?.[0] === 0 && !isCovered(taken, 0)) return open[0];
  return open.sort((a, b) => b[1] - b[0] - (a[1] - a[0]))[0];
}
