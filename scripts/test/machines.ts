/** Divides the runs of a plan among machines. */
import { z } from "zod/mini";
import type { PlannedTest } from "./plan.ts";
import { secondsOf, type Times } from "./times.ts";

export interface Machine {
  /** From 1 to `count`. */
  readonly number: number;
  readonly count: number;
}

const POSITIVE = z.int().check(z.positive());
const FRACTION = z.tuple([POSITIVE, POSITIVE]).check(z.refine(([part, all]) => part <= all));

export function parseMachine(text: string): Machine {
  const { data } = FRACTION.safeParse(text.split("/").map(Number));
  if (!data) throw new Error(`--machine needs a value such as 2/4, not "${text}".`);
  return { number: data[0], count: data[1] };
}

/** Each run goes to the machine that has the least work so far. The costliest must come first, as in a plan. */
export function shareOf(
  { number, count }: Machine,
  runs: readonly PlannedTest[],
  times: Times,
): PlannedTest[] {
  const seconds = new Array<number>(count).fill(0);
  return runs.filter(({ file }) => {
    const least = seconds.indexOf(Math.min(...seconds));
    seconds[least]! += secondsOf(file, times);
    return least === number - 1;
  });
}
