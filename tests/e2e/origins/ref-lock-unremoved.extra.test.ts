/** A ref lock whose removal fails after the publishing push. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { tempDir } from "../../helpers/git.ts";
import { runJson } from "../harness/agent.ts";
import { keeping } from "../harness/keeping.ts";
import { scenario } from "../harness/scenario.ts";

/** Lands a ticket; returns the unlink calls and the remaining locks. */
async function land(...inject: string[]) {
  const { agent, origin } = await keeping();
  await runJson(agent, ["flush"]);
  const log = join(tempDir(), "log");
  const wrapper = ["/usr/bin/strace", "-qq", "-o", log, "-etrace=unlink,unlinkat", ...inject];
  await runJson(agent, ["land"], 0, { wrapper, env: { AGENTQ_LEASE_TTL: "600" } });
  const names = readdirSync(join(origin.dir, "refs"), { recursive: true }).map(String);
  assert.equal((await runJson(agent, ["status"])).pending, 0);
  const calls = readFileSync(log, "utf8").split("\n");
  return { calls, locks: names.filter((name) => name.endsWith(".lock")) };
}

scenario("a landing succeeds and releases the other ref locks when one unlink fails", async () => {
  const { calls } = await land();
  const before = calls.slice(0, calls.findIndex((line) => line.includes("/done.lock")));
  const call = before.at(-1)!.split("(")[0];
  const nth = before.filter((line) => line.startsWith(`${call}(`)).length;
  const once = await land(`-einject=${call}:error=EIO:when=${nth}`);
  assert.match(once.calls.join("\n"), /\/lock\.lock.*INJECTED/);
  assert.deepEqual(once.locks, []);
  const twice = await land(`-einject=${call}:error=EIO:when=${nth}..${nth + 1}`);
  assert.deepEqual(twice.locks.filter((name) => !name.endsWith("/lock.lock")), []);
});
