/** What the agents of bench/load.ts do, and the figures that come of it. Simulated and real fleets share this. */
import { generator } from "../../tests/landing/world.ts";

/** Where the checks run. One machine has one job slot, and its agents work in worktrees of one clone. */
export const LAYOUTS = ["own machines", "hosted CI", "one machine"] as const;
export type Layout = typeof LAYOUTS[number];

export interface Workload {
  readonly agents: number;
  /** Default: each agent has its own machine. */
  readonly layout?: Layout;
  /** V, the length of one check. */
  readonly checkMs: number;
  /** The mean time between an agent's result and its next submit. */
  readonly workMs: number;
  /** The share of tickets that fail the check, and the share of those that also fail alone. */
  readonly bad: number;
  readonly failAlone: number;
  /** The share of a check that a bad ticket's run takes. Default: all of it. */
  readonly failsAfter?: number;
  /** The share of runs that fail at random. */
  readonly flaky: number;
  /** How many tickets are measured. They follow a warm-up of as many tickets as there are agents. */
  readonly tickets: number;
  readonly seed: number;
}

/** A `hidden` ticket passes alone, and fails in the train. */
export type Kind = "good" | "bad" | "hidden";

export interface Counts {
  pushes: number;
  runs: number;
  /** Runs that began while the same one was in progress elsewhere, and that were not retries. */
  duplicates: number;
}

export interface Driver {
  now(): number;
  sleep(ms: number): Promise<void>;
  /** Submits a change and waits. Returns whether it landed. */
  submit(agent: number, index: number, kind: Kind): Promise<boolean>;
  counts(): Counts;
}

export const DELAYS = { readMs: 150, pushMs: 1000 } as const;

export const COLUMNS = {
  median: "Median wait (V)",
  p95: "p95 (V)",
  landings: "Landings an hour",
  pushes: "Pushes a minute",
  runs: "Runs a ticket",
  duplicates: "Duplicate runs (%)",
  refused: "Good tickets refused (%)",
} as const;

export type Figures = Record<keyof typeof COLUMNS | "mean", number>;

/** Draws without replacement, so that each 200 tickets have exactly the workload's shares. */
function* kindsOf({ bad, failAlone, seed }: Workload): Generator<Kind, never> {
  const random = generator(seed);
  for (;;) {
    const urn = Array<Kind>(200).fill("good").fill("hidden", 0, Math.round(200 * bad))
      .fill("bad", 0, Math.round(200 * bad * failAlone));
    while (urn.length > 0) yield urn.splice(Math.floor(random() * urn.length), 1)[0]!;
  }
}

/** Resolves at the last measured result. All agents keep working until then, so the load never falls. */
export function play(workload: Workload, driver: Driver): Promise<Figures> {
  const { agents, checkMs, workMs, tickets, seed } = workload;
  const { promise, resolve, reject } = Promise.withResolvers<Figures>();
  const [warmUp, measured] = [kindsOf({ ...workload, seed: -seed }), kindsOf(workload)];
  const results: { kind: Kind; hasLanded: boolean; wait: number; cycleMs: number }[] = [];
  let submitted = 0;
  let start = { at: 0, ...driver.counts() };

  function figures(): Figures {
    const { pushes, runs, duplicates } = driver.counts();
    const waits = results.map(({ wait }) => wait).sort((a, b) => a - b);
    const good = results.filter(({ kind }) => kind === "good");
    const landed = good.filter(({ hasLanded }) => hasLanded).length;
    // Landings come in bursts, so a count within a window would depend on where the window ends.
    const hours = results.reduce((sum, { cycleMs }) => sum + cycleMs, 0) / agents / 3600_000;
    return {
      mean: waits.reduce((sum, wait) => sum + wait, 0) / tickets,
      median: waits[tickets >> 1]!,
      p95: waits[Math.floor(tickets * 0.95)]!,
      landings: landed / hours,
      pushes: (pushes - start.pushes) / (driver.now() - start.at) * 60_000,
      runs: (runs - start.runs) / (submitted - agents),
      duplicates: 100 * (duplicates - start.duplicates) / (runs - start.runs),
      refused: 100 * (1 - landed / good.length),
    };
  }

  async function work(agent: number): Promise<void> {
    const random = generator(seed * 10_000 + agent);
    for (;;) {
      await driver.sleep(-Math.log(1 - random()) * workMs);
      if (results.length === tickets) return;
      const [index, began] = [submitted++, driver.now()];
      if (index === agents) start = { at: began, ...driver.counts() };
      const kind = (index < agents ? warmUp : measured).next().value;
      const hasLanded = await driver.submit(agent, index, kind);
      if (hasLanded && kind !== "good") throw new Error(`The bad change ${index} landed.`);
      if (index < agents || index >= agents + tickets) continue;
      const waitMs = driver.now() - began;
      results.push({ kind, hasLanded, wait: waitMs / checkMs, cycleMs: workMs + waitMs });
      if (results.length === tickets) resolve(figures());
    }
  }

  for (let agent = 0; agent < agents; agent++) work(agent).catch(reject);
  return promise;
}
