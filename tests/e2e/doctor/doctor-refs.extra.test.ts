/** `doctor` predicts which ref updates an origin rejects, without moving those refs. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { contained } from "../../helpers/containers.ts";
import { git } from "../../helpers/git.ts";
import { startSshd } from "../../helpers/git-servers.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { doctor, named } from "../harness/doctor.ts";
import { makeGate } from "../harness/faults.ts";
import { allRefs, logLines, makeOrigin, setHook, tipOf } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { overBoth, overOne, webServer } from "../harness/transports.ts";
import { makeHttpsOrigin } from "../harness/webserver.ts";

overBoth("a hidden queue ref fails doctor, and --namespace avoids it", async (make, transport) => {
  const origin = make();
  setHook(origin, "pre-receive", "cat >/dev/null");
  const a = makeAgent(origin);
  agentCommit(a, { "a.txt": "a\n" });
  // A server doesn't tell whether it would show a ref that isn't there.
  for (const section of ["transfer", "receive", ...transport === "disk" ? ["uploadpack"] : []]) {
    for (const ref of ["refs/weave/main/done", "refs/weave/main/queue"]) {
      git(origin.dir, "config", `${section}.hideRefs`, ref);
      const { status, message, hint } = (await doctor(a)).of("dry-run");
      assert.equal(status, "fail");
      assert.ok(message.includes(ref), message);
      assert.match(hint!, /--namespace refs\/heads\/agentq/);
    }
    assert.match((await runJson(a, ["submit"], 2)).error.hint, /--namespace/);
    git(origin.dir, "config", "--unset", `${section}.hideRefs`);
  }
  assert.equal((await doctor(a)).of("dry-run").status, "ok");
  assert.doesNotMatch(allRefs(origin), /queue|done/);
  assert.deepEqual(logLines(origin.movesLog), []);
  git(origin.dir, "config", "transfer.hideRefs", "refs/weave/main/queue");
  await runJson(a, ["submit", "--namespace", "refs/heads/agentq"]);
});

overBoth("doctor detects uploadpack.hideRefs on an existing queue", async (make) => {
  const origin = make();
  const a = makeAgent(origin);
  agentCommit(a, { "a.txt": "a\n" });
  await runJson(a, ["submit", "--no-wait"]);
  git(origin.dir, "config", "uploadpack.hideRefs", "refs/weave/main/queue");
  assert.match((await doctor(a)).of("dry-run").message, /main\/queue: .*uploadpack.hideRefs/);
  git(origin.dir, "config", "--unset", "uploadpack.hideRefs");
  await runJson(a, ["land"]);
  for (const chain of ["queue", "done"]) {
    git(origin.dir, "config", "uploadpack.hideRefs", `refs/weave/main/${chain}`);
    assert.match((await doctor(a)).of("queue").hint!, /hideRefs.*--namespace/);
  }
});

overBoth("doctor quotes a hook that protects the branch", async (make) => {
  const origin = make();
  setHook(origin, "update", '[ "$1" != refs/heads/main ] || { echo reviews only; exit 1; }');
  const { status, message } = (await doctor(makeAgent(origin))).of("dry-run");
  assert.equal(status, "warn");
  assert.match(message, /reviews only/);
});

overOne("disk", "the hint for a hook that declines a ref is about that ref", async (make) => {
  const origin = make();
  const a = makeAgent(origin);
  for (
    const [ref, about, notAbout] of [
      ["refs/weave/main/done", /allow refs\/weave\/\*/, /protected/],
      ["refs/heads/main", /main is protected/, /--namespace/],
    ] as const
  ) {
    setHook(origin, "update", `[ "$1" != ${ref} ]`);
    const { hint } = (await doctor(a)).of("dry-run");
    assert.match(hint!, about);
    assert.doesNotMatch(hint!, notAbout);
  }
});

overBoth("doctor fails when a hook reverts its push", async (make) => {
  const origin = make();
  const a = makeAgent(origin);
  assert.equal((await doctor(a)).of("push").status, "ok");
  setHook(
    origin,
    "post-receive",
    'while read old new ref; do /usr/bin/git update-ref "$ref" "$old"; done',
  );
  const { status, message } = (await doctor(a)).of("push");
  assert.equal(status, "fail");
  assert.match(message, /as done, .* has not moved/);
});

scenario("doctor detects a branch checked out in the origin, on disk and over ssh", async () => {
  const sshd = await startSshd();
  try {
    const origin = makeOrigin();
    const { dir } = makeAgent(origin);
    const a = makeAgent(origin, { env: { GIT_SSH_COMMAND: `/usr/bin/${sshd.ssh}` } });
    for (const [checkout, status] of [["main", "fail"], ["--detach", "ok"]] as const) {
      git(dir, "checkout", "-q", checkout);
      for (const url of [dir, `ssh://${sshd.user}@127.0.0.1:${sshd.port}${dir}`]) {
        assert.equal((await doctor(a, ["--remote", url])).of("dry-run").status, status, url);
      }
    }
  } finally {
    await sshd.stop();
  }
});

scenario("doctor reports a dead lock holder and still tests the server", async () => {
  const origin = makeHttpsOrigin(await webServer());
  const a = makeAgent(origin);
  agentCommit(a, { "a.txt": "a\n" });
  const gate = makeGate();
  const lander = start(a, ["submit", "--verify-cmd", gate.shell]);
  await gate.reached();
  const alive = await doctor(a).finally(() => lander.kill("SIGKILL"));
  assert.throws(() => alive.of("lock"), /0 checks/);
  await lander.done;
  assert.match((await doctor(a)).of("lock").message, /on this machine and is dead/);
  for (
    const [key, words] of [["receive.advertiseAtomic", /atomic/], [
      "http.receivepack",
      /403/,
    ]] as const
  ) {
    git(origin.dir, "config", key, "false");
    const { ok, of } = await doctor(a);
    assert.deepEqual([ok, of("push").status], [false, "skip"]);
    assert.match(of("dry-run").message, words);
  }
});

for (const ref of ["refs/weave/main/done", "refs/heads/main"]) {
  scenario(`a landing stops where the server skips ${ref}, and is completed later`, async () => {
    const origin = makeHttpsOrigin(await webServer(), { config: { "receive.hideRefs": ref } });
    const a = makeAgent(origin);
    const commit = agentCommit(a, { "a.txt": "a\n" });
    const { error } = await runJson(a, ["submit"], 2);
    assert.ok(error.message.includes(ref), error.message);
    git(origin.dir, "config", "--unset", "receive.hideRefs");
    assert.equal((await run(a, ["land"])).status, 0);
    assert.deepEqual([(await runJson(a, ["wait", "0"])).landed, tipOf(origin)], [commit, commit]);
  });
}

scenario("doctor reports a branch ref that cannot be locked, on disk and over https", async () => {
  const origin = makeHttpsOrigin(await webServer());
  const a = makeAgent(origin, { env: { PATH: "/usr/bin:/bin" } });
  const heads = `${origin.dir}/refs/heads`;
  const wrapper = contained("sh", "-c", 'mount --bind -o ro "$0" "$0" && exec "$@"', heads);
  const { checks } = await runJson(a, ["doctor", "--remote", origin.dir], 1, { wrapper });
  assert.match(named(checks, "dry-run").message, /EROFS/);
  writeFileSync(`${heads}/main.lock`, "");
  assert.match((await doctor(a)).of("dry-run").message, /main\.lock': File exists/);
});

scenario("doctor detects a lock file on the queue or done ref over https", async () => {
  const origin = makeHttpsOrigin(await webServer());
  const a = makeAgent(origin);
  agentCommit(a, { "a.txt": "a\n" });
  await runJson(a, ["submit"]);
  assert.equal((await doctor(a)).of("dry-run").status, "ok");
  for (const chain of ["done", "queue"]) {
    writeFileSync(`${origin.dir}/refs/weave/main/${chain}.lock`, "");
    assert.ok((await doctor(a)).of("dry-run").message.includes(`${chain}.lock': File exists`));
  }
});

scenario(
  "when uploadpack.hideRefs hides the first result, submit does not deny the landing",
  async () => {
    const config = { "uploadpack.hideRefs": "refs/weave/main/done" };
    const origin = makeHttpsOrigin(await webServer(), { config });
    const a = makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "60" } });
    const commit = agentCommit(a, { "a.txt": "a\n" });
    const { error } = await runJson(a, ["submit"], 2);
    assert.equal(tipOf(origin), commit);
    assert.match(error.hint, /Earlier tickets and results will appear/);
    assert.doesNotMatch(error.message + error.hint, /stays queued|Nothing was changed/);
    git(origin.dir, "config", "--unset", "uploadpack.hideRefs");
    assert.equal((await runJson(a, ["wait", "0"])).landed, commit);
  },
);
