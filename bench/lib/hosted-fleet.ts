/** Agents with the settings that `init` writes, on an HTTP origin. See bench/fleet.ts. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { median } from "./beside.ts";
import { serveDistantly } from "./distant-origin.ts";
import { createFleet } from "./fleet.ts";

/** Time is in units of V. Pushes and reads are for each agent. */
type Figures = Record<"V" | "pushes" | "reads" | "runs", number>;

interface Row {
  readonly agents: number;
  /** The length of the check in seconds. */
  readonly v: number;
  /** The time between two submits, in units of V. */
  readonly gap?: number;
  readonly bad?: number;
  /** The agents share a state directory. */
  readonly oneMachine?: boolean;
  /** The origin has no delays. */
  readonly isNear?: boolean;
  /** The agents only queue their tickets, which land after the measurement. */
  readonly noWait?: boolean;
  /** `urgent` is the wait of the last agent, who submits with `--urgent` behind all others. */
  readonly time: "total" | "median wait" | "urgent";
  readonly targets: Partial<Figures>;
}

export const HOSTED_ROWS: Readonly<Record<string, Row>> = {
  "one": { agents: 1, v: 20, time: "total", targets: { V: 1.3, pushes: 3 } },
  "burst": { agents: 16, v: 20, time: "total", targets: {} },
  "burst-64": { agents: 64, v: 20, time: "total", targets: {} },
  "shared": {
    agents: 16,
    v: 1,
    oneMachine: true,
    noWait: true,
    time: "total",
    targets: { pushes: 4 / 16 },
  },
  "steady": { agents: 12, v: 20, gap: 0.3, time: "median wait", targets: { V: 1.35, pushes: 4.5 } },
  "steady-bad": { agents: 12, v: 20, gap: 0.3, bad: 3, time: "median wait", targets: { V: 1.8 } },
  "laptop": {
    agents: 6,
    v: 8,
    gap: 1 / 8,
    bad: 2,
    oneMachine: true,
    isNear: true,
    time: "total",
    targets: { V: 6.6, runs: 6 },
  },
  "urgent": {
    agents: 17,
    v: 8,
    oneMachine: true,
    isNear: true,
    time: "urgent",
    targets: { V: 1.5 },
  },
};

async function measure(
  { agents, v, gap = 0, bad, oneMachine, isNear, noWait, time }: Row,
  retries?: number,
): Promise<Figures> {
  const fleet = createFleet("init", v, { oneMachine, retries });
  const delays = isNear ? { readMs: 0, pushMs: 0 } : { readMs: 150, pushMs: 1000 };
  const server = await serveDistantly(join(fleet.root, "origin.git"), delays);
  const indexes = [...Array(agents).keys()];
  const clones = indexes.map((i) => fleet.machine(`m${i}`, server.url));
  clones.forEach((clone, i) => fleet.commit(clone, i, i === bad));
  const since = (start: number): number => (performance.now() - start) / 1000 / v;

  async function submit(i: number): Promise<number> {
    const isUrgent = time === "urgent" && i === agents - 1;
    await sleep(i * gap * v * 1000);
    while (isUrgent && fleet.runs() === 0) await sleep(50);
    const start = performance.now();
    const { code, stderr } = await fleet.run(clones[i]!, [
      "submit",
      ...isUrgent ? ["--urgent"] : [],
      ...noWait ? ["--no-wait"] : [],
    ]);
    assert.equal(code, i === bad ? 1 : 0, stderr);
    return since(start);
  }

  try {
    if (time === "urgent") {
      for (const clone of clones.slice(0, -1)) await fleet.run(clone, ["submit", "--no-wait"]);
    }
    const start = performance.now();
    const waits = await Promise.all(indexes.map(submit));
    const V =
      { "total": since(start), "median wait": median(waits), "urgent": waits.at(-1)! }[time];
    const { pushes, reads } = server.counts;
    if (noWait) await fleet.run(clones[0]!, ["land"]);
    assert.deepEqual(fleet.landed(), indexes.filter((i) => i !== bad));
    return { V, pushes: pushes / agents, reads: reads / agents, runs: fleet.runs() };
  } finally {
    server.close();
    fleet.remove();
  }
}

interface RowOptions {
  readonly repeats: number;
  /** Replaces the row's length of the check. */
  readonly v?: number;
  /** Replaces the setting that `init` writes. */
  readonly retries?: number;
}

/** Prints the medians of a row beside its targets. */
export async function printHostedRow(
  name: string,
  { repeats, v, retries }: RowOptions,
): Promise<void> {
  const row = { ...HOSTED_ROWS[name]!, ...v && { v } };
  const samples: Figures[] = [];
  while (samples.length < repeats) samples.push(await measure(row, retries));
  const cells = (["V", "pushes", "reads", "runs"] as const).map((unit) => {
    const [value, target] = [median(samples.map((one) => one[unit])), row.targets[unit]];
    const verdict = target ? ` (target ${target}: ${value <= target ? "met" : "MISSED"})` : "";
    return `${Number(value.toFixed(2))} ${unit}${verdict}`;
  });
  const times = samples.map(({ V }) => V.toFixed(2)).join(", ");
  const label = retries === undefined ? name : `retries ${retries}: ${name} `;
  console.log(`${label.padEnd(12)}${cells.join(", ")}; V = ${row.v} s; ${row.time}: ${times}`);
}
