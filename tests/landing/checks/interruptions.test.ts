/** What a run that was killed, stopped or suspended leaves to the next one. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startAwakeTimer } from "../../../src/platform/process/awake-timer.ts";
import { MAKE_TARGET, project } from "./project.ts";
import { openRunner, until } from "./setting.ts";

const DAMAGE = `${MAKE_TARGET}; touch target/half`;

async function machine() {
  const made = project({});
  const { request, run, start, runner } = await openRunner(made.machine);
  const wanted = (command, change) => request(made.base, [made.candidate()], command, change);
  const check = async (command) => (await run(await wanted(command))).outcome;
  async function stop(command, change) {
    const started = join(made.marks, "started");
    const id = await start(await wanted(`${command}; touch ${started}; sleep 600 & wait`, change));
    await until(() => fs.existsSync(started));
    await runner.forget(id);
    await until(() => runner.hasFreeSlot());
  }
  return { ...made, check, stop };
}

test("a run that is killed loses its caches", async () => {
  const { check } = await machine();
  assert.equal((await check(`${DAMAGE}; exit 137`)).kind, "interrupted");
  assert.equal((await check("true")).usedCache, false);
});

test("the caches of a stopped run are kept, but cannot fail the next one", async () => {
  for (const [command, usedCache] of [["true", true], ["! test -e target/half", false]]) {
    const { check, stop } = await machine();
    await stop(DAMAGE, { stopTimeout: 600 });
    const outcome = await check(command);
    assert.deepEqual([outcome.failed, outcome.usedCache], [null, usedCache]);
  }
});

test("a check that outlasts stopTimeout is killed, and loses its caches", async () => {
  const { check, stop, marks } = await machine();
  await stop(`${DAMAGE}; trap 'sleep 4; touch ${marks}/cleaned' TERM`, { stopTimeout: 1 });
  assert.deepEqual([fs.existsSync(`${marks}/cleaned`), (await check("true")).usedCache], [
    false,
    false,
  ]);
});

test("a time limit does not count a suspension", async () => {
  const events = [];
  const now = performance.now;
  const stop = startAwakeTimer(600_000, () => events.push("end"), () => events.push("suspended"));
  performance.now = () => now.call(performance) + 3600_000;
  try {
    await until(() => events.length > 0);
  } finally {
    stop();
    performance.now = now;
  }
  assert.deepEqual(events, ["suspended"]);
});

test("a check that fails after a suspension runs again", async () => {
  const { check, marks } = await machine();
  const [started, woken] = [join(marks, "started"), join(marks, "woken")];
  const checking = check(
    `test -e ${started} && exit; touch ${started}; until test -e ${woken}; do sleep 0.02; done; false`,
  );
  await until(() => fs.existsSync(started));
  const now = Date.now;
  Date.now = () => now() + 60_000;
  try {
    fs.writeFileSync(woken, "");
    const { failed, flaky } = await checking;
    assert.deepEqual([failed, flaky], [null, []]);
  } finally {
    Date.now = now;
  }
});

test("a check that exits 0 without its checkout gives no verdict", async () => {
  for (const rest of ["", '; mkdir "$PWD"', '; mkdir -p "$PWD/out"']) {
    const { check } = await machine();
    assert.equal((await check(`rm -rf "$PWD"${rest}`)).kind, "interrupted", rest);
    assert.equal((await check("true")).failed, null);
  }
  const { check } = await machine();
  assert.equal((await check("find . -mindepth 1 -delete")).kind, "interrupted");
  assert.equal((await check("rm .git")).failed, null);
});
