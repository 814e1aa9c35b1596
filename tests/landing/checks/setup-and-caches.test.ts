/** What `setup` and the caches mean for the times of a run, and for a probe. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { MAKE_TARGET, project } from "./project.ts";
import { openRunner, until } from "./setting.ts";

const asProbe = (wanted) => ({ ...wanted, subject: { ...wanted.subject, tests: ["t/a.test.js"] } });

async function machine(options) {
  const made = project({});
  const opened = await openRunner({ ...made.machine, ...options });
  async function wanted(command, setup) {
    const request = await opened.request(
      made.base,
      [made.candidate({ "t/a.test.js": command })],
      command,
    );
    if (setup) request.checks[0].setup = { command: setup, inputs: [], timeoutMs: 600_000 };
    return { ...request, stopTimeout: 600 };
  }
  return { ...opened, wanted, mark: (name) => join(made.marks, name) };
}

const holding = (mark) => `touch ${mark}; while test -e ${mark}; do sleep 0.05; done`;

for (const detach of [false, true]) {
  test(`a ${detach ? "detached" : "tied"} run has begun no check during its setup`, async () => {
    const { wanted, start, finish, runner, mark } = await machine({ detach });
    const request = await wanted(holding(mark("check")), holding(mark("setup")));
    const id = await start(request);
    await until(() => fs.existsSync(mark("setup")));
    assert.deepEqual(runner.list()[0].checkStarts, {});
    fs.rmSync(mark("setup"));
    await until(() => fs.existsSync(mark("check")));
    const [{ checkStarts }] = runner.list();
    assert.deepEqual(Object.keys(checkStarts), request.subject.checks);
    fs.rmSync(mark("check"));
    assert.deepEqual((await finish(id)).outcome.checkStarts, checkStarts);
  });
}

test("the setup of a probe gets no test files", async () => {
  const { wanted, run, mark } = await machine();
  const print = `echo "<$AGENTQ_FAILED>" >> ${mark("seen")}`;
  await run(asProbe(await wanted(print, print)));
  assert.equal(fs.readFileSync(mark("seen"), "utf8"), "<>\n<t/a.test.js>\n");
});

test("the caches of a stopped run stay doubtful after a probe has passed", async () => {
  const { wanted, start, run, runner, mark } = await machine();
  const damage = `${MAKE_TARGET}; touch target/half`;
  const id = await start(await wanted(`${damage}; ${holding(mark("check"))}`));
  await until(() => fs.existsSync(mark("check")));
  await runner.forget(id);
  const probe = await run(asProbe(await wanted("test -e target/half")));
  assert.equal(probe.outcome.failed, null);
  const { outcome } = await run(await wanted("! test -e target/half"));
  assert.deepEqual([outcome.failed, outcome.usedCache], [null, false]);
});
