/** A check outlives the command that started it, unless it is asked not to. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

/** A queued ticket whose check notes each start and each SIGTERM, and waits until it may finish. */
async function waitingCheck(last = "true") {
  const origin = makeOrigin({ files: { ".gitignore": "target\n" } });
  const agent = makeAgent(origin, { env: { PATH: "/usr/bin:/bin" } });
  const marks = tempDir();
  agentCommit(agent, { a: "a\n" });
  const check =
    `trap 'touch ${marks}/stopped; exit 1' TERM; mkdir -p target && touch target/CACHEDIR.TAG; echo >>target/runs; echo >>${marks}/starts; ` +
    `until test -e ${marks}/go; do sleep 0.05; done; ${last}`;
  await runJson(agent, ["submit", "--no-wait", "--verify-cmd", check]);
  const has = (name: string) => existsSync(join(marks, name));
  return {
    ...{ origin, agent, marks, has },
    begun: () => until("the check has begun", () => has("starts")),
    async finish() {
      write(marks, "go", "");
      assert.equal((await runJson(agent, ["wait", "0"])).outcome, "landed");
      return readFileSync(join(marks, "starts")).length;
    },
  };
}

scenario("a check is started once, however the waits on it end", async () => {
  const { origin, agent, begun, finish } = await waitingCheck();
  const killed = start(agent, ["wait", "0"]);
  await begun();
  killed.kill("SIGKILL");
  await killed.done;
  await run(agent, ["wait", "0", "--wait-timeout", "0.5"]);
  const stopped = start(agent, ["wait", "0"]);
  await until("it waits for the check", () => stopped.stderr() !== "");
  stopped.kill("SIGTERM");
  await stopped.done;
  assert.deepEqual(results(origin), []);
  assert.equal(await finish(), 1);
});

scenario("a detached check holds none of the caller's pipes, and has its environment", async () => {
  const { agent, finish } = await waitingCheck(`test "$OWN" = café`);
  // cat ends only when every copy of the pipe is closed.
  const script = `OWN=café "$@" 2>&1 7>&1 | cat`;
  const wrapper = ["/bin/sh", "-c", script, "sh"];
  await run(agent, ["wait", "0", "--wait-timeout", "1"], { wrapper });
  assert.equal(await finish(), 1);
});

for (const [signal, ...flags] of [["SIGINT"], ["SIGTERM", "--no-detach"]] as const) {
  scenario(`${[signal, ...flags].join(" with ")} stops the check, which may clean up`, async () => {
    const { origin, agent, begun, has, finish } = await waitingCheck();
    const waiter = start(agent, ["wait", "0", ...flags]);
    await begun();
    waiter.kill(signal);
    await waiter.done;
    assert.ok(has("stopped"));
    assert.deepEqual(results(origin), []);
    assert.equal(await finish(), 2);
  });
}

scenario("a run that dies with its container is started again, without its caches", async () => {
  const { agent, marks, finish } = await waitingCheck("test $(wc -l <target/runs) = 1");
  const script = `"$@" & until test -e ${marks}/starts; do sleep 0.05; done; kill $!; wait`;
  const wrapper = ["/usr/bin/unshare", "-Urpf", "--mount-proc", "/bin/sh", "-c", script, "sh"];
  await run(agent, ["wait", "0"], { wrapper });
  assert.equal(await finish(), 2);
});

scenario("a check that times out gets SIGTERM", async () => {
  const agent = makeAgent(makeOrigin(), { env: { PATH: "/usr/bin:/bin" } });
  agentCommit(agent, { a: "a\n" });
  const check = "trap 'echo cleaned; exit 0' TERM; sleep 600 & wait";
  const result = await runJson(
    agent,
    ["submit", "--verify-timeout", "1", "--verify-cmd", check],
    1,
  );
  assert.equal(result.reason, "verify timed out");
  assert.match(result.report, /^cleaned\nthe verify command timed out after 1 s/m);
});
