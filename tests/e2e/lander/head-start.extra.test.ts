/** A submit starts its check beside its ticket's push, and that run counts only for the ticket that was queued. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { git, tempDir } from "../../helpers/git.ts";
import { needs } from "../../helpers/groups.ts";
import { scenario, until } from "../harness/scenario.ts";
import { processesOf, untilWaitersEnd } from "../harness/waiters.ts";
import { isPush, withWorld } from "../submit/world.ts";

/** The check notes its files, and ends when the test allows it. */
function createCheck() {
  const dir = tempDir();
  const [log, gate] = [join(dir, "runs"), join(dir, "go")];
  fs.writeFileSync(log, "");
  return {
    flag: `--verify-cmd 'echo *.txt >> ${log}; until [ -e ${gate} ]; do sleep 0.05; done'`,
    runs: () => fs.readFileSync(log, "utf8").split("\n").filter(Boolean),
    pass: () => fs.writeFileSync(gate, ""),
  };
}

/** Holds the next push until `release` is called. With a status, that answers it instead of git. */
function holdNextPush(server) {
  const [arrived, released] = [Promise.withResolvers(), Promise.withResolvers()];
  server.intercept = async (exchange, response) => {
    if (!isPush(exchange)) return false;
    server.intercept = null;
    arrived.resolve();
    const status = await released.promise;
    if (status) response.writeHead(status).end();
    return Boolean(status);
  };
  return { arrived: arrived.promise, release: released.resolve };
}

const story = (name, body) =>
  scenario(name, () => withWorld((world) => body(world, createCheck())));
const hasRun = (check) => until("the check to begin", () => check.runs().length > 0);
const runsHaveEnded = ({ home }) =>
  until("the run to end", () => processesOf(home, "--internal-run").length === 0);

for (const flags of ["", "--background"]) {
  for (const isShallow of [false, true]) {
    const clone = isShallow ? "a shallow clone" : "a clone";
    story(`submit ${flags} in ${clone} checks once, beside its push`, async (world, check) => {
      const { ada, ben, server, titles } = world;
      await ben("save Zero zero.txt; git push");
      if (isShallow) await ada("git fetch --depth 1; git reset --hard origin/main");
      const push = holdNextPush(server);
      const { done } = ada.start(`save One one.txt; agentq submit ${flags} ${check.flag}`);
      await hasRun(check);
      push.release();
      check.pass();
      assert.equal((await done).status, 0);
      await untilWaitersEnd(ada.home);
      assert.deepEqual([titles(), check.runs()], [["Zero", "One"], ["one.txt zero.txt"]]);
    });
  }
}

story("a push that is refused stops its run", async ({ ada, server, titles }, check) => {
  const push = holdNextPush(server);
  const { done } = ada.start(`save One one.txt; agentq submit --background ${check.flag}`);
  await hasRun(check);
  server.intercept = (exchange, response) => isPush(exchange) && !!response.writeHead(403).end();
  push.release(403);
  assert.equal((await done).status, 2);
  await runsHaveEnded(ada);
  assert.deepEqual(titles(), []);
});

story("an overtaken ticket is checked again on its new base", async (world, check) => {
  const { ada, ben, server, titles } = world;
  const push = holdNextPush(server);
  const { done } = ada.start(`save One one.txt; agentq submit ${check.flag}`);
  await hasRun(check);
  check.pass();
  await ben("save Two two.txt; agentq submit");
  push.release();
  assert.equal((await done).status, 0);
  assert.deepEqual([titles(), check.runs()], [["Two", "One"], ["one.txt", "one.txt two.txt"]]);
});

story("a direct push during the ticket's push voids the pass", async (world, check) => {
  const { ada, ben, server, titles } = world;
  const push = holdNextPush(server);
  const { done } = ada.start(`save One one.txt; agentq submit ${check.flag}`);
  await hasRun(check);
  check.pass();
  await ben("save Two two.txt; git push");
  push.release();
  assert.equal((await done).status, 0);
  assert.deepEqual([titles(), check.runs()], [["Two", "One"], ["one.txt", "one.txt two.txt"]]);
});

story("the run of a killed submit serves no other ticket", async (world, check) => {
  const { ada, ben, server, origin, titles } = world;
  const push = holdNextPush(server);
  const { child, done } = ada.start(`save One one.txt; exec agentq submit ${check.flag}`);
  await hasRun(check);
  child.kill("SIGKILL");
  await done;
  push.release(503);
  await ben("save Two two.txt; agentq submit --no-wait");
  // The first run still has the only job slot, and would never end.
  const again = ada.start(`agentq submit ${check.flag}`);
  await until("a second run", () => check.runs().length === 2);
  check.pass();
  assert.equal((await again.done).status, 0);
  assert.deepEqual([titles(), check.runs()], [["Two", "One"], ["one.txt", "one.txt two.txt"]]);
  assert.equal(git(origin, "rev-list", "--count", "--first-parent", "refs/weave/main/done"), "3");
});

story("a run that is killed with its submit costs no attempt", async (world, check) => {
  const { ada, server, titles } = world;
  const push = holdNextPush(server);
  const { done } = ada.start(`save One one.txt; agentq submit --background ${check.flag}`);
  await hasRun(check);
  for (const pid of processesOf(ada.home, "--internal-run")) process.kill(pid, "SIGKILL");
  push.release();
  await done;
  check.pass();
  assert.doesNotMatch(await ada("agentq wait"), /killed/);
  await untilWaitersEnd(ada.home);
  assert.deepEqual(titles(), ["One"]);
});

story("a sandbox that ends with the submit keeps its installation", async (world) => {
  needs("namespaces");
  const { ada, server, titles } = world;
  const log = join(tempDir(), "installs");
  await ada(
    `sed -i '1a "setup": {"run": "echo >> ${log}", "inputs": ["Makefile"]},' agentq.json; git commit -qam Setup; git push`,
  );
  await ada("agentq warm");
  server.intercept = async (exchange) => {
    if (isPush(exchange)) await new Promise((resolve) => setTimeout(resolve, 1500));
    return false;
  };
  const submit = `agentq submit --background --verify-cmd "sleep 2"`;
  await ada(`save One one.txt; unshare -Urpf --mount-proc sh -c '${submit}; true'`);
  server.intercept = null;
  await ada("agentq wait");
  assert.deepEqual([titles(), fs.readFileSync(log, "utf8")], [["Setup", "One"], "\n"]);
});

story("a reopen whose push fails leaves the worktree as it was", async (world) => {
  const { ada, server, titles, files } = world;
  await ada("save One one.txt; agentq submit --no-wait; echo draft > draft.txt");
  server.intercept = (exchange, response) => isPush(exchange) && !!response.writeHead(403).end();
  await ada("agentq reopen 0", 2);
  server.intercept = null;
  await ada("echo next > next.txt; agentq submit -m Next");
  assert.deepEqual([titles(), files()], [["One", "Next"], ["draft.txt", "next.txt", "one.txt"]]);
});

story("an install waits for the answer to the push", async ({ ada, server, titles }) => {
  const log = join(tempDir(), "installs");
  await ada(
    `sed -i '1a "setup": {"run": "echo >> ${log}", "inputs": ["Makefile"]},' agentq.json; git commit -qam Setup; git push`,
  );
  let hasInstalledAtPush;
  server.intercept = async (exchange) => {
    if (!isPush(exchange) || hasInstalledAtPush !== undefined) return false;
    await new Promise((resolve) => setTimeout(resolve, 1000));
    hasInstalledAtPush = fs.existsSync(log);
    return false;
  };
  await ada("save One one.txt; agentq submit");
  assert.deepEqual([titles(), hasInstalledAtPush], [["Setup", "One"], false]);
  assert.equal(fs.readFileSync(log, "utf8"), "\n");
});

const STOPS = {
  "a pause": "agentq pause; save One one.txt",
  "a protected path": `sed -i '1a "protect": ["*.txt"],' agentq.json
    git commit -qam Protect; git push; save One one.txt`,
};
for (const [name, script] of Object.entries(STOPS)) {
  story(`${name} keeps the check from starting`, async ({ ada, server }, check) => {
    await ada(script);
    server.intercept = async (exchange) => {
      if (isPush(exchange)) await new Promise((resolve) => setTimeout(resolve, 700));
      return false;
    };
    check.pass();
    const { status } = await ada.start(`agentq submit --wait-timeout 2 ${check.flag}`).done;
    assert.notEqual(status, 0);
    assert.deepEqual(check.runs(), []);
  });
}

story("a lone landing reads the refs three times", async ({ ada, server }, check) => {
  check.pass();
  await ada("save Zero zero.txt; agentq submit");
  server.log.length = 0;
  await ada("save One one.txt; agentq submit --poll 30 --lease-ttl 120 --verify-cmd 'sleep 1'");
  const steps = server.log.filter(({ method }) => method === "POST")
    .map((exchange) => isPush(exchange) ? "push" : "read");
  assert.deepEqual(steps.slice(0, 4), ["read", "push", "read", "push"]);
  assert.deepEqual(steps.slice(4).sort(), ["push", "read"]);
});
