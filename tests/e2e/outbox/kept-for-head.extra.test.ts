/** An offline submission without --branch goes to the origin's HEAD at the time of delivery. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { run, runJson, start } from "../harness/agent.ts";
import { makeGate } from "../harness/faults.ts";
import { keeping, submitAway } from "../harness/keeping.ts";
import { setHook } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

function moveHead({ dir }: { dir: string }): void {
  git(dir, "branch", "dev", "main");
  git(dir, "symbolic-ref", "HEAD", "refs/heads/dev");
}

scenario("the clone's stale origin/HEAD doesn't choose the branch", async () => {
  const { agent, origin } = await keeping();
  moveHead(origin);
  assert.equal((await runJson(agent, ["status"])).submissions.length, 1);
  assert.match((await run(agent, ["flush"])).stdout, /as ticket 0 of dev/);
  assert.equal((await submitAway(agent, origin)).ticket, 0);
  assert.equal((await runJson(agent, ["status", "--branch", "main"])).unacked, 0);
});

scenario("a rejected push does not tie the submission to a branch", async () => {
  const { agent, origin } = await keeping();
  setHook(origin, "pre-receive", "exit 1");
  await runJson(agent, ["flush"], 2);
  setHook(origin, "pre-receive", "exit 0");
  moveHead(origin);
  assert.equal((await runJson(agent, ["flush"])).delivered[0].branch, "dev");
});

scenario("an unacknowledged push gets no second ticket after HEAD changes", async () => {
  const { agent, origin } = await keeping();
  const gate = makeGate();
  setHook(origin, "post-receive", gate.shell);
  const flush = start(agent, ["flush"]);
  await gate.reached();
  flush.kill("SIGKILL");
  gate.open();
  await flush.done;
  moveHead(origin);
  await submitAway(agent, origin);
  assert.match(
    (await runJson(agent, ["status"])).warnings[0],
    /in the outbox for main of .*agentq flush/,
  );
  const { delivered: [one, ...others] } = await runJson(agent, ["flush"]);
  assert.deepEqual([one.branch, one.ticket, others], ["main", 0, []]);
  assert.equal((await runJson(agent, ["status"])).unacked, 0);
});
