/** Runs the command of examples/slow-suite. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { git, write } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { scenario, until } from "../harness/scenario.ts";
import { processesOf } from "../harness/waiters.ts";
import { blocksOf, makeProject } from "./project.ts";

const [ROUND] = blocksOf("slow-suite");
const NEEDS_PERSON = 65;

/** These rarer cases run only under `test:long`. */
const longScenario = size(() => {}, scenario);

/** The suite fails if a `.txt` file says `bug`. Before that, its Nth run executes `~/run-N`, if there is one. */
const MAKEFILE = `test-all:
\t@echo >> ~/runs; script=~/run-$$(wc -l < ~/runs); test ! -e $$script || sh $$script
\t@! grep -H bug *.txt
`;

/** A project whose first commit is stable. */
async function setUp(settings = {}) {
  const project = makeProject({ settings, files: { Makefile: MAKEFILE, "a.txt": "fine\n" } });
  const { origin, ada, bot } = project;
  git(origin, "config", "core.logAllRefUpdates", "true");
  await bot(ROUND);
  const runs = () => fs.readFileSync(join(bot.home, "runs")).length;
  return {
    ...project,
    runs,
    /** Makes the Nth run from now execute the script. */
    onRun: (n, script) => write(bot.home, `run-${runs() + n}`, script),
    /** Lands each command's edits as a task, which is titled with the command. */
    land: (...edits) =>
      ada(
        edits.map((edit) => `${edit}; agentq submit -m '${edit}' --no-wait\n`).join("") +
          "agentq wait",
      ),
    reverted: async () =>
      (await ada.tasks()).filter(({ state }) => state === "reverted").map(({ title }) => title),
    async assertRecovers() {
      await bot(ROUND);
      assert.equal(git(origin, "rev-parse", "stable"), git(origin, "rev-parse", "main"));
      for (const commit of git(origin, "log", "-g", "--format=%H", "stable").split("\n")) {
        assert.doesNotMatch(git(origin, "grep", "-h", "", commit, "--", "*.txt"), /bug/);
      }
    },
  };
}

scenario("of ten tasks, only the bad one is reverted, although a run flakes", async () => {
  const { origin, bot, land, onRun, reverted, assertRecovers } = await setUp();
  await land(...Array.from({ length: 10 }, (_, n) => `echo ${n === 6 ? "bug" : "ok"} > ${n}.txt`));
  // The first step of the search fails on an innocent commit.
  onRun(3, "exit 1");
  await bot(ROUND, 3);
  assert.deepEqual(await reverted(), []);
  await bot(ROUND);
  assert.deepEqual(await reverted(), ["echo bug > 6.txt"]);
  assert.match(git(origin, "log", "-1", "--format=%B", "main"), /^ +\| 6\.txt:bug$/m);
  assert.equal(JSON.parse(await bot("agentq log -n 1 --json")).urgent, true);
  onRun(1, "exit 1");
  await assertRecovers();
  assert.equal(git(origin, "ls-tree", "--name-only", "stable").match(/^\d\.txt$/gm).length, 9);
});

scenario("two bad tasks are both reverted, and one that was fixed since is not", async () => {
  const { bot, land, reverted, assertRecovers } = await setUp();
  await land("echo bug 1 > b.txt", "echo bug 2 > c.txt", "rm b.txt", "echo bug 3 > d.txt");
  await bot(ROUND);
  await bot(ROUND);
  assert.deepEqual(await reverted(), ["echo bug 2 > c.txt", "echo bug 3 > d.txt"]);
  await assertRecovers();
});

scenario("a host finds no command in the log, and a missing branch is named", async () => {
  const { origin, bot, land } = await setUp();
  assert.match(await bot(`AGENTQ_BRANCH=trunk ${ROUND} 2>&1`, 64), /no branch trunk/);
  await land('printf "bug [skip ci] fixes #12\n" > b.txt');
  await bot(ROUND);
  assert.match(git(origin, "log", "-1", "--format=%B", "main"), /bug \(skip ci\) fixes \(#12\)$/m);
});

longScenario("a rebased task is tested and reverted as a whole", async () => {
  const { ada, bot, reverted, assertRecovers } = await setUp({ method: "rebase" });
  await ada(`save() { echo $1 > $2; git add .; git commit -qm $2; }
    save bug b.txt; save bug c.txt; save ok b.txt; save ok c.txt; agentq submit --title Good
    save bug d.txt; save ok e.txt; agentq submit --title Bad`);
  await bot(ROUND);
  assert.deepEqual(await reverted(), ["Bad"]);
  await assertRecovers();
});

scenario("an outage, a conflict and a direct push cause no revert", async () => {
  const { ada, bot, land, runs, onRun, assertRecovers } = await setUp();
  await land("echo ok > b.txt");
  for (const n of [1, 2, 3]) onRun(n, "exit 1");
  await bot(ROUND, 3);

  await land("echo bug > a.txt", "echo bugs > a.txt");
  assert.match(await bot(`${ROUND} 2>&1`, NEEDS_PERSON), /conflicts/);
  const before = runs();
  await bot(ROUND, NEEDS_PERSON);
  assert.equal(runs(), before);
  await land("echo ok > a.txt");
  await assertRecovers();

  await ada("echo bug > a.txt; git commit -qam Direct; git push -q");
  assert.match(await bot(`${ROUND} 2>&1`, NEEDS_PERSON), /not a recent task/);
  assert.equal((await ada.tasks()).length, 4);
});

longScenario("a refused revert is queued only once", async () => {
  const { ada, bot, land } = await setUp({ protect: ["/b.txt"] });
  await ada("echo bug > b.txt; agentq submit -m Bad --allow-protected");
  await bot(ROUND, NEEDS_PERSON);
  await land("echo ok > c.txt");
  await bot(ROUND, NEEDS_PERSON);
  assert.deepEqual((await ada.tasks()).map(({ tickets }) => tickets.length), [1, 1, 1]);
});

scenario("rounds that are killed leave one revert", async () => {
  const { origin, ada, bot, land, onRun, reverted, assertRecovers } = await setUp();
  await land("echo ok > b.txt", "echo bug > c.txt");
  const untilIdle = () => until("the round to end", () => processesOf(bot.home, "").length === 0);
  async function killWhen(what, condition) {
    const { child } = bot.start(ROUND);
    await until(what, condition);
    process.kill(-child.pid, "SIGKILL");
  }

  onRun(3, "touch ~/held; while test -e ~/held; do sleep 0.1; done");
  await killWhen("the search", () => fs.existsSync(join(bot.home, "held")));
  // The suite outlives the script, and keeps the next round out.
  await bot(ROUND, 3);
  await bot("rm ~/held; cd ~/agentq-slow-suite/*/clone/.git; touch config.lock");
  await untilIdle();

  await ada("agentq pause");
  const queue = () => git(origin, "for-each-ref", "refs/weave/**/queue");
  const before = queue();
  await killWhen("the revert's ticket", () => queue() !== before);
  await untilIdle();
  await ada("agentq resume");
  await bot(ROUND);
  assert.deepEqual(await reverted(), ["echo bug > c.txt"]);
  assert.deepEqual((await ada.tasks()).map(({ tickets }) => tickets.length), [1, 1, 1]);
  await assertRecovers();
});
