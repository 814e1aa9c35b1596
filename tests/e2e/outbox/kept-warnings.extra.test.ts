/** Warnings about offline submissions are printed even with --quiet. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { processIdentity } from "../../../src/platform/process/host.ts";
import { LONG } from "../../helpers/size.ts";
import { agentCommit, run, runJson } from "../harness/agent.ts";
import { keeping, submitAway } from "../harness/keeping.ts";
import { scenario } from "../harness/scenario.ts";

scenario("submit --quiet stops if the existing ticket lacks the requested check", async () => {
  const { agent } = await keeping();
  await runJson(agent, ["flush"]);
  const { status, stdout } = await run(agent, [
    "submit",
    "--verify-cmd",
    "false",
    "--quiet",
    "--json",
  ]);
  assert.deepEqual([status, JSON.parse(stdout).error.code], [1, "check-not-run"]);
});

for (
  const flags of [["--branch", "rel", "--create-branch"], ["--namespace", "refs/other"], [
    "--remote",
    "/nowhere/o.git",
  ]]
) {
  scenario(`commands warn of an offline submission for another ${flags[0]}`, async () => {
    const { agent, origin } = await keeping();
    const said = agentCommit(agent, { "b.txt": "b\n" }).slice(0, 12) + " is in the outbox for ";
    await submitAway(agent, origin, flags);
    const commands = [["land"], ["submit"], ["wait", "0"], ["status"], ["doctor"]];
    for (const args of LONG || flags[0] === "--branch" ? commands : commands.slice(0, 1)) {
      const { stdout, stderr } = await run(agent, [...args, "--quiet"]);
      assert.ok((stdout + stderr).includes(said), args[0]!);
    }
  });
}

scenario("land reports an outbox lock from before a reboot, and how to remove it", async () => {
  const { agent } = await keeping();
  writeFileSync(
    join(agent.state, "submissions", ".fs-safe-queue-v2", ".state-transfer.lock"),
    JSON.stringify({
      ...processIdentity(),
      bootId: "before",
      token: "a".repeat(32),
      createdAt: "",
    }),
  );
  const { stderr } = await run(agent, ["land", "--quiet"]);
  const [, unlock] = /before a reboot.*: agentq (store unlock .* --i-have-checked)/.exec(stderr)!;
  await runJson(agent, unlock!.split(" "));
  assert.equal((await runJson(agent, ["land"])).outcome, "landed");
});
