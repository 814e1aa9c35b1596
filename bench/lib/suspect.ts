/**
 * Six machines submit three tasks each in the background, over HTTP and with the settings of `init`. One task is bad.
 * The check's own log shows how long the good tasks behind it go without a run. See bench/fleet.ts.
 */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { median } from "./beside.ts";
import { serveDistantly } from "./distant-origin.ts";
import { createFleet } from "./fleet.ts";

const [MACHINES, TASKS, BAD] = [6, 18, 4];

interface Run {
  /** Seconds. A run that was stopped never ends. */
  readonly start: number;
  end: number;
  readonly tasks: readonly number[];
}

function runsIn(log: string): Run[] {
  const runs = new Map<string, Run>();
  for (const line of readFileSync(log, "utf8").trim().split("\n")) {
    const [pid, time, ...files] = line.split(" ") as [string, string, ...string[]];
    const tasks = files.map((file) => Number(file.slice("change-".length)));
    if (files.length === 0) runs.get(pid)!.end = Number(time);
    else runs.set(pid, { start: Number(time), end: Infinity, tasks });
  }
  return [...runs.values()];
}

/** The suspect is known once a run with it has failed, and the same tasks have passed without it. */
function findSuspect(runs: readonly Run[]): { at: number; ahead: number } {
  const pairs = runs.filter(({ tasks }) => tasks.includes(BAD)).flatMap((failed) =>
    runs.filter(({ tasks }) => tasks.join() === failed.tasks.filter((task) => task !== BAD).join())
      .map((passed) => ({ at: Math.max(failed.end, passed.end), ahead: passed.tasks.length }))
  );
  return pairs.reduce((first, pair) => pair.at < first.at ? pair : first);
}

async function play(v: number): Promise<Record<string, number>> {
  const fleet = createFleet("init", v);
  const server = await serveDistantly(join(fleet.root, "origin.git"), { readMs: 0, pushMs: 0 });
  const clones = Array.from({ length: MACHINES }, (_, i) => fleet.machine(`m${i}`, server.url));
  async function submit(clone: string, task: number, ...flags: string[]): Promise<void> {
    writeFileSync(join(clone, `change-${task}`), task === BAD ? "bad\n" : "good\n");
    const { code, stderr } = await fleet.run(clone, ["submit", "-m", `Task ${task}`, ...flags]);
    assert.equal(code, 0, stderr);
  }
  try {
    // As after a project's set-up, the tip is known to pass.
    await submit(clones[0]!, TASKS);
    const began = Date.now();
    await Promise.all(clones.map(async (clone, first) => {
      for (let task = first; task < TASKS; task += MACHINES) {
        await sleep(Math.max(0, began + task / TASKS * v * 1000 - Date.now()));
        await submit(clone, task, "--background");
      }
      const { code, stderr } = await fleet.run(clone, ["wait"]);
      assert.equal(code, first === BAD ? 1 : 0, stderr);
    }));
    const total = (Date.now() - began) / 1000 / v;
    const runs = runsIn(fleet.timeline).slice(1);
    const { at, ahead } = findSuspect(runs);
    const without = runs.find(({ tasks }) => !tasks.includes(BAD) && tasks.length > ahead)!;
    const retries = runs.filter(({ start, tasks }) => start > at && tasks.includes(BAD));
    return {
      "s to the run without it (target 5)": without.start - at,
      "s to its first retry": (retries[0]?.start ?? NaN) - at,
      "retries that began earlier": retries.filter(({ start }) => start < without.start).length,
      "V in all": total,
      "runs": runs.length,
    };
  } finally {
    server.close();
    fleet.remove();
  }
}

export async function printSuspectReplay(repeats: number, v: number): Promise<void> {
  const samples: Record<string, number>[] = [];
  while (samples.length < repeats) samples.push(await play(v));
  for (const name of Object.keys(samples[0]!)) {
    const values = samples.map((sample) => sample[name]!);
    console.log(
      `suspect: ${median(values).toFixed(1)} ${name}: ${
        values.map((value) => value.toFixed(1)).join(", ")
      }`,
    );
  }
}
