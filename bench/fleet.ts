/**
 * A fleet on one queue. The check sleeps for V = 3 s, so that two cores can stand in for many machines.
 *
 *   trains    16 tickets under each setting, in units of V
 *   serial    the same tickets with the default settings
 *   long      160 tickets on 8 landers, with 0, 5 and 20% bad ones
 *   traffic   requests to an HTTP origin
 *   retries   what a retry costs: each row that has one bad ticket, with `retries` at 0 and then at 1
 *   suspect   six machines, 18 tasks, one bad, V = 30 s: from knowing the suspect to the run without it
 *   hosted    the settings of `init` over HTTP. Each of its rows is also a part:
 *
 *     V = 20 s, a machine for each agent, 0.15 s before each read and 1 s before each push
 *       one         one agent
 *       burst       16 agents at once
 *       burst-64    64 agents at once
 *       steady      12 agents, 6 s apart
 *       steady-bad  the same, the fourth one bad
 *     V = 1 s, one machine, the same delays
 *       shared      16 agents queue their tickets at once, and do not wait
 *     V = 8 s, one machine, no delays
 *       laptop      6 agents, 1 s apart, the third one bad
 *       urgent      an urgent ticket behind 16 others
 *
 * Usage: bun bench/fleet.ts [PART…] [--repeats N] [--seconds V]. Needs ./dist/agentq and git. The flags apply to
 * `suspect` and the hosted rows, which print medians of three runs by default. The time of waiters includes their submits.
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { serveGit } from "../tests/git/transport-http/server.ts";
import { createFleet, type Finished } from "./lib/fleet.ts";
import { HOSTED_ROWS, printHostedRow } from "./lib/hosted-fleet.ts";
import { printSuspectReplay } from "./lib/suspect.ts";

const V = 3;
/** As `init` sets it. It costs runs only in the rows that have a bad ticket. */
const RETRIES = 1;
const PARTS = ["trains", "serial", "long", "traffic", "hosted", "retries", "suspect"];
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { repeats: { type: "string", default: "3" }, seconds: { type: "string" } },
});
const parts = (positionals.length > 0 ? positionals : PARTS)
  .flatMap((part) => part === "hosted" ? Object.keys(HOSTED_ROWS) : part);
for (const part of parts) {
  assert.ok(PARTS.includes(part) || part in HOSTED_ROWS, `There is no part ${part}.`);
}
for (const [flag, value] of Object.entries(values)) {
  assert.ok(Number(value) > 0, `--${flag} must be above 0.`);
}
const range = (count: number): number[] => [...Array(count).keys()];

interface Scenario {
  readonly name: string;
  readonly settings: object;
  readonly tickets?: number;
  readonly bad: readonly number[];
  /** Without landers, every submitter waits. */
  readonly landers?: number;
  /** The limits on time in V and on runs. */
  readonly limits?: readonly [number, number];
}

async function measure(
  { name, settings, tickets = 16, bad, landers, limits }: Scenario,
  retries: number = RETRIES,
): Promise<void> {
  const fleet = createFleet({ ...settings, retries }, V);
  const machines = range(landers ?? tickets).map((i) => fleet.machine(`m${i}`));
  for (const i of range(tickets)) {
    const clone = machines[landers ? 0 : i]!;
    fleet.commit(clone, i, bad.includes(i));
    if (landers) assertRan(await fleet.run(clone, ["submit", "--no-wait"]));
  }
  const began = performance.now();
  const done = await Promise.all(
    machines.map((clone) => fleet.run(clone, [landers ? "land" : "submit"])),
  );
  const time = (performance.now() - began) / 1000 / V;
  done.forEach(assertRan);
  assert.deepEqual(fleet.landed(), range(tickets).filter((i) => !bad.includes(i)));
  const runs = fleet.runs();
  const verdict = limits
    ? `limits ${limits[0]} V, ${limits[1]} runs: ${
      time <= limits[0] && runs <= limits[1] ? "met" : "MISSED"
    }`
    : `${(runs / tickets).toFixed(2)} runs a ticket, peak ${
      Math.max(...done.map(({ memory }) => memory)).toFixed(0)
    } MB`;
  console.log(
    `${name.padEnd(26)}${JSON.stringify(settings).padEnd(27)}${time.toFixed(1).padStart(5)} V ${
      String(runs).padStart(4)
    } runs   ${verdict}`,
  );
  fleet.remove();
}

function assertRan({ code, stderr }: Finished): void {
  assert.ok(code === 0 || code === 1, stderr);
}

async function traffic(): Promise<void> {
  const fleet = createFleet({}, 0);
  const server = await serveGit(fleet.root);
  const clones = range(32).map((i) => {
    const clone = fleet.machine(`m${i}`, `${server.url}/origin.git`);
    fleet.commit(clone, i, false);
    return clone;
  });
  async function count(work: () => Promise<unknown>): Promise<{ pushes: number; others: number }> {
    server.log.length = 0;
    await work();
    const pushes =
      server.log.filter(({ method, url }) => method === "POST" && url.endsWith("git-receive-pack"))
        .length;
    return { pushes, others: server.log.length - pushes };
  }
  const submit = async (clone: string): Promise<void> =>
    assertRan(await fleet.run(clone, ["submit"]));

  const lone = await count(() => submit(clones[30]!));
  console.log(`a lone submit: ${lone.pushes} pushes (limit 3), ${lone.others} other requests`);
  const began = performance.now();
  const { pushes, others } = await count(() => Promise.all(clones.slice(0, 30).map(submit)));
  assert.equal(fleet.landed().length, 31);
  console.log(
    `30 simultaneous submits: ${(pushes / 30).toFixed(1)} pushes (limit 5) and ${
      (others / 30).toFixed(1)
    } ` +
      `other requests (limit 30) a ticket, in ${((performance.now() - began) / 1000).toFixed(1)} s`,
  );
  await fleet.run(clones[31]!, ["pause"]);
  const waiter = fleet.run(clones[31]!, ["submit"], 91_000);
  await sleep(30_000);
  const idle = await count(() => sleep(60_000));
  console.log(`an idle waiter after 30 s: ${idle.others} requests a minute (limit 10)`);
  await waiter;
  await server.close();
  fleet.remove();
}

const SCENARIOS: Readonly<Record<string, readonly Scenario[]>> = {
  trains: [
    { name: "16 waiters, all good", settings: { parallel: 16 }, bad: [], limits: [2.5, 24] },
    { name: "16 waiters, one bad", settings: { parallel: 16 }, bad: [5], limits: [4, 40] },
    {
      name: "one lander, all good",
      settings: { batch: 16 },
      bad: [],
      landers: 1,
      limits: [2.5, 2],
    },
    {
      name: "one lander, one bad",
      settings: { batch: 16 },
      bad: [5],
      landers: 1,
      limits: [9.5, 8],
    },
    {
      name: "four landers, two bad",
      settings: { parallel: 4, batch: 8 },
      bad: [3, 10],
      landers: 4,
      limits: [8, 24],
    },
  ],
  serial: [{ name: "16 waiters, all good", settings: {}, bad: [] }],
  long: [0, 5, 20].map((percent) => ({
    name: `8 landers, 160, ${percent}% bad`,
    settings: { parallel: 8, batch: 8 },
    tickets: 160,
    // A fixed scatter: 37 and 160 have no common factor.
    bad: range(160).filter((i) => (i * 37 + 11) % 160 < percent * 1.6),
    landers: 8,
  })),
};

const hostedOptions = { repeats: Number(values.repeats), v: Number(values.seconds) };

async function costOfRetries(): Promise<void> {
  for (const scenario of SCENARIOS.trains!.filter(({ bad }) => bad.length === 1)) {
    for (const retries of [0, RETRIES]) {
      await measure({ ...scenario, name: `retries ${retries}: ${scenario.name} ` }, retries);
    }
  }
  for (const [name, { bad }] of Object.entries(HOSTED_ROWS)) {
    if (bad === undefined) continue;
    for (const retries of [0, RETRIES]) await printHostedRow(name, { ...hostedOptions, retries });
  }
}

for (const part of parts) {
  if (part === "traffic") await traffic();
  if (part === "suspect") await printSuspectReplay(hostedOptions.repeats, hostedOptions.v || 30);
  if (part === "retries") await costOfRetries();
  if (part in HOSTED_ROWS) await printHostedRow(part, hostedOptions);
  for (const scenario of SCENARIOS[part] ?? []) await measure(scenario);
}
