/** Two nights with one program. night.test.ts starts this file in isolation. */
import assert from "node:assert/strict";
import fs from "node:fs";
import process from "node:process";
import { until } from "../../e2e/harness/scenario.ts";
import { git } from "../../helpers/git.ts";
import { FAILURES } from "./failures.ts";
import { blockWith, name, origin, runOf, setUp, shellStep, writeStep } from "./machine.ts";
import type { Plan } from "./model.ts";

const night = `${runOf("night")} --concurrency 4`;
const test = shellStep("make test");
/** The jobs that have written their header, and then met the limit. */
const limited = new Set<string>();
let isLifted = false;

/** A source file builds only beside the header that an earlier start of the agent has written. */
const finish = (job: string): Plan => ({
  steps: [writeStep(`${job}.c`, `#include "${job}.h"`), test],
});

function atLimit(job: string, request: string): Plan {
  if (request.includes(`${job}.h`)) limited.add(job);
  const steps = limited.has(job) ? [] : [writeStep(`${job}.h`, `int ${job}(void);`)];
  return { steps, failure: FAILURES[name]["usage limit"] };
}

function planFor(request: string): Plan {
  const [, job] = /Add (\w+)\\nAfter: server/.exec(request) ?? [];
  if (job) return isLifted ? finish(job) : atLimit(job, request);
  if (request.includes("Use port 8080")) return finish("server");
  if (request.includes("Add a server")) {
    const [file] = /\.agentq-blocked/.exec(request);
    return { steps: [writeStep("server.h", "int serve(void);"), writeStep(file, "Which port?")] };
  }
  return { steps: [writeStep("one.c", "int one(void) { return 1; }"), test] };
}

const { start, shell, results } = await setUp(planFor);
const base = git(origin, "rev-parse", "main");
const landed = () => git(origin, "diff", "--name-only", base, "main").split("\n");

await shell(`agentq queue create night; agentq queue enqueue night 'Add one'
  agentq queue enqueue night --id server 'Add a server'`);
assert.match((await shell(night, 1)).stdout, /Which port\?/);
assert.deepEqual(landed(), ["one.c"]);
assert.ok(results.some((result) => result.includes("Tested main.c one.c")));

const status = blockWith("--status");
assert.match((await shell(status)).stdout, /server[^]*Which port\?/);
const { jobs } = JSON.parse((await shell(`${status} --json`)).stdout);
assert.deepEqual(jobs.map(({ outcome }) => outcome).sort(), ["dead-letter", "landed"]);
for (const { log } of jobs) assert.match(fs.readFileSync(log, "utf8"), /Done\./);

await shell(`${blockWith("--note")}
  for job in two three; do
    printf 'Add %s\\nAfter: server\\n' $job | agentq queue enqueue night --id $job
  done`);
// A reported limit uses no attempt.
const second = start(`AGENTQ_BACKOFF=2 AGENTQ_MAX_ATTEMPTS=1 ${night}`);
// A paused worker tries one job, which may be the same each time.
const goesOn = () => limited.size === 2 && /paused[^]*working +Add t/.test(second.output);
await until("a job to go on", goesOn, 120);
assert.match(second.output, /paus/);
assert.deepEqual([...limited].sort(), ["three", "two"]);
assert.deepEqual(landed(), ["one.c", "server.c", "server.h"]);
isLifted = true;
assert.equal(await second.ended, 0);
assert.equal(landed().join(" "), "one.c server.c server.h three.c three.h two.c two.h");
process.exit(0);
