/** Projects that share one machine. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { initialSettings } from "../../../src/landing/setup/init/initial-settings.ts";
import { tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, start } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

/** Each check notes its project, and then waits for `finish`. */
function laptop() {
  const marks = tempDir();
  write(marks, "started", "");
  const env = { AGENTQ_STATE: tempDir(), AGENTQ_LEASE_TTL: "60" };
  const calls = [];
  const started = () => readFileSync(`${marks}/started`, "utf8").split("\n").slice(0, -1);
  return {
    started,
    project(name, more = {}) {
      const run =
        `cd ${marks}; echo ${name} >>started; while test -e started -a ! -e go; do sleep 0.1; done`;
      const settings = { ...initialSettings({ verify: [{ run }] }, null, false), ...more };
      return makeOrigin({ files: { "agentq.json": JSON.stringify(settings) } });
    },
    /** Starts a command in a new clone, and returns when its check runs or it waits for a slot. */
    async call(origin, ...args) {
      const agent = makeAgent(origin, { env });
      agentCommit(agent, { [agent.name]: "1\n" });
      const before = started().length;
      const call = start(agent, args);
      calls.push(call);
      await until(
        "a run or a wait",
        () =>
          started().length > before ||
          /this machine is checking|waits for (a job slot|another task)/.test(call.stderr()),
      );
      return { agent, ...call };
    },
    async finish() {
      write(marks, "go", "");
      for (const call of calls) assert.equal((await call.done).status, 0, call.stderr());
    },
  };
}

scenario("slots go first come, first served, and a waiter names the holder", async () => {
  const { project, call, finish, started } = laptop();
  const [busy, quiet] = [project("busy"), project("quiet")];
  try {
    const holder = await call(busy, "submit");
    assert.doesNotMatch((await run(holder.agent, ["status"])).stdout, /"jobs"/);
    const waiter = await call(quiet, "submit", "--poll", "1");
    await call(project("tried"), "try");
    await call(busy, "submit");
    const { stdout } = await run(waiter.agent, ["status"]);
    for (const text of [waiter.stderr(), stdout]) {
      assert.ok(text.includes(` task 0 of ${busy.url} main`), text);
    }
    assert.match(stdout, /raise "jobs" in agentq\.json/);
    assert.doesNotMatch(waiter.stderr(), /"jobs"/);
    assert.doesNotMatch(stdout, /no one is landing/);
  } finally {
    await finish();
  }
  assert.deepEqual(started(), ["busy", "quiet", "tried", "busy"]);
});

scenario("agentq.json says how many runs share a machine, and --jobs overrides it", async () => {
  const { project, call, finish, started } = laptop();
  const origin = project("app", { jobs: 3 });
  try {
    await call(origin, "submit");
    await call(origin, "submit");
    const { stderr } = await call(origin, "try", "--jobs", "2");
    assert.match(stderr(), /checking task 0 and tasks? (0 and )?1 first/);
    assert.equal(started().length, 2);
  } finally {
    await finish();
  }
});
