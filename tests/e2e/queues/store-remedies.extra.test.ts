/** Each error about the outbox's store comes with a command that fixes it. */
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { chmodSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { run, runJson } from "../harness/agent.ts";
import { countCalls, killAtCall } from "../harness/faults.ts";
import { keeping } from "../harness/keeping.ts";
import { scenario } from "../harness/scenario.ts";

async function setting() {
  const { agent } = await keeping();
  const root = join(agent.state, "submissions");
  return { agent, root, state: join(root, ".fs-safe-queue-v2", "state.json") };
}

scenario("a damaged state is moved aside by the command in the hint", async () => {
  const { agent, root, state } = await setting();
  truncateSync(state, 20);
  for (const command of [["flush"], ["doctor"], ["store", "check", "--store", root]]) {
    const { stdout, stderr } = await run(agent, command);
    assert.match(stdout + stderr, /move the store aside/);
  }
  const { error } = await runJson(agent, ["submit", "--no-wait"], 2);
  execSync(/ mv .*/.exec(error.hint)![0]);
  await runJson(agent, ["submit", "--no-wait"]);
});

scenario("a mode is restored by the command in the hint", async () => {
  const { agent, root, state } = await setting();
  for (const path of [root, state]) {
    chmodSync(path, 0o777);
    execSync(/chmod .*/.exec((await runJson(agent, ["flush"], 2)).error.hint)![0]);
    await runJson(agent, ["flush"]);
  }
});

scenario("store commands without --store print the command for the outbox's store", async () => {
  const { agent, root } = await setting();
  for (const isThere of [false, true]) {
    if (isThere) await runJson(agent, ["store", "init"]);
    for (const name of ["check", "unlock", "gc"]) {
      const { stderr } = await run(agent, ["store", name]);
      assert.ok(stderr.includes(`agentq store ${name} --store ${root}`), stderr);
    }
  }
});

scenario("check suggests unlock for a dead process's lock", async () => {
  const { agent, root } = await setting();
  const dequeue = ["queue", "dequeue", "submissions", "--backend", `store:${root}`];
  const { made } = await countCalls(
    (await keeping()).agent,
    ["flush"],
    "rename,renameat,renameat2",
  );
  await killAtCall(agent, dequeue, made[0]!);
  const { stdout } = await run(agent, ["store", "check", "--store", root]);
  assert.ok(stdout.includes(`to remove it: agentq store unlock --store ${root}`), stdout);
});
