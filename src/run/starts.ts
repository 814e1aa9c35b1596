/**
 * Counts the agent's starts for `--max-runs`. A start may be given back, so the cap is reached only when no agent is at
 * work whose start could be.
 */
import { AgentqError } from "../errors.ts";
import { counted } from "../platform/format.ts";

export interface Starts {
  /**
   * Waits while it is open whether a start is left. `label` is from `labelOf`.
   * @throws `interrupted`, which gives the message back, if none is
   */
  grant(label: string): Promise<void>;
  /** These starts have cost nothing. After `patienceMs` without a success they count anyway, so that the run ends. */
  giveBack(count: number): void;
  /** The agent has succeeded. */
  succeeded(label: string): void;
  /** The job's start, if it has one, has been judged. */
  close(label: string): void;
  isSpent(): boolean;
}

export function createStarts(
  { maxRuns = Infinity, patienceMs }: { maxRuns?: number | undefined; patienceMs: number },
  drain: (why: string) => void,
  now: () => number = () => Date.now(),
): Starts {
  const why = `the agent may start only ${counted(maxRuns, "time")}`;
  const open = new Set<string>();
  const waiting: (() => void)[] = [];
  let used = 0;
  let freeSince: number | null = null;

  const isSpent = (): boolean => used >= maxRuns && open.size === 0;

  function close(label: string): void {
    open.delete(label);
    if (isSpent()) drain(why);
    for (const wake of waiting.splice(0)) wake();
  }

  return {
    ...{ close, isSpent },
    async grant(label) {
      close(label);
      while (used >= maxRuns) {
        if (isSpent()) throw new AgentqError("interrupted", why);
        await new Promise<void>((resolve) => waiting.push(resolve));
      }
      used++;
      open.add(label);
    },
    giveBack(count) {
      if (count === 0) return;
      freeSince ??= now();
      if (now() - freeSince < patienceMs) used -= count;
    },
    succeeded(label) {
      freeSince = null;
      close(label);
    },
  };
}
