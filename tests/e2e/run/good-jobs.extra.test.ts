/** A good job lands, and one that its owner has cancelled does not. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { git, write } from "../../helpers/git.ts";
import { makeAgent, run, runJson } from "../harness/agent.ts";
import { makeGate } from "../harness/faults.ts";
import { scenario, sleep, until } from "../harness/scenario.ts";
import { night } from "./world.ts";

scenario("conflicts use no repair, and run prints no hints about them", async () => {
  const world = await night(
    `case $round in
    job) touch $MARKS/$id; until test -e $MARKS/a -a -e $MARKS/b -a -e $MARKS/c; do sleep 0.05; done
      echo $id >> list ;;
    repair) sed -i '/^[<=>|]/d' list; touch $MARKS/repairs-$id
      until test $(ls $MARKS | grep -c repairs-) -ge 2; do sleep 0.05; done ;;
  esac`,
    { env: { PATH: "/usr/bin:/bin" } },
  );
  for (const id of ["a", "b", "c"]) await world.enqueue(id);
  const { status, stderr } = await world.startRun("--concurrency", "3", "--repairs", "1").done;
  assert.equal(status, 0, stderr);
  assert.deepEqual(world.show("list").split("\n").sort(), ["0", "a", "b", "c"]);
  assert.equal(world.runs().filter((line) => line.endsWith("repair")).length, 3);
  assert.doesNotMatch(stderr, /agentq (reopen|submit|sync|wait)/);
});

scenario("the follower of a job without a change is held", async () => {
  const world = await night("test $id = idle || touch $id");
  await world.enqueue("next", "Do next\nAfter: idle");
  await world.enqueue("idle");
  const { idle, next } = await world.run(1);
  assert.deepEqual([idle.state, idle.outcome, next.state], ["no-change", "dead-letter", "waiting"]);
  assert.deepEqual([next.waitsFor, world.runs()], ["idle", ["idle job"]]);
});

scenario("a rejected title goes back once, and uses no repair", async () => {
  const world = await night(`touch $id; case $id:$prompt in
    good:*.agentq-message*) printf 'feat: close #3\\r\\n\\r\\nRefs: 7\\r\\n' > .agentq-message ;;
    secret:*.agentq-message*) echo "feat: ghp_${"a1B2c3D4e5F6".repeat(3)}" > .agentq-message ;;
  esac`);
  write(world.ada.dir, ".git/hooks/commit-msg", `#!/bin/sh\ngrep -q '^feat: ' "$1"\n`);
  fs.chmodSync(join(world.ada.dir, ".git/hooks/commit-msg"), 0o755);
  for (const id of ["good", "deaf", "secret"]) await world.enqueue(id);
  const { deaf, secret } = await world.run(1, "--repairs", "0");
  assert.deepEqual([deaf.state, secret.state], ["needs-person", "needs-person"]);
  assert.deepEqual([world.runs().length, world.files()], [6, ["agentq.json", "good", "list"]]);
  const message = git(world.origin.dir, "log", "--no-merges", "-1", "--format=%B", "main");
  assert.match(message, /^feat: close \(#3\)\n\nRefs: 7\nJob-Stamp: \w{32}$/m);
});

scenario("a lock that a killed git has left does not strand the job", async () => {
  const world = await night("touch work .git/index.lock .git/refs/heads/main.lock");
  await world.enqueue("a");
  await world.run();
});

for (const canceller of ["this machine", "another machine"]) {
  scenario(`a cancel from ${canceller} withdraws the ticket before it exits`, async () => {
    const gate = makeGate();
    const world = await night("touch work", { check: gate.shell });
    const env = { AGENTQ_BACKEND: `origin:${world.origin.dir}` };
    Object.assign(world.ada.env, env);
    await runJson(world.ada, ["queue", "create", "night"]);
    await world.enqueue("a");
    const worker = world.startRun();
    await gate.reached();
    const who = canceller === "this machine" ? world.ada : makeAgent(world.origin, { env });
    await runJson(who, ["queue", "cancel", "night", "a", "--running"]);
    gate.open();
    const { json } = await worker.done;
    assert.deepEqual([json.jobs[0].state, world.files()], ["removed", ["agentq.json", "list"]]);
  });
}

scenario("a cancel ends an agent that would submit by itself", async () => {
  const gate = makeGate();
  const world = await night(`touch work; ${gate.shell}; agentq submit -m Own`);
  await world.enqueue("a");
  const worker = world.startRun();
  await gate.reached();
  await runJson(world.ada, ["queue", "cancel", "night", "a", "--running"]);
  gate.open();
  const { json } = await worker.done;
  assert.deepEqual([json.jobs[0].state, world.files()], ["removed", ["agentq.json", "list"]]);
});

scenario("a cancel says that it came too late, and its hint undoes the job", async () => {
  const gate = makeGate();
  const world = await night(`touch work; agentq submit -m Own; ${gate.shell}`);
  await world.enqueue("a");
  const worker = world.startRun();
  await gate.reached();
  const cancel = () => run(world.ada, ["queue", "cancel", "night", "a", "--running"]);
  const { status, stderr } = await cancel();
  assert.equal(status, 1, stderr);
  assert.equal((await worker.done).json.jobs[0].state, "landed");
  assert.match((await cancel()).stderr, /has landed already/);
  assert.equal((await world.follow(/agentq revert .*/.exec(stderr)[0])).status, 0);
  assert.deepEqual(world.files(), ["agentq.json", "list"]);
});

scenario("a cancel leaves an earlier job with that id alone", async () => {
  const world = await night("touch $id", { settings: { review: ["/risky"] } });
  const cancel = (id) => run(world.ada, ["queue", "cancel", "night", id]);
  for (const id of ["risky", "safe"]) await world.enqueue(id);
  await world.run(1);
  for (const id of ["risky", "safe"]) {
    await world.enqueue(id);
    assert.equal((await cancel(id)).status, 0);
  }
  assert.equal((await cancel("risky")).status, 2);
  assert.equal((await runJson(world.ada, ["status", "--key", "risky"])).needs, "approval");
});

scenario("a cancel that cannot reach the origin says so, and can be repeated", async () => {
  const gate = makeGate();
  const world = await night(`touch work; agentq submit -m Own --no-wait; ${gate.shell}`);
  await world.enqueue("a");
  const worker = world.startRun();
  await gate.reached();
  worker.kill("SIGKILL");
  await worker.done;
  const cancel = () => run(world.ada, ["queue", "cancel", "night", "a", "--running"]);
  fs.renameSync(world.origin.dir, `${world.origin.dir}-away`);
  assert.match((await cancel()).stderr, /has left its queue, but may still land/);
  fs.renameSync(`${world.origin.dir}-away`, world.origin.dir);
  assert.equal((await cancel()).status, 0);
  await run(world.ada, ["land"]);
  assert.deepEqual(world.files(), ["agentq.json", "list"]);
});

scenario("a job that waits pushes nothing, and starts once its parent has landed", async () => {
  const gate = makeGate();
  const world = await night(`test $id = next || { ${gate.shell}; }; touch $id`);
  world.ada.env.AGENTQ_BACKEND = `origin:${world.origin.dir}`;
  await runJson(world.ada, ["queue", "create", "night"]);
  await world.enqueue("first");
  await world.enqueue("next", "Do next\nAfter: first");
  const worker = world.startRun("--concurrency", "2");
  await gate.reached();
  const isPending = async () =>
    (await run(world.ada, ["queue", "messages", "night"])).stdout.includes("dueAt");
  await until("the job waits", isPending);
  const refs = () => git(world.origin.dir, "for-each-ref");
  const before = refs();
  // Its delay is a second, and the worker looks again after one, three and seven.
  await sleep(4000);
  assert.equal(refs(), before);
  gate.open();
  assert.equal((await worker.done).status, 0);
});

scenario("the listed id of a line undoes its job", async () => {
  const world = await night("touch work");
  await world.follow("echo 'Add a file' | agentq queue enqueue night --lines");
  const { stdout } = await run(world.ada, ["run", "night", "--status", "Add a file"]);
  const [, id] = / -- night ([a-z][a-z\d]{11})$/m.exec(stdout) ?? assert.fail(stdout);
  await world.run();
  await runJson(world.ada, ["revert", "--key", id]);
  assert.deepEqual(world.files(), ["agentq.json", "list"]);
});

scenario("a missing branch stops the run, and the hint creates it", async () => {
  const world = await night("touch work");
  await world.enqueue("a");
  const { status, stderr } = await run(world.ada, world.args(["--branch", "feat/night"]));
  assert.equal(status, 2, stderr);
  const created = await world.follow(/agentq submit .*/.exec(stderr)[0]);
  assert.equal(created.status, 0, created.stderr);
  await world.run(0, "--branch", "feat/night");
  assert.deepEqual(world.files(), ["agentq.json", "list"]);
  assert.equal(git(world.origin.dir, "diff", "--name-only", "main", "feat/night"), "work");
});
