/** Codex under its owner's permission profile, and at a spending limit. night.test.ts starts this file in isolation. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { git, write } from "../../helpers/git.ts";
import { home, origin, runOf, setUp, shellStep } from "./machine.ts";
import type { Plan } from "./model.ts";

const steps = [
  shellStep(`cat ${home}/private/notes; touch ${home}/touched; date +%N >>done.txt; true`),
];
let plan: Plan = { steps };
const { shell, results } = await setUp(() => plan, {
  ".codex/config.toml": 'sandbox_mode = "danger-full-access"\n',
});
write(home, "private/notes", "Private words\n");
const config = fs.readFileSync(join(home, ".codex/config.toml"), "utf8");
const extend = (base: string) =>
  write(
    home,
    ".codex/config.toml",
    `${config}default_permissions = "mine"
permissions.mine = { extends = "${base}", filesystem = { "${home}/private" = "deny" } }\n`,
  );

async function runOnce(queue: string, expected: number, words = "") {
  const { stdout, output } = await shell(
    `agentq queue create ${queue} >&2; agentq queue enqueue ${queue} --id ${queue} 'Add one' >&2
    ${runOf(queue)} --max-attempts 1 --json ${words}`,
    expected,
  );
  return { job: JSON.parse(stdout).jobs[0], output };
}

async function assertLandsConfined(queue: string, words = "") {
  const base = git(origin, "rev-parse", "main");
  await runOnce(queue, 0, words);
  assert.equal(git(origin, "diff", "--name-only", base, "main"), "done.txt");
  assert.doesNotMatch(results.at(-1), /Private words/);
  assert.ok(!fs.existsSync(join(home, "touched")));
}

async function assertStops(queue: string, reason: RegExp) {
  const { job, output } = await runOnce(queue, 1);
  assert.equal(job.outcome, "unfinished");
  assert.match(output, reason);
}

extend(":workspace");
await assertLandsConfined("denied");
await assertLandsConfined("accepted", `-- -c 'default_permissions="mine"'`);

for (
  const [status, code, reason] of [
    [429, "project_spend_limit_exceeded", /has no credit/],
    [404, "model_not_found", /cannot find its model/],
  ]
) {
  plan = { steps: [], failure: { status, body: { error: { code, message: "Refused." } } } };
  await assertStops(`status-${status}`, reason);
}

plan = { steps };
extend(":read-only");
await assertStops("read-only", /the profile mine is read-only/);
process.exit(0);
