/** What the owner of a night sees of its changes, and what a job's id lets them do. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { makeGate } from "../harness/faults.ts";
import { pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

const marksOf = ({ marks }) => marks.map(({ kind, items }) => `${kind} ${items}`);

for (const method of ["merge", "squash", "rebase"]) {
  scenario(`facts mark a job, and refuse none, with the method ${method}`, async () => {
    const world = await night(
      `PATH=$PATH:/usr/bin; case $id:$round in
        honest:job) echo 1 >> list; git commit -qam One; touch honest broken ;;
        honest:repair) rm broken; echo 2 >> list; touch helper ;;
        weakens:job) touch weakens broken; echo "I have added it." ;;
        weakens:repair) case $text in *"Do not weaken"*) rm broken; echo skip > test.txt ;; esac
          echo "All tests pass." ;;
        trims:job) echo new >> tests.txt; touch broken ;;
        trims:repair) rm broken; sed -i /second/d tests.txt ;;
        deletes:job) rm old.txt; agentq submit -m "My own title" >/dev/null 2>&1 ;;
        forks:job) touch forks; sleep 60 & ;;
        asks:job) echo half >> list; echo "Which?" > .agentq-blocked ;;
      esac`,
      { settings: { method } },
    );
    pushOutside(world.origin, {
      "test.txt": "assert\n",
      "tests.txt": "first\nsecond\n",
      "old.txt": "a\nb\n",
    });
    for (const id of ["honest", "weakens", "trims", "deletes", "forks", "asks"]) {
      await world.enqueue(id);
    }
    const { stdout } = await run(world.ada, world.args([]));
    assert.match(
      stdout,
      /^landed ! +Do weakens .*\n +changed only after a failed check: test\.txt$/m,
    );
    const { jobs } = await runJson(world.ada, ["run", "night", "--status"]);
    assert.deepEqual(
      jobs.map((
        job,
      ) => [job.state, job.changes.files.map(({ path }) => path).join(), ...marksOf(job)]),
      [
        ["landed", "helper,honest,list"],
        ["landed", "test.txt,weakens", "after-failure test.txt"],
        ["landed", "tests.txt", "after-failure tests.txt"],
        ["landed", "old.txt", "deleted old.txt"],
        ["landed", "forks", "processes sleep"],
        ["needs-person", "list"],
      ],
    );
    const table = (await run(world.ada, ["run", "night", "--status"])).stdout;
    assert.match(
      table,
      /\n\nneeds a person +Do asks [^]*\n\nlanded ! +Do weakens +2 files +\+1 -1\n/,
    );
    const one = (await run(world.ada, ["run", "night", "weakens", "--status"])).stdout;
    assert.match(one, /modified test\.txt \(\+1 -1\)[^]*I have added it\.[^]*All tests pass\./);
  });
}

/** The command of an action that `--status` prints for the job. */
async function actionOf(world, id: string, words: string): Promise<string> {
  const { stdout } = await run(world.ada, ["run", "night", id, "--status"]);
  return new RegExp(`^ {2}${words}: (.*)$`, "m").exec(stdout)?.[1] ?? assert.fail(stdout);
}

async function follow(world, command: string): Promise<void> {
  const { status, stdout, stderr } = await world.follow(command);
  assert.equal(status, 0, `${command}\n${stdout}${stderr}`);
}

scenario("a job is undone and sent back with a note, twice, by its id", async () => {
  const world = await night(`case $id:$text in
    next:*) cp work next ;;
    *"Say two"*"Say three"*) echo three > work ;;
    *"was then reverted"*"Say two"*) echo two > work; touch broken; test $round = job || rm broken ;;
    *) echo one > work ;;
  esac`);
  await world.enqueue("a");
  await world.run();
  const early = await run(world.ada, ["queue", "failed", "retry", "night", "a"]);
  assert.match(early.stderr, /was not reverted/);
  for (const word of ["two", "three"]) {
    await follow(world, await actionOf(world, "a", "Undo it"));
    assert.deepEqual(world.files(), ["agentq.json", "list"]);
    if (word === "three") {
      await world.enqueue("next", "Do next\nAfter: a");
      assert.equal((await world.run(1)).next.state, "failed");
    }
    await follow(
      world,
      (await actionOf(world, "a", "Send it back")).replace("WHY", `'Say ${word}'`),
    );
    assert.equal((await world.run()).a.outcome, "landed");
    assert.equal(world.show("work"), word);
  }
  assert.equal(world.show("next"), "three");
  const { stdout } = await run(world.ada, ["run", "night", "--status", "--json"]);
  assert.deepEqual(JSON.parse(stdout).jobs.map(({ state }) => state), ["landed", "landed"]);
});

scenario("a dead letter that a person has landed and reverted is sent back", async () => {
  const world = await night(`case $text in
    *"was then reverted"*"Only the work"*) touch work ;;
    *) touch work; echo '{"verify": ":"}' > agentq.json ;;
  esac`);
  await world.enqueue("a");
  await follow(world, (await world.run(1)).a.command);
  await follow(world, await actionOf(world, "a", "Undo it"));
  await follow(
    world,
    (await actionOf(world, "a", "Send it back")).replace("WHY", "'Only the work'"),
  );
  assert.equal((await world.run()).a.outcome, "landed");
  assert.deepEqual([world.files(), await world.deadLetters()], [
    ["agentq.json", "list", "work"],
    "",
  ]);
});

scenario("the cancel of a job that needs approval names the command that declines it", async () => {
  const world = await night("touch risky", { settings: { review: ["/risky"] } });
  await world.enqueue("a");
  await world.run(1);
  const { stderr } = await world.follow("agentq queue cancel night a");
  await follow(world, /declines its change, run (.*)/.exec(stderr)[1]);
  assert.equal((await runJson(world.ada, ["run", "night", "--status"])).jobs[0].state, "removed");
  assert.notEqual((await world.follow("agentq approve --key a --yes")).status, 0);
  assert.ok(!world.files().includes("risky"));
});

scenario("a secret in a file or in its name is not kept for the review", async () => {
  const token = `ghp_${"a1B2c3D4e5F6".repeat(3)}`;
  const world = await night(`echo ${token} > ${token}; echo Why > .agentq-blocked`);
  await world.enqueue("a");
  const { a } = await world.run(1);
  const { stdout } = await world.follow("agentq report --out ~/page && /bin/cat ~/page");
  assert.match(stdout, /Why/);
  assert.ok(a.changes.fileCount === 1 && !(stdout + JSON.stringify(a.changes)).includes(token));
});

scenario("a job is approved by its id", async () => {
  const world = await night("touch risky", { settings: { review: ["/risky"] } });
  await world.enqueue("a");
  assert.deepEqual((await world.run(1)).a.changes.fileCount, 1);
  await follow(world, `${await actionOf(world, "a", "Read and approve it")} --yes`);
  assert.equal((await runJson(world.ada, ["run", "night", "--status"])).jobs[0].state, "landed");
});

scenario("status has a line while a night is running, and a job can be stopped", async () => {
  const gate = makeGate();
  const world = await night(`touch $id; test $id != b || { ${gate.shell}; }`);
  for (const id of ["a", "b", "c"]) await world.enqueue(id);
  const worker = world.startRun();
  await gate.reached();
  const line = /^the jobs of night are running: 1 of 3 jobs landed, 1 waiting, 1 working$/m;
  assert.match((await run(world.ada, ["status"])).stdout, line);
  await follow(world, await actionOf(world, "c", "Stop it"));
  gate.open();
  await worker.done;
  assert.equal((await runJson(world.ada, ["status"])).nights, undefined);
  assert.deepEqual(world.files(), ["a", "agentq.json", "b", "list"]);
});

scenario("more jobs cost the status and the report no more requests", async () => {
  const world = await night("touch $id");
  const server = await serveGit(join(world.origin.dir, ".."));
  try {
    git(
      world.ada.dir,
      "remote",
      "set-url",
      "origin",
      `${server.url}/${world.origin.dir.split("/").at(-1)}`,
    );
    // Another URL is another project.
    await runJson(world.ada, ["queue", "create", "night"]);
    const counts = [];
    for (const ids of [["a"], ["b", "c", "d", "e", "f"]]) {
      for (const id of ids) await world.enqueue(id);
      await world.run();
      for (
        const args of [["run", "night", "--status"], ["report", "--out", join(tempDir(), "page")]]
      ) {
        const before = server.log.length;
        await runJson(world.ada, args);
        counts.push(server.log.length - before);
      }
    }
    assert.ok(counts[2] <= counts[0] + 3 && counts[3] <= counts[1] + 3, String(counts));
  } finally {
    await server.close();
  }
});
