/** What the owner of a night can see and steer: blocked agents, usage limits, the cap, and the morning. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { openBackend, openClient, runStatus } from "../../../mod.ts";
import { tempDir, write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { makeGate } from "../harness/faults.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

const TOKEN = `ghp_${"a1B2c3D4e5F6".repeat(3)}`;

scenario("a blocked agent lands nothing, and goes on with its edits and the answer", async () => {
  const world = await night(`case $id:$round:$text in
    *"Use 8080"*) case $prompt in *"Which port"* | *own*) ;; *) exit 65 ;; esac
      test -e half-$id || exit 65; rm -f broken; echo 8080 > port-$id; exit ;;
    late:job:*) touch broken; exit ;;
  esac
  touch half-$id; test $id != own || agentq submit -m own --no-wait
  echo "Which port?" > .agentq-blocked`);
  const ids = ["late", "early", "own"];
  for (const id of ids) await world.enqueue(id);
  const jobs = await world.run(1);
  await run(world.ada, ["land"]);
  assert.deepEqual(world.files(), ["agentq.json", "list"]);
  assert.equal((await runJson(world.ada, ["status", "--key", "late"])).claimedBy, null);
  for (const id of ids) {
    assert.deepEqual([jobs[id].outcome, jobs[id].blocked], ["dead-letter", "Which port?"]);
    const answered = await world.follow(jobs[id].command.replace("ANSWER", "'Use 8080'"));
    assert.equal(answered.status, 0, answered.stderr);
  }
  await world.run();
  const made = ids.flatMap((id) => [`half-${id}`, `port-${id}`]);
  assert.deepEqual(world.files(), ["agentq.json", "list", ...made].sort());
  assert.deepEqual(world.clones(), []);
});

scenario("a usage limit costs no job and no edits, and the night goes on", async () => {
  const world = await night(`if test $id != first; then
      once edited && echo early > early
      # Only after a clean attempt at the first job does a second one show the limit.
      test -e $MARKS/limit1 && once enqueued && agentq queue enqueue night "Do b" --id b
      for n in 1 2 3 4; do once limit$n && { echo "Limit reached"; exit 1; }; done
    fi; reuse; touch $id`);
  for (const id of ["first", "a"]) await world.enqueue(id);
  await world.run(0, "--max-attempts", "3", "--backoff", "0.2");
  assert.deepEqual(world.files(), ["a", "agentq.json", "b", "early", "first", "list"]);
});

scenario(
  "an agent that never works ends the run, and bad jobs die once another works",
  async () => {
    const world = await night(`test $id = good || { echo "Please log in"; exit 1; }; touch good`);
    for (const id of ["a", "b"]) await world.enqueue(id);
    const { status, stderr, json } = await world.startRun("--max-attempts", "2").done;
    assert.deepEqual([status, json.jobs.map((job) => job.outcome)], [1, [
      "unfinished",
      "unfinished",
    ]]);
    assert.match(stderr, /the run has ended, .*Please log in/);
    await world.enqueue("good");
    const { a, b, good } = await world.run(1, "--max-attempts", "2");
    assert.deepEqual([a, b, good].map((job) => job.outcome), [
      "dead-letter",
      "dead-letter",
      "landed",
    ]);
  },
);

scenario("the attempt after a failure begins clean, with a patch of the failed one", async () => {
  const world = await night(`PATH=$PATH:/usr/bin
    if once first; then echo one > saved; git add saved; git commit -qm Save; echo two > draft; head -c 9 /dev/zero > binary; exit 1; fi
    test ! -e draft || exit 65
    case $prompt in *.agentq-earlier.patch*) git apply .agentq-earlier.patch ;; esac`);
  await world.enqueue("a");
  await world.run();
  assert.deepEqual(world.files(), ["agentq.json", "draft", "list", "saved"]);
  assert.deepEqual(world.clones(), []);
});

for (const round of ["job", "repair"]) {
  scenario(`a lone ${round} dies at a limit, and its retry can reuse its edits`, async () => {
    const world = await night(
      `test $round = job && test ${round} = repair -a $id = a && { touch broken; exit; }
      once edited && touch early
      test -e $MARKS/lifted || { echo "Limit reached"; exit 1; }
      test $id = b || { test ! -e early && PATH=/usr/bin git apply .agentq-earlier.patch; } || exit 65
      rm -f broken; touch $id`,
    );
    await world.enqueue("a");
    if (round === "job") await world.enqueue("b", "Do b\nAfter: a");
    const { a, b } = await world.run(1, "--max-attempts", "3");
    if (b) assert.match(b.reason, /after a, which has failed/);
    else assert.equal((await runJson(world.ada, ["status", "--key", "a"])).claimedBy, null);
    write(world.marks, "lifted", "");
    await world.follow(a.command);
    await world.run();
    assert.deepEqual(world.files(), ["a", "agentq.json", ...b ? ["b"] : [], "early", "list"]);
  });
}

scenario("jobs that fail last get a verdict, and keep their edits", async () => {
  const world = await night(`once $id && touch half-$id
    test $id = good -o -e $MARKS/lifted || { echo "Limit reached"; exit 1; }; reuse`);
  const ids = ["a", "b", "c", "d"];
  for (const id of ["good", ...ids]) await world.enqueue(id);
  const jobs = await world.run(1, "--backoff", "0.02");
  write(world.marks, "lifted", "");
  for (const id of ids) {
    assert.equal(jobs[id].outcome, "dead-letter");
    assert.match(jobs[id].reason, /Limit reached/);
    await world.follow(jobs[id].command);
  }
  await world.run();
  assert.equal(world.files().filter((file) => file.startsWith("half-")).length, 5);
});

scenario("jobs at a limit are shown at once", async () => {
  const gate = makeGate();
  const world = await night(`test $id = good && { touch good; exit; }
    for n in 1 2 3; do once limit$n && { echo "Limit reached"; exit 1; }; done
    once gate && { ${gate.shell}; }; touch $id`);
  for (const id of ["good", "a", "b"]) await world.enqueue(id);
  const worker = world.startRun("--backoff", "1");
  await gate.reached();
  const why = "the agent fails on every job, .* UTC: exit status 1: Limit reached";
  const table = (await run(world.ada, ["run", "night", "--status"])).stdout;
  assert.match(table, new RegExp(`^waiting +Do [ab] .*\\n +${why}$`, "m"));
  const { problems } = await runJson(world.ada, ["status"]);
  assert.deepEqual(problems.map(({ code }) => code), ["job-waiting"]);
  assert.match(problems[0].message, new RegExp(`\\(Do [ab]\\): waiting: ${why}`));
  gate.open();
  assert.equal((await worker.done).status, 0);
});

scenario("the cap counts the starts that fail", async () => {
  const world = await night("exit 1");
  for (const id of ["a", "b", "c"]) await world.enqueue(id);
  await world.run(1, "--max-runs", "4", "--backoff", "0.02");
  assert.equal(world.runs().length, 4);
});

scenario("jobs that each fail once with edits start clean", async () => {
  const world = await night("once $id && { touch half-$id; exit 1; }; touch $id");
  for (const id of ["a", "b"]) await world.enqueue(id);
  await world.run(0, "--backoff", "2");
  assert.deepEqual(world.files(), ["a", "agentq.json", "b", "list"]);
});

scenario("a job that is interrupted goes on with its edits", async () => {
  const gate = makeGate();
  const world = await night(`if once first; then touch early; ${gate.shell}; fi; touch late`);
  await world.enqueue("a");
  const worker = world.startRun("--grace", "0");
  await gate.reached();
  worker.kill("SIGTERM");
  await worker.done;
  await world.run();
  assert.deepEqual(world.files(), ["agentq.json", "early", "late", "list"]);
});

scenario("the dependant of a blocked job says so", async () => {
  const world = await night("echo Why > .agentq-blocked");
  await world.enqueue("a");
  await world.enqueue("b", "Do b\nAfter: a");
  assert.match((await world.run(1)).b.reason, /after a, which is blocked\. A retry of a brings/);
});

scenario("the night is shown while it runs and afterwards, and ends at its cap", async () => {
  const gate = makeGate();
  const address = `sqlite:${join(tempDir(), "jobs.db")}`;
  const world = await night(
    `printf '<b>words\\007 of %s ${TOKEN}\\n' $id; touch new-$id
    case $id in good) ${gate.shell} ;; bad) exit 65 ;; late) touch broken ;; esac`,
    { env: { AGENTQ_BACKEND: address } },
  );
  const { ada } = world;
  for (const id of ["good", "bad", "late", "never"]) await world.enqueue(id);
  const worker = world.startRun("--max-runs", "3", "--verbose");
  await gate.reached();
  const live = await runJson(ada, ["run", "night", "--status"]);
  assert.deepEqual(live.jobs.map((job) => job.stage), ["working", "waiting", "waiting", "waiting"]);
  assert.deepEqual(live.jobs.map((job) => job.title), ["Do good", "Do bad", "Do late", "Do never"]);
  gate.open();
  const { status, stderr } = await worker.done;
  assert.deepEqual([status, world.runs()], [1, ["good job", "bad job", "late job"]]);
  assert.match(stderr, /^\[Do bad\] <b>words\\x07 of bad …$/m);

  const table = (await run(ada, ["run", "night", "--status"])).stdout;
  assert.match(
    table,
    /^failed +Do bad .*\n +exit status 65[^]*<b>words\\x07 of bad …\n.* bad\n\n/m,
  );
  assert.match(
    table,
    /^landed +Do good +1 file +\+0 -0\nwaiting +Do late\n.* only 3 times\n[^]*Do never$/m,
  );
  const backend = await openBackend(address);
  const settings = { repo: ada.dir, state: ada.state };
  const [bad] = (await runStatus(backend, "night", { ...settings, id: "ba" })).jobs;
  assert.deepEqual([bad.newFiles, bad.lastWords], [["new-bad"], "<b>words\x07 of bad …"]);

  const { problems } = await runJson(ada, ["status"]);
  const shown = await world.follow(problems.find(({ code }) => code === "job-failed").command);
  assert.ok(shown.stdout.includes(bad.log), shown.stdout + shown.stderr);
  const out = join(tempDir(), "page.html");
  const client = await openClient(settings);
  await client.report({ out });
  const page = fs.readFileSync(out, "utf8");
  assert.match(page, /The night: \d of 4 jobs landed[^]*&#60;b&#62;words\ufffd of bad/);
  const log = fs.readFileSync(bad.log, "utf8");
  for (const text of [stderr, table, shown.stdout, page, log]) assert.ok(!text.includes(TOKEN));
  await backend.failed.prune("night");
  assert.deepEqual((await client.status()).problems.map(({ code }) => code), ["needs-repair"]);
  await Promise.all([client.close(), backend.close()]);

  assert.equal((await runJson(ada, ["show", "--key", "good"])).result.outcome, "landed");
  await runJson(ada, ["revert", "--key", "good"]);
  assert.deepEqual(world.files(), ["agentq.json", "list"]);
  const [good] = (await runJson(ada, ["run", "night", "good", "--status"])).jobs;
  assert.deepEqual([good.state, good.reason], ["removed", "its task is reverted"]);
  assert.match((await run(ada, ["revert", "0", "--key", "good"])).stderr, /either/);
});
