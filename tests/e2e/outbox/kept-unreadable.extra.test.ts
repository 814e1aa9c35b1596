/** A temporarily unreadable record is never treated as absent. */
import assert from "node:assert/strict";
import { readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { type Agent, runJson } from "../harness/agent.ts";
import { faultAt } from "../harness/faults.ts";
import { keeping } from "../harness/keeping.ts";
import { scenario } from "../harness/scenario.ts";

const CHECKED = ["submit", "--verify-cmd", "false"];
const inStore = ({ state }: Agent, ...names: string[]) =>
  join(state, "submissions", ".fs-safe-queue-v2", ...names);
const payloadOf = (agent: Agent) =>
  inStore(agent, "objects", readdirSync(inStore(agent, "objects"))[0]!, "payload.json");

scenario("an I/O error on an outbox record fails the command and delivers nothing", async () => {
  const { agent } = await keeping();
  const broken = (when: string, path = payloadOf(agent)) =>
    faultAt(path, "openat:error=EIO:when=" + when);
  for (const when of ["1+", "1", "2"]) {
    assert.equal((await runJson(agent, CHECKED, 2, broken(when))).error.code, "io-error");
  }
  assert.match((await runJson(agent, CHECKED, 2, broken("1"))).error.hint, /still in the outbox/);
  const { delivered, kept, unusable } = await runJson(agent, ["flush"], 2, broken("2"));
  assert.deepEqual([delivered, kept[0].error.code, unusable], [[], "io-error", undefined]);
  for (const path of [payloadOf(agent), inStore(agent, "state.json")]) {
    assert.equal((await runJson(agent, ["land"], 2, broken("1", path))).error.code, "io-error");
  }
  assert.equal((await runJson(agent, CHECKED, 1)).ticket, 0);
});

scenario("submit fails while the record of its commit is unreadable", async () => {
  const { agent } = await keeping();
  const [path, aside] = [payloadOf(agent), join(agent.state, "aside")];
  renameSync(path, aside);
  for (const flags of [[], ["--again"], ["--offline"]]) {
    const { error } = await runJson(agent, [...CHECKED, ...flags], 2);
    assert.equal(error.code, "payload-unreadable");
  }
  renameSync(aside, path);
  assert.equal((await runJson(agent, CHECKED, 1)).ticket, 0);
});
