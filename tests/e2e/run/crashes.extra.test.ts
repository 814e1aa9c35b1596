/** Kills the worker of `agentq run` at each step of a job, and starts another, with and without the first one's records and clones. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { git, write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { type Gate, makeGate, onRef } from "../harness/faults.ts";
import { chainRef, installHooks, setHook } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { night } from "./world.ts";

type World = Awaited<ReturnType<typeof night>>;

const EDIT = "echo done >> work";
const FAILS_ONCE = `case $round in job) ${EDIT}; touch broken ;; repair) rm -f broken ;; esac`;

function afterPush({ origin }: World, ref: string, shell: string): void {
  setHook(origin, "post-receive", `while read old new ref; do ${onRef(ref, shell)}; done`);
}

interface Point {
  /** Sets a world up in which the worker or its child stops at the gate. */
  build(gate: string): Promise<World>;
  /** The agent's rounds in all, with the records and without them. */
  readonly rounds: readonly [string, string];
  readonly flags?: string[];
}

const withHook = (script: string, add: (world: World, gate: string) => void) => async (gate) => {
  const world = await night(script);
  add(world, gate);
  return world;
};

const POINTS: Readonly<Record<string, Point>> = {
  "during the clone": {
    build: withHook(EDIT, ({ ada, marks, origin }, gate) => {
      const script = `for last; do :; done; test ! -d ${ada.state}/jobs/*/clones || { ${gate}; }
        PATH=${process.env.PATH} exec sh -c "$last"`;
      write(marks, "ssh", script);
      ada.env.GIT_SSH_COMMAND = `sh ${marks}/ssh`;
      git(ada.dir, "config", "remote.origin.url", `ssh://localhost${origin.dir}`);
    }),
    rounds: ["job", "job"],
  },
  "while the agent runs": {
    build: (gate) => night(`echo $$ > $MARKS/pid; ${EDIT}; ${gate}`),
    rounds: ["job job", "job job"],
  },
  "after the agent, before the commit": {
    build: (gate) =>
      night(`${EDIT}; hook=.git/hooks/pre-commit
        printf '#!/bin/sh\\n%s\\n' '${gate}' > $hook; /bin/chmod +x $hook`),
    rounds: ["job", "job job"],
  },
  "after the commit, before the push": {
    build: withHook(
      EDIT,
      ({ origin }, gate) => installHooks(origin, onRef(chainRef(origin, "queue"), gate)),
    ),
    rounds: ["job", "job job"],
  },
  "after a push whose answer is lost": {
    build: withHook(EDIT, (world, gate) => afterPush(world, chainRef(world.origin, "queue"), gate)),
    rounds: ["job", "job"],
  },
  "after the agent's own submit": {
    build: (gate) => night(`${EDIT}; agentq submit -m Own --no-wait; ${gate}`),
    rounds: ["job", "job"],
  },
  "during the check": {
    build: (gate) => night(EDIT, { check: gate }),
    rounds: ["job", "job"],
  },
  "after the repair's submit": {
    build: withHook(FAILS_ONCE, (world, gate) => {
      const ifRepaired = `if /bin/grep -q repair ${world.marks}/runs; then ${gate}; fi`;
      afterPush(world, chainRef(world.origin, "queue"), ifRepaired);
    }),
    rounds: ["job repair", "job repair"],
  },
  "between the landing and the acknowledgement of the last attempt": {
    build: withHook(EDIT, (world, gate) => afterPush(world, "refs/heads/main", gate)),
    rounds: ["job", "job"],
    flags: ["--max-attempts", "1"],
  },
};

async function killAt(gate: Gate, world: World, flags: string[] = []): Promise<void> {
  // A story may have given the origin another URL, which has its own queues.
  await runJson(world.ada, ["queue", "create", "night"]);
  await world.enqueue("a");
  const worker = world.startRun(...flags);
  await gate.reached();
  worker.kill("SIGKILL");
  await worker.done;
  const pid = join(world.marks, "pid");
  if (fs.existsSync(pid)) {
    const stat = `/proc/${fs.readFileSync(pid, "utf8").trim()}/stat`;
    await until("the agent to end", () => !/\) [^Z]/.test(String(spawnSync("cat", [stat]).stdout)));
  }
  gate.open();
}

const removeRecords = ({ ada }: World) => fs.rmSync(join(ada.state, "jobs"), { recursive: true });

async function assertLandedOnce(world: World, rounds: string, work = "done"): Promise<void> {
  assert.deepEqual(await world.keys(), ["a"]);
  assert.equal(world.runs().map((line) => line.split(" ")[1]).join(" "), rounds);
  assert.equal(world.show("work"), work);
  assert.equal(await world.deadLetters(), "");
}

for (const [index, records] of ["with", "without"].entries()) {
  for (const [name, { build, rounds, flags = [] }] of Object.entries(POINTS)) {
    scenario(`killed ${name}, ${records} records`, async () => {
      const gate = makeGate();
      const world = await build(gate.shell);
      await killAt(gate, world, flags);
      if (records === "without") removeRecords(world);
      await world.run(0, ...flags);
      await assertLandedOnce(world, rounds[index]);
    });
  }

  scenario(`killed during a pause, ${records} records`, async () => {
    const world = await night(`test -e work || echo early > work
      test -e $MARKS/quota || { touch $MARKS/paused; exit 75; }; ${EDIT}; rm $MARKS/paused`);
    await world.enqueue("a");
    const worker = world.startRun("--max-attempts", "2");
    await until("the pause", () => worker.stderr().includes("the worker is paused"));
    worker.kill("SIGKILL");
    await worker.done;
    const before = world.runs().map(() => "job").join(" ");
    write(world.marks, "quota", "");
    if (records === "without") removeRecords(world);
    else write(world.clones()[0], "work", "kept\n");
    await world.run(0, "--max-attempts", "2");
    await assertLandedOnce(
      world,
      `${before} job`,
      records === "with" ? "kept\ndone" : "early\ndone",
    );
  });

  scenario(`killed right after deferring, ${records} records`, async () => {
    const world = await night(EDIT);
    await world.enqueue("b", "Do b\nAfter: a");
    await world.enqueue("a");
    const { root } = await runJson(world.ada, ["store", "check"]);
    const program = `
      import { openBackend, runJobs } from ${
      JSON.stringify(join(import.meta.dirname, "../../../mod.ts"))
    };
      const backend = await openBackend(${JSON.stringify(`store:${root}`)});
      const { settleAndDequeue } = backend;
      backend.settleAndDequeue = async (queue, endings, options) => {
        const turn = await settleAndDequeue.call(backend, queue, endings, options);
        if (endings.some(({ delayMs }) => delayMs)) process.kill(process.pid, 9);
        return turn;
      };
      await runJobs(backend, "night", [${JSON.stringify(world.program)}]);`;
    const { ada: { dir: cwd, env } } = world;
    const killed = spawnSync(process.execPath, ["-e", program], { cwd, env, timeout: 60_000 });
    assert.equal(killed.signal, "SIGKILL", String(killed.stderr));
    if (records === "without") removeRecords(world);
    await world.run();
    assert.deepEqual([await world.keys(), world.runs()], [["a", "b"], ["a job", "b job"]]);
    assert.deepEqual([world.show("work"), await world.deadLetters()], ["done\ndone", ""]);
  });
}

const amidRepair = (gate: Gate) =>
  night(`case $round in
    job) ${EDIT}; touch broken ;;
    repair) if once repair; then rm broken; ${gate.shell}; fi; test -e broken && reuse ;;
  esac`);

scenario("killed amid the last repair, which begins again with the patch", async () => {
  const gate = makeGate();
  const world = await amidRepair(gate);
  await killAt(gate, world, ["--repairs", "1"]);
  await world.run(0, "--repairs", "1");
  await assertLandedOnce(world, "job repair repair");
});

for (const where of ["here", "in another container"]) {
  scenario(
    `killed ${where} while the agent runs: its edits come back only as the patch`,
    async () => {
      const gate = makeGate();
      const world = await night(
        `if once first; then ${EDIT}; touch .git/index.lock; ${gate.shell}; fi
      test ! -e work && reuse`,
      );
      await killAt(gate, world);
      if (where !== "here") {
        // Nothing shows whether the owner of such a lock is alive.
        const clones = join(world.clones()[0], "../..");
        const [lock] = fs.readdirSync(clones).filter((name) => name.endsWith(".lock"));
        fs.rmSync(join(clones, lock), { recursive: true });
        write(clones, `${lock}/owner-in-another-container`, "");
      }
      await world.run(0, "--max-attempts", "1");
      await assertLandedOnce(world, "job job");
    },
  );
}

scenario("killed during the install, whose files do not land", async () => {
  const gate = makeGate();
  const run = `if mkdir $MARKS/first; then touch debris; ${gate.shell}; fi`;
  const world = await night(EDIT, { settings: { setup: { run, inputs: ["list"] } } });
  await killAt(gate, world);
  await world.run();
  assert.deepEqual(world.files(), ["agentq.json", "list", "work"]);
});

scenario("killed amid a repair, without records: the job takes its own claim over", async () => {
  const gate = makeGate();
  const world = await night(`case $round in
    job) ${EDIT}; touch broken ;;
    repair) rm broken; if once repair; then ${gate.shell}; fi ;;
  esac`);
  await killAt(gate, world);
  removeRecords(world);
  await world.run();
  await assertLandedOnce(world, "job repair repair");
});

scenario("killed after a job has failed: the next run reports that, and only once", async () => {
  const gate = makeGate();
  const world = await night(`test $id = a || exit 65; ${EDIT}; ${gate.shell}`);
  await world.enqueue("bad");
  await killAt(gate, world, ["--max-attempts", "1"]);
  const { a, bad } = await world.run(1, "--max-attempts", "1");
  assert.deepEqual([a.outcome, bad.outcome], ["landed", "dead-letter"]);
  assert.deepEqual(await world.run(), {});
});

scenario("killed with a queued task, and cancelled before the next run", async () => {
  const gate = makeGate();
  const world = await night(`${EDIT}; agentq submit -m Own --no-wait; ${gate.shell}`);
  await killAt(gate, world);
  await runJson(world.ada, ["queue", "cancel", "night", "a", "--running"]);
  const { status, stderr } = await world.startRun().done;
  assert.equal(status, 0, stderr);
  assert.match(stderr, /job a was removed from night\. Its clone is /);
  await run(world.ada, ["land"]);
  assert.throws(() => world.show("work"));
});

scenario("frozen past its lease, and resumed beside its replacement", async () => {
  const [first, second] = [makeGate(), makeGate()];
  const world = await night(`${EDIT}; if once one; then ${first.shell}; else ${second.shell}; fi`);
  await world.enqueue("a");
  const frozen = world.startRun("--lease", "3");
  await first.reached();
  frozen.kill("SIGSTOP");
  const replacement = world.startRun("--lease", "3");
  await second.reached();
  first.open();
  second.open();
  frozen.kill("SIGCONT");
  for (const { done } of [replacement, frozen]) {
    const { status, stdout, stderr } = await done;
    assert.equal(status, 0, stdout + stderr);
  }
  await assertLandedOnce(world, "job job");
});
