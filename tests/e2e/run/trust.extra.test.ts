/** What `agentq run` keeps off the branch, and what it never loses. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { openOrigin } from "../../../mod.ts";
import { renewClaim } from "../../../src/run/base/claims.ts";
import { commit, git, tempDir, write } from "../../helpers/git.ts";
import { makeAgent, run, runJson } from "../harness/agent.ts";
import { makeGate } from "../harness/faults.ts";
import { pushOutside, setHook } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

const WITH_GIT = "PATH=$PATH:/usr/bin";

scenario("a job's clone has the caller's hooks, excludes and local files", async () => {
  const world = await night(
    `case $id in
      good) echo ok > good; echo private > journal; echo > .gitignore ;;
      named) echo ExampleCorp > named ;;
    esac`,
    { check: "test -e .env || exit 1", settings: { localFiles: [".env"] } },
  );
  const { dir } = world.ada;
  write(dir, ".git/info/exclude", "/journal\n/.env\n/own-hooks\n");
  write(dir, ".env", "MODE=test\n");
  write(dir, "own-hooks/pre-commit", "#!/bin/sh\ntest ! -e named\n");
  fs.chmodSync(join(dir, "own-hooks/pre-commit"), 0o755);
  git(dir, "config", "core.hooksPath", "own-hooks");
  for (const id of ["good", "named"]) await world.enqueue(id);
  const { named } = await world.run(1, "--repairs", "0");
  assert.match(named.reason, /pre-commit/);
  assert.deepEqual(world.files(), [".gitignore", "agentq.json", "good", "list"]);
  assert.deepEqual(world.clones(), [named.clone]);
});

scenario("the login reaches the agent, and is not written to the state directory", async () => {
  const world = await night(
    `${WITH_GIT}; git config http.https://git.example.com.extraheader > $MARKS/seen
    ! grep -rq made-up $AGENTQ_STATE && touch done`,
  );
  git(world.ada.dir, "config", "http.https://git.example.com.extraheader", "X-Login: made-up");
  await world.enqueue("a");
  await world.run(0, "--max-attempts", "1");
  assert.equal(fs.readFileSync(join(world.marks, "seen"), "utf8"), "X-Login: made-up\n");
});

scenario("a process in a session of its own ends with its job", async () => {
  const world = await night(`${WITH_GIT}; case $id in
    a) setsid sh -c 'echo $$ > $MARKS/pid; exec sleep 60' </dev/null >/dev/null 2>&1 &
       until test -s $MARKS/pid; do sleep 0.05; done ;;
    b) ! grep -qs ') [^Z]' /proc/$(cat $MARKS/pid)/stat || exit 65 ;;
  esac; touch $id`);
  for (const id of ["a", "b"]) await world.enqueue(id);
  await world.run();
});

scenario("work outside HEAD goes back to the agent once, and is then kept", async () => {
  const world = await night(`${WITH_GIT}; case $id:$round in
    tidy:job | stash:job) echo 1 > $id; git stash -qu; touch plan-$id ;;
    tidy:repair) git stash pop -q ;;
    branch:job) git switch -qc side; touch branch; git add -A; git commit -qm Side; git switch -q main ;;
    worktree:job) echo part >> .git/info/exclude; git worktree add -q --detach part; touch part/new plan ;;
  esac`);
  const kept = ["stash", "branch", "worktree"];
  for (const id of ["tidy", ...kept]) await world.enqueue(id);
  const jobs = await world.run(1);
  assert.deepEqual(world.files(), ["agentq.json", "list", "plan-tidy", "tidy"]);
  assert.equal(world.runs().length, 8);
  for (const id of kept) {
    assert.equal(jobs[id].outcome, "incomplete");
    assert.match(jobs[id].reason, new RegExp(`left work in the ${id}`));
  }
  assert.ok(fs.existsSync(join(jobs.worktree.clone, "part/new")));
  assert.equal((await world.follow(jobs.stash.command)).status, 0);
  assert.equal(world.show("plan-stash"), "");
});

scenario("another host knows a job's task by its token, whoever has made the commit", async () => {
  const gate = makeGate();
  const env = { AGENTQ_BACKEND: `sqlite:${join(tempDir(), "jobs.db")}` };
  const world = await night(
    `${WITH_GIT}; touch work; git add -A; git commit -qm Own -m "Co-authored-by: Bo <bo@example.com>"
    agentq submit --no-wait; ${gate.shell}`,
    { env },
  );
  await world.enqueue("a");
  const worker = world.startRun();
  await gate.reached();
  worker.kill("SIGKILL");
  await worker.done;
  gate.open();
  const other = await run(makeAgent(world.origin, { env }), world.args([]));
  assert.match(other.stdout, /: 1 of 1 job landed\n/, other.stderr);
  const messages = git(world.origin.dir, "log", "--format=%B", "main");
  assert.match(messages, /^Co-authored-by: .*\nJob-Stamp: \w{32}$/m);
});

scenario("a message without a token runs, and a second one with its id is refused", async () => {
  const path = join(tempDir(), "jobs.db");
  const world = await night("echo 1 >> work", { env: { AGENTQ_BACKEND: `sqlite:${path}` } });
  async function enqueue() {
    await world.enqueue("a");
    const database = new DatabaseSync(path);
    database.exec("UPDATE queue_messages SET data = json_remove(data, '$.agentq_token')");
    database.close();
  }
  await enqueue();
  await world.run();
  await enqueue();
  assert.match((await world.run(1)).a.reason, /has no token/);
  assert.equal(world.show("work"), "1");
});

scenario("a cancelled job lands nothing, before or after its submit", async () => {
  const world = await night(`touch $id; test $id = early || agentq submit -m Own --no-wait
    agentq queue cancel night $id --running; test $id = early || sleep 30`);
  for (const id of ["early", "late"]) await world.enqueue(id);
  const { early, late } = await world.run(1, "--lease", "3");
  assert.deepEqual([early.outcome, late.outcome], ["removed", "removed"]);
  await run(world.ada, ["land"]);
  assert.deepEqual(world.files(), ["agentq.json", "list"]);
});

scenario("a job that is cancelled and replaced between two runs fails neither", async () => {
  const gate = makeGate();
  const world = await night(`touch work; once first && { ${gate.shell}; }; true`);
  await world.enqueue("a");
  const worker = world.startRun("--grace", "0");
  await gate.reached();
  worker.kill("SIGTERM");
  await worker.done;
  await runJson(world.ada, ["queue", "cancel", "night", "a"]);
  await world.enqueue("a");
  assert.equal((await world.run()).a.outcome, "landed");
});

scenario("the checks of all jobs share their caches, and see nothing of an agent's", async () => {
  const world = await night("touch $id; echo /out >> .git/info/exclude; mkdir out; touch out/own", {
    check: "test ! -e out/own || exit; mkdir out && echo cold >> $MARKS/builds; touch out/built",
    settings: { cache: ["out"] },
  });
  for (const id of ["a", "b"]) await world.enqueue(id);
  await world.run();
  assert.equal(fs.readFileSync(join(world.marks, "builds"), "utf8"), "cold\n");
  const left = fs.readdirSync(join(world.ada.state, "runs/queues"), { recursive: true });
  assert.ok(left.filter((path) => path.endsWith(".beat")).length <= 1, String(left));
});

scenario("a closed origin uses no attempt and ends the run, and the work lands later", async () => {
  const world = await night("touch work");
  setHook(world.origin, "pre-receive", `test -e ${world.marks}/open`);
  await world.enqueue("a");
  assert.equal((await world.run(1, "--max-attempts", "1")).a.outcome, "unfinished");
  write(world.marks, "open", "");
  await world.run(0, "--max-attempts", "1");
  assert.deepEqual([world.runs(), world.clones()], [["a job"], []]);
});

scenario("a reviewer's words reach the agent, and an agent that ignores them fails", async () => {
  const world = await night(
    `case $id:$text in obeys:*"say bye"*) echo bye > $id ;; *) echo hello > $id ;; esac
    test $round = repair && exit
    agentq submit -m "Greet $id" --no-wait
    agentq cancel $(test $id = obeys && echo 0 || echo 2) --reason "Changes requested: say bye"`,
  );
  for (const id of ["obeys", "ignores"]) await world.enqueue(id);
  const { ignores } = await world.run(1);
  assert.deepEqual([world.show("obeys"), ignores.reason], ["bye", "the agent changed nothing"]);
});

scenario("a retry runs the agent with new repairs, and brings back the dependants", async () => {
  const world = await night(`touch $id; test -e $MARKS/better && { rm -f broken; exit; }
    case $id in weak) date +%N > broken ;; base) exit 65 ;; esac`);
  for (const id of ["weak", "base"]) await world.enqueue(id);
  await world.enqueue("middle", "Do it\n- after: `base`");
  await world.enqueue("top", "Do it\nAfter: middle and base.");
  await world.run(1, "--repairs", "1");
  write(world.marks, "better", "");
  for (const id of ["weak", "base"]) {
    await runJson(world.ada, ["queue", "failed", "retry", "night", id]);
  }
  await world.run(0, "--repairs", "1");
  assert.deepEqual(world.files(), ["agentq.json", "base", "list", "middle", "top", "weak"]);
});

scenario("one id in two queues is two jobs", async () => {
  const world = await night(`case $text in *login*) exit 65 ;; esac; touch guide`);
  await runJson(world.ada, ["queue", "create", "urgent"]);
  await world.enqueue("1", "Repair the login", "urgent");
  await world.enqueue("1");
  const { status, stdout } = await run(world.ada, world.args([]).with(1, "urgent,night"));
  assert.match(
    stdout,
    /1 of 2 jobs landed[^]*^failed +Repair the login \(urgent\)[^]*retry urgent 1$/m,
  );
  assert.equal(status, 1);
});

scenario(
  "logs stay out of the caller's commits, and few failed attempts stay on disk",
  async () => {
    const world = await night("echo $text; exit 1");
    for (const id of ["a", "b", "c", "d", "e"]) await world.enqueue(id);
    const jobs = await world.run(1, "--log-dir", "logs", "--max-attempts", "1");
    assert.equal(fs.readdirSync(join(world.ada.dir, "logs/night")).length, 6);
    assert.equal(git(world.ada.dir, "status", "--porcelain"), "");
    assert.deepEqual(world.clones().sort(), [jobs.c.clone, jobs.d.clone, jobs.e.clone]);
  },
);

scenario("a renewal extends the claim of the job's repair", async () => {
  const gate = makeGate();
  const world = await night(
    `touch work broken; test $round = job || { rm broken; ${gate.shell}; }`,
  );
  await world.enqueue("a");
  const worker = world.startRun();
  await gate.reached();
  const status = () => runJson(world.ada, ["status", "--key", "a"]);
  const before = await status();
  const origin = await openOrigin(world.origin.dir);
  const queue = { namespace: "refs/weave", branch: "main", signal: new AbortController().signal };
  await renewClaim(origin, queue, /^Job-Stamp: (\w+)$/m.exec(before.message)[1]);
  origin.close();
  assert.ok((await status()).reservedUntil > before.reservedUntil);
  gate.open();
  assert.equal((await worker.done).status, 0);
});

scenario("settings that have not landed stop a night, which they would not check", async () => {
  const world = await night("touch broken", { settings: null });
  const settings = JSON.stringify({ verify: "test ! -e broken" });
  write(world.ada.dir, "agentq.json", settings);
  await world.enqueue("job");
  const { status, stderr } = await run(world.ada, world.args([]));
  assert.equal(status, 64, stderr);
  assert.match(stderr, /main lacks the agentq\.json of this checkout/);
  assert.deepEqual(world.runs(), []);
  pushOutside(world.origin, { "agentq.json": settings });
  await world.run(1, "--repairs", "0");
  assert.deepEqual([world.runs(), world.files()], [["job job"], ["agentq.json", "list"]]);
});

scenario(
  "a night's hints name the team's branch, whose settings were pushed with git",
  async () => {
    const world = await night("touch work", { settings: null });
    const { dir } = world.ada;
    fs.rmSync(join(world.origin.dir, "hooks/pre-receive"));
    git(dir, "switch", "-qc", "develop");
    commit(dir, "Set up agentq", {
      "agentq.json": JSON.stringify({ branch: "develop", verify: "test -e work" }),
    });
    git(dir, "push", "-qu", "origin", "develop");
    await world.enqueue("job");
    const { job } = await world.run();
    assert.deepEqual([job.state, job.branch, world.files()], ["landed", "develop", ["list"]]);
  },
);
