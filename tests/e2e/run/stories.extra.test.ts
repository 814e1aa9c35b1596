/** The less common ways of a job through `agentq run`. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { openBackend, runJobs } from "../../../mod.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

for (const method of ["merge", "squash"]) {
  scenario(`a conflict goes back to the agent, with the method ${method}`, async () => {
    const world = await night(
      `case $round in
        job) touch $MARKS/$id; until test -e $MARKS/a -a -e $MARKS/b; do sleep 0.05; done; echo $id >> list ;;
        repair) case $text in *conflicts*list*) sed -i '/^[<=>|]/d' list ;; esac ;;
      esac`,
      { settings: { method } },
    );
    for (const id of ["a", "b", "c"]) await world.enqueue(id);
    await world.run(0, "--concurrency", "2");
    assert.deepEqual(world.show("list").split("\n").sort(), ["0", "a", "b", "c"]);
    assert.deepEqual(await world.keys(), ["a", "b", "c"]);
  });
}

scenario("it needs no clone and no settings, and shares jobs through the origin", async () => {
  const world = await night("echo $id > $id", { settings: null });
  const { ada, origin } = world;
  Object.assign(ada.env, { AGENTQ_BACKEND: `origin:${origin.dir}` });
  await runJson(ada, ["queue", "create", "night"]);
  await world.enqueue("a");
  const outside = () => run(ada, world.args(["--remote", origin.dir]), { cwd: tempDir() });
  assert.match((await outside()).stderr, /your name is not set/);
  assert.deepEqual(world.runs(), []);
  write(ada.env.HOME, ".gitconfig", "[user]\nname = Ada\nemail = ada@example.com\n");
  const { stdout, stderr } = await outside();
  assert.match(stdout, /: 1 of 1 job landed\n/);
  assert.match(stderr, /warning: Do a: .*check/);
  assert.equal(world.show("a"), "a");
});

scenario(
  "an agent's failure uses an attempt and its edits go, but a pause keeps both",
  async () => {
    const world = await night(`echo $AGENTQ_ATTEMPT >> $id
    case $id in
      flaky) if once flaky; then touch .git/index.lock; exit 1; fi ;;
      paused) if once paused; then exit 75; fi ;;
      never) exit 1 ;;
      own) agentq submit -m Own --no-wait; exit 65 ;;
    esac`);
    for (const id of ["flaky", "paused", "never", "own"]) await world.enqueue(id);
    const jobs = await world.run(1, "--max-attempts", "2");
    assert.deepEqual(["flaky", "paused", "own"].map(world.show), ["2", "1\n1", "1"]);
    assert.deepEqual([jobs.never.outcome, jobs.own.outcome], ["dead-letter", "landed"]);
    assert.equal(world.runs().filter((line) => line === "never job").length, 2);
  },
);

scenario("no job lands without a folder that its agent keeps", async () => {
  const world = await night(`mkdir -p icons; touch page
    n=0; while test $n -lt 1100; do n=$((n + 1)); echo $n > icons/$n.svg; done`);
  await world.enqueue("icons");
  const { icons } = await world.run(1);
  assert.equal(icons.state, "needs-person");
  assert.match(icons.reason, /has kept icons/);
  assert.deepEqual(world.files(), ["agentq.json", "list"]);
});

scenario("committed packages that the agent keeps need a person, unlike bytecode", async () => {
  const world = await night(`mkdir -p $id; echo 1 > $id/pad.pyc; touch $id.txt
    test $round = repair || { PATH=/usr/bin; git add -A; git commit -qm Work; }`);
  for (const id of ["node_modules", "__pycache__"]) await world.enqueue(id);
  const { node_modules: packages } = await world.run(1);
  assert.equal(packages.state, "needs-person");
  assert.match(packages.reason, /has kept node_modules/);
  assert.deepEqual(world.files(), ["__pycache__.txt", "agentq.json", "list"]);
});

scenario("no job lands without a file that its agent keeps", async () => {
  const world = await night(`touch $id; case $id:$round in
    library:*) cp /bin/true lib.so ;;
    ignored:repair) echo .netrc > .gitignore ;;
    *) echo "machine example.com" > .netrc; PATH=/usr/bin git add .netrc ;;
  esac
  test $id:$round != kept:repair || PATH=/usr/bin git reset -q`);
  for (const id of ["library", "kept", "ignored"]) await world.enqueue(id);
  const { kept } = await world.run(1);
  assert.equal(kept.state, "needs-person");
  assert.match(kept.reason, /has kept \.netrc/);
  assert.deepEqual(world.files(), [
    ".gitignore",
    "agentq.json",
    "ignored",
    "lib.so",
    "library",
    "list",
  ]);
  assert.equal(world.runs().length, 6);
});

scenario("a finding goes back to the agent, and is never accepted", async () => {
  const key = `ghp_${"a1B2c3D4e5F6".repeat(3)}`;
  const world = await night(`case $id:$round in
    fixed:repair) case $text in *"agentq "*) ;; *"would publish"*) echo clean > fixed ;; esac ;;
    *) echo "token = ${key}" > $id ;;
  esac`);
  await world.enqueue("fixed");
  await world.enqueue("kept");
  await world.enqueue("title", `Use ${key}`);
  const jobs = await world.run(1, "--repairs", "1");
  assert.deepEqual(world.runs(), ["fixed job", "fixed repair", "kept job", "kept repair"]);
  assert.deepEqual([await world.keys(), world.show("fixed")], [["fixed"], "clean"]);
  assert.match(jobs.title.reason, /has a secret/);
  assert.equal(jobs.kept.state, "needs-person");
  const asked = await world.follow(jobs.kept.command);
  const answer = /agentq submit [^\n]*--accept[^\n]*/.exec(asked.stderr);
  assert.equal((await world.follow(answer?.[0] ?? assert.fail(asked.stderr))).status, 0);
  await runJson(world.ada, ["queue", "failed", "retry", "night", "kept"]);
  assert.equal((await world.run()).kept.outcome, "landed-earlier");
});

scenario("edits after the agent's own submit are reported, and a used id is refused", async () => {
  const world = await night(
    `echo $id > $id; if test $id = more; then agentq submit -m Own; echo late > late; fi`,
  );
  await world.enqueue("more");
  await world.enqueue("used");
  const { more } = await world.run(1);
  assert.equal(more.outcome, "incomplete");
  assert.match((await world.follow(more.command)).stdout, /agentq submit/);
  await world.enqueue("used", "Another job");
  assert.match((await world.run(1)).used.reason, /has used this id/);
  assert.equal(world.runs().length, 2);
});

scenario("a run ends when only a cycle or an approval holds the other jobs", async () => {
  const world = await night("echo $id > $id", { settings: { review: ["/risky"] } });
  const after = { a: "b", b: "a", later: "risky", orphan: "nobody" };
  await world.enqueue("risky");
  for (const [id, key] of Object.entries(after)) await world.enqueue(id, `Do it\nAfter: ${key}`);
  const jobs = await world.run(1);
  assert.deepEqual(["risky", ...Object.keys(after)].map((id) => jobs[id].outcome), [
    ...["approval", "unfinished", "unfinished", "unfinished", "dead-letter"],
  ]);
  assert.deepEqual(world.runs(), ["risky job"]);
});

scenario("a job outlasts a broken branch without a repair", async () => {
  const world = await night("echo $id > $id");
  pushOutside(world.origin, { broken: "" });
  await world.enqueue("a");
  assert.match((await world.run(1)).a.reason, /a repair of the branch/);
  git(world.ada.dir, "pull", "-q");
  git(world.ada.dir, "rm", "-q", "broken");
  await runJson(world.ada, ["submit", "-m", "Mend the branch"]);
  await world.run();
  assert.deepEqual([world.runs(), world.show("a")], [["a job"], "a"]);
});

scenario("the library takes the most urgent queue first", async () => {
  const world = await night("echo $id > $id");
  process.env.MARKS = world.marks;
  const backend = await openBackend(`sqlite:${join(tempDir(), "jobs.db")}`, { create: true });
  for (const id of ["low", "high"]) {
    await backend.create(id);
    await backend.enqueue(id, [{ id, data: new TextEncoder().encode(`Do ${id}`) }]);
  }
  const options = { repo: world.ada.dir, state: world.ada.state, worker: { untilEmpty: true } };
  await assert.rejects(runJobs(backend, "low", [], options), { code: "usage" });
  const { ok } = await runJobs(backend, ["high", "low"], [world.program], options);
  await backend.close();
  assert.deepEqual([ok, world.runs()], [true, ["high job", "low job"]]);
});

scenario("an agent may submit, wait and repair by itself, as AGENTS.md teaches", async () => {
  const world = await night(
    `echo $id >> $id
    case $id:$round in
      waits:job) agentq submit -m Waits ;;
      repairs:job) touch broken; agentq submit -m Repairs; rm broken; agentq submit -m Repairs ;;
      forgets:job) touch broken; agentq submit -m Forgets; rm broken ;;
      leaves:job) touch broken; agentq submit -m Leaves; true ;;
      leaves:repair) rm broken ;;
    esac`,
    { settings: { method: "squash" } },
  );
  const ids = ["forgets", "leaves", "repairs", "waits"];
  for (const id of ids) await world.enqueue(id);
  await world.run(0, "--repairs", "1");
  assert.deepEqual(await world.keys(), ids);
  assert.deepEqual(world.runs().filter((line) => line.endsWith(" repair")), ["leaves repair"]);
});

scenario("a repair without an edit, or that keeps failing, ends as a dead letter", async () => {
  const world = await night(
    "case $id:$round in *:job) echo $id > broken ;; fails:*) exit 1 ;; esac",
  );
  for (const id of ["idle", "fails"]) await world.enqueue(id);
  const { idle, fails } = await world.run(1, "--max-attempts", "2");
  assert.deepEqual([idle.outcome, fails.outcome], ["dead-letter", "dead-letter"]);
  for (const key of ["idle", "fails"]) {
    const { needs, claimedBy } = await runJson(world.ada, ["status", "--key", key]);
    assert.deepEqual([key, needs, claimedBy], [key, "repair", null]);
  }
});

const WITH_GIT = "PATH=$PATH:/usr/bin; set -e";

scenario("a job whose id has landed before is a dead letter, whatever its text", async () => {
  const world = await night(
    `${WITH_GIT}; echo $id > $id; test $id = same || { git add -A; git commit -qm Own; }`,
  );
  for (const id of ["same", "own"]) await world.enqueue(id);
  await world.run();
  await world.enqueue("same");
  await world.enqueue("own", "Another job");
  const { same, own } = await world.run(1);
  assert.deepEqual([same.outcome, own.outcome], ["dead-letter", "dead-letter"]);
  assert.equal((await world.follow(own.command)).status, 0);
  assert.equal(world.runs().length, 2);
});

scenario("a job inherits no settings, hooks or hidden files", async () => {
  const world = await night(`${WITH_GIT}; case $id in
    a) mkdir docs; echo docs/ >> .git/info/exclude; touch docs/notes
       echo 'exit 1' > .git/hooks/pre-commit; chmod +x .git/hooks/pre-commit
       git config user.name Bot; git config core.hooksPath .git/hooks; exit 65 ;;
    b) test "$(git config core.hooksPath)" != .git/hooks; mkdir docs; touch docs/guide ;;
    c) git update-index --assume-unchanged list; exit 65 ;;
    d) echo 1 > list ;;
  esac`);
  for (const id of ["a", "b", "c", "d"]) await world.enqueue(id);
  await world.run(1, "--max-attempts", "1");
  assert.equal(git(world.origin.dir, "ls-tree", "-r", "--name-only", "main", "docs"), "docs/guide");
  assert.equal(world.show("list"), "1");
  assert.doesNotMatch(git(world.origin.dir, "log", "--format=%an", "main"), /Bot/);
});

scenario("a job finds no ignored file or folder of an earlier one", async () => {
  const world = await night(`set -e; case $id in
    a) printf '*.local\\nout\\n' > .gitignore; mkdir -p out/empty src; touch old.local src/code src/x.local ;;
    b) test ! -e out; test ! -e src/x.local; test -e src/code; echo other > .gitignore; echo b > new.local ;;
  esac`);
  for (const id of ["a", "b"]) await world.enqueue(id);
  await world.run(0, "--max-attempts", "1");
  assert.equal(git(world.origin.dir, "ls-tree", "--name-only", "main", "old.local"), "");
  assert.equal(world.show("new.local"), "b");
});

scenario("a job inherits no link at a tracked path, and no worktree", async () => {
  const world = await night(`${WITH_GIT}; case $id in
    a) mkdir data; touch data/old; echo out > .gitignore; git worktree add -q --detach out ;;
    b) git worktree add -q --detach out; rm -r data; ln -s ${tempDir()} data; exit 65 ;;
    c) echo new > data/new; touch other ;;
  esac`);
  for (const id of ["a", "b", "c"]) await world.enqueue(id);
  const { b } = await world.run(1, "--max-attempts", "1");
  assert.match(b.reason, /65/);
  assert.equal(world.show("data/new"), "new");
});

scenario("with the default state directory, no check runs below a hidden folder", async () => {
  const where = join(tempDir(), "where");
  const env = { HOME: tempDir(), AGENTQ_STATE: undefined, XDG_STATE_HOME: undefined };
  const world = await night("echo $id > $id", { check: `pwd > ${where}`, env });
  await world.enqueue("a");
  await world.run();
  assert.match(readFileSync(where, "utf8"), /\/agentq-checkouts\//);
});

scenario("a repair may add an ignored file that its own job has made", async () => {
  const world = await night(`${WITH_GIT}; case $round in
    job) echo data > .gitignore; echo own > data; touch broken ;;
    repair) git add -f data; rm broken ;;
  esac`);
  await world.enqueue("a");
  await world.run();
  assert.equal(world.show("data"), "own");
});
