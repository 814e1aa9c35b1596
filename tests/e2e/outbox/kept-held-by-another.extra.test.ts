/** Another process's delivery is awaited up to --wait-timeout, and taken over if it dies. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { contained } from "../../helpers/containers.ts";
import { run, runJson, start } from "../harness/agent.ts";
import { makeGate } from "../harness/faults.ts";
import { keeping, submitAway } from "../harness/keeping.ts";
import { setHook } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario(
  "a delivery in another container is taken over when it is killed, not before",
  async () => {
    const [unshare, ...flags] = contained();
    const wrapper = [`/usr/bin/${unshare}`, ...flags];
    const { agent, origin } = await keeping();
    const gate = makeGate();
    setHook(origin, "pre-receive", gate.shell);
    const first = start(agent, ["flush"], { wrapper });
    await gate.reached();
    const { error } = await runJson(agent, ["submit", "--wait-timeout", "0"], 2).finally(() =>
      first.kill("SIGKILL")
    );
    assert.equal(error.code, "submission-busy");
    await first.done;
    assert.equal((await runJson(agent, ["flush"])).delivered[0].ticket, 0);
    // The next delivery removes the dead process's liveness file.
    await submitAway(agent, origin, ["--again"]);
    await runJson(agent, ["flush"]);
    assert.deepEqual(readdirSync(join(agent.state, "deliveries")), []);
  },
);

scenario("a lease that outlasts --wait-timeout isn't waited for", async () => {
  const { agent } = await keeping();
  const backend = `store:${join(agent.state, "submissions")}`;
  await runJson(agent, ["queue", "dequeue", "submissions", "--backend", backend, "--lease", "29"]);
  const { status, stderr } = await run(agent, ["submit", "--wait-timeout", "1"]);
  assert.equal(status, 2, stderr);
  assert.doesNotMatch(stderr, /waiting until/);
});
