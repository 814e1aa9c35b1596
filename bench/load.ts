/**
 * Large fleets with long checks and bad tickets. Each agent has a machine, and works for 20 minutes on average
 * between a result and its next submit. The queue has the settings of `init`. A read takes 0.15 s and a push 1 s,
 * and 2% of the runs fail at random. V is the length of one check, and a wait counts from the start of `submit`.
 *
 *   table    four fleets in virtual time, where 80% of the bad tickets also fail alone
 *   half     the same, where half of them do
 *   plot     landings an hour against agents; rewrites docs/fleet.svg
 *   fleet    one fleet in virtual time: --agents N --minutes V --bad PERCENT [--parallel N] [--batch N]
 *   real     a small fleet of real binaries over HTTP, beside its simulation. It needs an idle machine.
 *   mixed    the same with "requires": "0.4", where every third agent runs release 0.4
 *
 * Usage: bun bench/load.ts [PART…] [--seeds N] [--first-seed N] [--tickets N].
 * A simulated figure is the median of the seeds, but `real` and `mixed` play only the first seed.
 * They need ./dist/agentq and git, and take --agents, --minutes and --bad too.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { median } from "./lib/beside.ts";
import { plotLandings } from "./lib/plot.ts";
import { simulate } from "./lib/simulated-fleet.ts";
import { COLUMNS, type Figures, type Workload } from "./lib/workload.ts";

const FLAGS = [
  "seeds",
  "first-seed",
  "tickets",
  "agents",
  "minutes",
  "bad",
  "parallel",
  "batch",
] as const;
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: Object.fromEntries(FLAGS.map((flag) => [flag, { type: "string" }])),
});
const flags: Partial<Record<typeof FLAGS[number], number>> = {};
for (const flag of FLAGS.filter((flag) => flag in values)) {
  const value = flags[flag] = Number(values[flag]);
  if (flag === "bad") assert.ok(value >= 0 && value < 100, "--bad must be from 0 to 99.");
  else if (flag === "minutes") assert.ok(value > 0, "--minutes must be above 0.");
  else assert.ok(Number.isInteger(value) && value > 0, `--${flag} must be a whole number above 0.`);
}
const { seeds = 3, "first-seed": firstSeed = 1, parallel, batch } = flags;
const COLUMN_KEYS = Object.keys(COLUMNS) as (keyof Figures)[];

function workloadOf(minutes: number, agents: number, percent: number): Workload {
  return {
    agents,
    checkMs: minutes * 60_000,
    workMs: 20 * 60_000,
    bad: percent / 100,
    failAlone: 0.8,
    flaky: 0.02,
    tickets: flags.tickets ?? 200,
    seed: 1,
  };
}

const TABLE = [
  workloadOf(10, 30, 0),
  workloadOf(10, 30, 15),
  workloadOf(10, 100, 5),
  workloadOf(2, 100, 5),
];

const printRow = (cells: readonly string[]): void => console.log(`| ${cells.join(" | ")} |`);

function print({ checkMs, agents, bad }: Workload, figures: Figures, note: string): void {
  printRow([
    `${checkMs / 60_000} min, ${agents}, ${Math.round(bad * 100)}%${note}`,
    ...COLUMN_KEYS.map((key) =>
      Number.isNaN(figures[key]) ? "–" : figures[key].toFixed(key === "landings" ? 0 : 1)
    ),
  ]);
}

async function measure(workload: Workload, note = "", settings: object = {}): Promise<Figures> {
  const samples: Figures[] = [];
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    samples.push(await simulate({ ...workload, seed }, settings));
  }
  const medians = COLUMN_KEYS.map((key) => [key, median(samples.map((one) => one[key]))]);
  const figures = Object.fromEntries(medians) as Figures;
  print(workload, figures, note);
  return figures;
}

/**
 * Both fleets play the same seed, because the places of a few bad tickets decide much of a short run.
 * A real check cannot tell whether it runs alone, so every bad ticket fails alone here.
 */
async function compare(withOldClients: boolean): Promise<void> {
  const { runBinaries } = await import("./lib/real-fleet.ts");
  const small = workloadOf(flags.minutes ?? 0.5, flags.agents ?? 20, flags.bad ?? 10);
  const workload = {
    ...small,
    workMs: 2 * small.checkMs,
    failAlone: 1,
    flaky: 0,
    tickets: flags.tickets ?? 60,
    seed: firstSeed,
  };
  print(
    workload,
    await simulate(workload, withOldClients ? { requires: "0.4" } : {}),
    ", simulated",
  );
  print(
    workload,
    await runBinaries(workload, withOldClients),
    withOldClients ? ", with 0.4" : ", real",
  );
}

const PARTS: Readonly<Record<string, () => Promise<unknown>>> = {
  async table() {
    for (const workload of TABLE) await measure(workload);
  },
  async half() {
    for (const workload of TABLE.filter(({ bad }) => bad > 0)) {
      await measure({ ...workload, failAlone: 0.5 }, ", half fail alone");
    }
  },
  async plot() {
    const points: [number, number][] = [];
    for (const agents of [10, 30, 60, 100]) {
      points.push([agents, (await measure(workloadOf(10, agents, 5))).landings]);
    }
    writeFileSync(new URL("../docs/fleet.svg", import.meta.url), plotLandings(points));
  },
  fleet: () =>
    measure(workloadOf(flags.minutes ?? 10, flags.agents ?? 30, flags.bad ?? 5), "", {
      ...parallel && { parallel },
      ...batch && { batch },
    }),
  real: () => compare(false),
  mixed: () => compare(true),
};

const parts = positionals.length > 0 ? positionals : ["table"];
for (const part of parts) assert.ok(Object.hasOwn(PARTS, part), `There is no part ${part}.`);
printRow(["V, agents, bad tickets", ...Object.values(COLUMNS)]);
console.log(`|${"---|".repeat(COLUMN_KEYS.length + 1)}`);
for (const part of parts) await PARTS[part]!();
