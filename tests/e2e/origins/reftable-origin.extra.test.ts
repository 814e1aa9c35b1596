/** An origin on disk whose refs are in the reftable format. It needs a current git, whose path is in NEW_GIT. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { dirname } from "node:path";
import process from "node:process";
import { agentCommit, makeAgent, runJson, toolPath } from "../harness/agent.ts";
import { checkLaws } from "../harness/laws.ts";
import { makeOrigin, setHook, verifyCommand } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { committed, newAgent } from "../working-copy/agents.ts";
import { git, tempDir } from "../../helpers/git.ts";

assert.ok(process.env.NEW_GIT, "Set NEW_GIT to the path of git 2.47 or newer.");
const PATH = process.env.PATH = `${dirname(process.env.NEW_GIT)}:${process.env.PATH}`;

function reftableOrigin() {
  const origin = makeOrigin();
  git(origin.dir, "refs", "migrate", "--ref-format=reftable");
  assert.equal(git(origin.dir, "rev-parse", "--show-ref-format"), "reftable");
  return origin;
}

scenario("three concurrent agents land, one of them from a shallow clone", async () => {
  const origin = reftableOrigin();
  const agents = [[], [], ["--depth", "1"]].map((clone) =>
    makeAgent(origin, { clone, env: { PATH } })
  );
  for (const agent of agents) agentCommit(agent, { [agent.name]: "work\n" });
  const results = await Promise.all(
    agents.map((agent) => runJson(agent, ["submit", "--verify-cmd", verifyCommand(origin)])),
  );
  assert.deepEqual(results.map(({ outcome }) => outcome), ["landed", "landed", "landed"]);
  checkLaws(origin);
  await runJson(agents[0], ["doctor"]);
  // The status cache must not hide a change that only the reftable shows.
  assert.ok(!(await runJson(agents[0], ["status"])).paused);
  await runJson(agents[1], ["pause"]);
  assert.ok((await runJson(agents[0], ["status"])).paused);
});

scenario("agentq clone works, and a hook's refusal is shown", async () => {
  const origin = reftableOrigin();
  const agent = newAgent(origin);
  agent.env.PATH = PATH;
  await runJson(agent, ["clone", origin.url, agent.dir], 0, { cwd: agent.home });
  await committed(agent, { a: "a\n" });
  setHook(origin, "update", "echo closed until noon >&2; exit 1\n");
  const { error } = await runJson(agent, ["submit"], 2);
  assert.equal(error.code, "push-refused");
  assert.match(error.message, /closed until noon/);
});

scenario("without git, or with one that is too old, the hint names the migration", async () => {
  const agent = makeAgent(reftableOrigin());
  const old = tempDir();
  const script = "#!/bin/sh\necho 'fatal: unknown repository extension found:' >&2; exit 128\n";
  writeFileSync(`${old}/git`, script, { mode: 0o755 });
  for (const PATH of [toolPath(), old]) {
    const { error } = await runJson(agent, ["status"], 2, { env: { PATH } });
    assert.equal(error.code, "repository-unsupported");
    assert.match(error.hint, /git refs migrate/);
  }
});
