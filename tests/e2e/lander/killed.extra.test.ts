/** When a lander is killed, suspended or loses the lock, another finishes its work exactly once. */
import assert from "node:assert/strict";
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import {
  type Agent,
  agentCommit,
  makeAgent,
  run,
  runJson,
  start,
  toolPath,
} from "../harness/agent.ts";
import { readChain, results } from "../harness/chains.ts";
import {
  countCalls,
  DURABLE_CALLS,
  killAtCall,
  makeGate,
  onRef,
  spread,
  suspendOutsideRefLocks,
} from "../harness/faults.ts";
import { assertLandedAlone } from "../harness/landing-laws.ts";
import { checkLaws } from "../harness/laws.ts";
import {
  installHooks,
  logLines,
  makeOrigin,
  setHook,
  type TestOrigin,
  tipOf,
  verifyCommand,
} from "../harness/origin.ts";
import { scenario, sleep } from "../harness/scenario.ts";
import { onlyWithInit } from "../harness/settings.ts";
import { overBoth, overOne } from "../harness/transports.ts";

const SHORT = { AGENTQ_LEASE_TTL: "1" };

/** An origin with one ticket that needs a merge, an agent to land it and one to take over. */
async function queued(
  make: (options?: object) => TestOrigin,
  then = ":",
): Promise<{ origin: TestOrigin; lander: Agent; rescuer: Agent }> {
  const origin = make();
  const first = makeAgent(origin);
  const second = makeAgent(origin);
  const lander = makeAgent(origin, { env: SHORT });
  const rescuer = makeAgent(origin, { env: SHORT });
  agentCommit(first, { "first.txt": "1\n" });
  agentCommit(second, { "second.txt": "2\n" });
  assert.equal((await runJson(first, ["submit"])).outcome, "landed");
  await runJson(second, ["submit", "--no-wait", "--verify-cmd", verifyCommand(origin, then)]);
  return { origin, lander, rescuer };
}

/** Asserts that the killed lander's ticket lands once, and that a later submit lands and unlocks. */
async function rescued(origin: TestOrigin, rescuer: Agent): Promise<void> {
  const result = await runJson(rescuer, ["wait", "1"]);
  assert.equal(result.outcome, "landed");
  assert.equal(git(origin.dir, "show", "main:second.txt"), "2");
  // A lander killed after publishing leaves the lock held until somebody needs it.
  checkLaws(origin, { killed: true, lockHeld: true });
  agentCommit(rescuer, { "third.txt": "3\n" });
  assert.equal((await runJson(rescuer, ["submit"])).outcome, "landed");
  checkLaws(origin, { killed: true });
}

overOne("https", "SIGKILL while verifying: another lander lands the ticket", async (make) => {
  const gate = makeGate();
  const { origin, lander, rescuer } = await queued(make, gate.shell);
  const running = start(lander, ["land"]);
  await gate.reached();
  running.kill("SIGKILL");
  assert.equal((await running.done).signal, "SIGKILL");
  await rescued(origin, rescuer);
  gate.open();
});

onlyWithInit(overOne)(
  "disk",
  "SIGKILL while verifying: a lander with the same state directory takes over at once",
  async (make) => {
    const gate = makeGate();
    const { origin, lander, rescuer } = await queued(make, gate.shell);
    const long = { AGENTQ_LEASE_TTL: "100000" };
    lander.env = { ...lander.env, ...long };
    const running = start(lander, ["land"]);
    await gate.reached();
    running.kill("SIGKILL");
    await running.done;
    gate.open();
    // Another machine can't tell that the holder is dead.
    const stranger = { ...rescuer, env: { ...rescuer.env, ...long } };
    assert.equal((await run(stranger, ["wait", "1", "--wait-timeout", "1"])).status, 3);
    const sharing = { ...stranger, env: { ...stranger.env, AGENTQ_STATE: lander.state } };
    const done = await run(sharing, ["wait", "1", "--json"]);
    assert.equal(done.json.outcome, "landed", done.stderr);
    assert.match(done.stderr, / has ended: taking over$/m);
    checkLaws(origin, { killed: true });
  },
);

onlyWithInit(scenario)(
  "SIGKILL while verifying: repeated short waits add up to the lease ttl and take over",
  async () => {
    const gate = makeGate();
    const { origin, lander, rescuer } = await queued(makeOrigin, gate.shell);
    const running = start(lander, ["land"]);
    await gate.reached();
    running.kill("SIGKILL");
    await running.done;
    gate.open();
    rescuer.env = { ...rescuer.env, AGENTQ_LEASE_TTL: "4", AGENTQ_POLL: "0.2" };
    let done = await start(rescuer, ["wait", "1", "--wait-timeout", "2"]).done;
    let waits = 1;
    for (; done.status === 3 && waits < 30; waits++) {
      done = await start(rescuer, ["wait", "1", "--wait-timeout", "2"]).done;
    }
    assert.equal(done.status, 0, done.stderr);
    assert.ok(waits > 1);
    checkLaws(origin, { killed: true });
  },
);

onlyWithInit(scenario)(
  "SIGKILL while verifying: the same clone lands the ticket while the orphaned check still runs",
  async () => {
    const gate = makeGate();
    const { origin, lander } = await queued(makeOrigin, gate.shell);
    const running = start(lander, ["land"]);
    await gate.reached();
    running.kill("SIGKILL");
    await running.done;
    await rescued(origin, lander);
    gate.open();
  },
);

overOne(
  "https",
  "SIGKILL before the landing is applied: another lander lands the ticket",
  async (make) => {
    const gate = makeGate();
    const { origin, lander, rescuer } = await queued(make);
    installHooks(origin, onRef("refs/heads/main", gate.shell));
    const running = start(lander, ["land"]);
    await gate.reached();
    running.kill("SIGKILL");
    await running.done;
    // An HTTP server may finish the killed lander's push before or after the takeover.
    setTimeout(gate.open, 300);
    await rescued(origin, rescuer);
  },
);

overOne(
  "https",
  "SIGKILL after the landing was applied: the ticket is not landed twice",
  async (make) => {
    const gate = makeGate();
    const { origin, lander, rescuer } = await queued(make);
    setHook(origin, "post-update", gate.shell + "\n");
    const running = start(lander, ["land"]);
    await gate.reached();
    running.kill("SIGKILL");
    await running.done;
    gate.open();
    await rescued(origin, rescuer);
  },
);

onlyWithInit(overBoth)(
  "SIGKILL while taking the lock and just after: another lander lands the ticket",
  async (make, transport) => {
    const quick = transport === "disk" ? "post-update" : "pre-receive";
    for (const hook of size([quick], ["pre-receive", "post-update"])) {
      const gate = makeGate();
      const { origin, lander, rescuer } = await queued(make);
      if (hook === "pre-receive") installHooks(origin, onRef("refs/weave/main/lock", gate.shell));
      else setHook(origin, hook, gate.shell + "\n");
      const running = start(lander, ["land"]);
      await gate.reached();
      running.kill("SIGKILL");
      await running.done;
      setTimeout(gate.open, 300);
      await rescued(origin, rescuer);
    }
  },
);

for (const state of ["prepared", "committed"]) {
  onlyWithInit(scenario)(
    `SIGKILL in the reference transaction (${state}) on disk: no lock file wedges the queue`,
    async () => {
      const gate = makeGate();
      const { origin, lander, rescuer } = await queued(makeOrigin);
      setHook(
        origin,
        "reference-transaction",
        `while read -r old new ref; do
if [ "$1" = ${state} ] && [ "$ref" = refs/heads/main ]; then ${gate.shell}; fi
done
`,
      );
      const running = start(lander, ["land"]);
      await gate.reached();
      running.kill("SIGKILL");
      await running.done;
      gate.open();
      await rescued(origin, rescuer);
    },
  );
}

scenario(
  "SIGKILL at every durable system call of a landing: another lander lands the ticket",
  async () => {
    const { origin, lander, rescuer } = await queued(makeOrigin);
    const root = tempDir();
    const copyOf = (dir: string, name: string) => {
      const copy = join(root, name);
      cpSync(dir, copy, { recursive: true });
      return copy;
    };
    const pristine = copyOf(origin.dir, "pristine.git");
    const unused = {
      lander: copyOf(lander.dir, "lander"),
      rescuer: copyOf(rescuer.dir, "rescuer"),
    };
    const { run: counted, made } = await countCalls(lander, ["land"], DURABLE_CALLS);
    assert.equal(counted.status, 0, counted.stderr);
    checkLaws(origin);
    assert.ok(made.length >= 8, `durable calls of a landing: ${made.length}`);
    const places = spread(made, 4);
    let kills = 0;
    for (const [trial, place] of places.entries()) {
      // The same queue again, with hooks that log for it alone. The ticket's verify command goes on
      // writing to the first origin's log.
      const other = { ...makeOrigin(), dir: copyOf(pristine, `${trial}.git`) };
      const judged: TestOrigin = { ...origin, dir: other.dir, movesLog: other.movesLog };
      installHooks(judged);
      const agentOn = (agent: Agent, clone: string): Agent => {
        git(clone, "config", "remote.origin.url", judged.dir);
        return { ...agent, dir: clone, env: { ...agent.env, AGENTQ_STATE: tempDir() } };
      };
      const victim = agentOn(lander, copyOf(unused.lander, `${trial}-lander`));
      const killed = await killAtCall(victim, ["land"], place);
      if (killed.signal === "SIGKILL" || killed.status === 137) kills++;
      try {
        await rescued(judged, agentOn(rescuer, copyOf(unused.rescuer, `${trial}-rescuer`)));
      } catch (error) {
        const { message } = error as Error;
        throw new Error(`killed at ${place.call} ${place.nth}: ${message}`, { cause: error });
      }
    }
    // Under a different load a run may skip some of the counted calls, but only a few.
    assert.ok(kills > places.length / 2, `${kills} of ${places.length} runs were killed`);
  },
);

onlyWithInit(scenario)(
  "SIGKILL at every durable system call of a submit: the rerun makes no second ticket",
  async () => {
    const probe = makeOrigin();
    const prober = makeAgent(probe);
    agentCommit(prober, { "a.txt": "a\n" });
    const { made } = await countCalls(prober, ["submit", "--no-wait"], DURABLE_CALLS);
    assert.ok(made.length >= 8, `durable calls of a submit: ${made.length}`);
    const places = spread(made, 4);
    let kills = 0;
    for (const place of places) {
      const origin = makeOrigin();
      const agent = makeAgent(origin);
      const candidate = agentCommit(agent, { "a.txt": "a\n" });
      const killed = await killAtCall(agent, ["submit", "--no-wait"], place);
      if (killed.signal === "SIGKILL" || killed.status === 137) kills++;
      const result = await runJson(agent, ["submit"]);
      const where = `killed at ${place.call} ${place.nth}`;
      assert.deepEqual([result.ticket, result.landed], [0, tipOf(origin)], where);
      assertLandedAlone(origin, candidate, where);
      assert.equal(results(origin).length, 1, where);
      checkLaws(origin, { killed: true });
    }
    assert.ok(kills > places.length / 2, `${kills} of ${places.length} runs were killed`);
  },
);

overOne(
  "disk",
  "SIGSTOP past the ttl while verifying: the resumed lander publishes nothing",
  async (make) => {
    const gate = makeGate();
    const origin = make();
    const sleeper = makeAgent(origin, { env: SHORT });
    const other = makeAgent(origin, { env: SHORT });
    agentCommit(sleeper, { "s.txt": "s\n" });
    agentCommit(other, { "o.txt": "o\n" });
    const asleep = start(sleeper, [
      "submit",
      "--json",
      "--verify-cmd",
      verifyCommand(origin, gate.shell),
    ]);
    await gate.reached();
    await suspendOutsideRefLocks(asleep, origin.dir);
    gate.open();
    const landed = await runJson(other, ["submit", "--verify-cmd", verifyCommand(origin)]);
    assert.deepEqual([landed.ticket, landed.outcome], [1, "landed"]);
    const before = results(origin)[0]!;
    assert.equal(before.lander, landed.lander, "the running lander landed both");
    asleep.kill("SIGCONT");
    const woken = await asleep.done;
    assert.equal(woken.status, 0, woken.stderr);
    assert.deepEqual([woken.json.ticket, woken.json.landed, woken.json.lander], [
      0,
      before.landed,
      landed.lander,
    ]);
    checkLaws(origin);
  },
);

onlyWithInit(scenario)(
  "SIGSTOP while holding the origin's ref locks: the locks are not broken and both tickets land",
  async () => {
    const gate = makeGate();
    const origin = makeOrigin();
    setHook(
      origin,
      "reference-transaction",
      `while read -r old new ref; do
if [ "$1" = prepared ] && [ "$ref" = refs/heads/main ]; then ${gate.shell}; fi
done
`,
    );
    const sleeper = makeAgent(origin, { env: SHORT });
    const other = makeAgent(origin, { env: SHORT });
    agentCommit(sleeper, { "s.txt": "s\n" });
    agentCommit(other, { "o.txt": "o\n" });
    const asleep = start(sleeper, ["submit", "--json"]);
    await gate.reached();
    asleep.kill("SIGSTOP");
    gate.open();
    const waiting = start(other, ["submit", "--json"]);
    await sleep(2500);
    assert.equal(tipOf(origin), origin.initial);
    asleep.kill("SIGCONT");
    const [one, two] = await Promise.all([asleep.done, waiting.done]);
    assert.equal(one.status, 0, one.stdout + one.stderr);
    assert.equal(two.status, 0, two.stdout + two.stderr);
    checkLaws(origin);
  },
);

overOne(
  "disk",
  "a live lander keeps the lock during a check that outlasts the ttl",
  async (make) => {
    const origin = make();
    const slow = makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "2" } });
    const waiter = makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "2" } });
    agentCommit(slow, { "s.txt": "s\n" });
    agentCommit(waiter, { "w.txt": "w\n" });
    const gate = makeGate();
    const landing = start(slow, [
      "submit",
      "--json",
      "--verify-cmd",
      verifyCommand(origin, `${gate.shell}; sleep 6`),
    ]);
    await gate.reached();
    gate.open();
    const waiting = start(waiter, ["submit", "--json"]);
    const [one, two] = await Promise.all([landing.done, waiting.done]);
    assert.equal(one.status, 0, one.stderr);
    assert.equal(two.status, 0, two.stderr);
    assert.equal(
      logLines(origin.verifyLog).filter((line) => line.startsWith("start 0 ")).length,
      1,
    );
    const holder = one.json.lander;
    const chain = readChain(origin, "lock").map((entry) => entry.message);
    const last = chain.findLastIndex((entry) => entry.holder === holder);
    assert.ok(
      chain.slice(0, last + 1).every((entry) => entry.by === holder),
      "taken over while alive",
    );
    assert.ok(last >= 4, `renewed while verifying: ${last}`);
    checkLaws(origin);
  },
);

onlyWithInit(overOne)(
  "https",
  "several submits that compete for a stale lock all land",
  async (make) => {
    const gate = makeGate();
    const { origin, lander } = await queued(make, gate.shell);
    const running = start(lander, ["land"]);
    await gate.reached();
    running.kill("SIGKILL");
    await running.done;
    const waiters = [1, 2, 3].map(() => makeAgent(origin, { env: SHORT }));
    const runs = await Promise.all(waiters.map((agent, i) => {
      agentCommit(agent, { [`w${i}`]: `${i}\n` });
      return run(agent, ["submit", "--json", "--verify-cmd", verifyCommand(origin)]);
    }));
    gate.open();
    for (const result of runs) assert.equal(result.status, 0, result.stdout + result.stderr);
    checkLaws(origin, { killed: true });
  },
);

scenario("SIGINT and SIGTERM release the lock and exit 130 and 143", async () => {
  for (const [signal, status] of [["SIGINT", 130], ["SIGTERM", 143]] as const) {
    const gate = makeGate();
    const { origin, lander, rescuer } = await queued(makeOrigin, gate.shell);
    // With this ttl, the next lander gets the lock only if it was released.
    const running = start(lander, ["land", "--json"], { env: { AGENTQ_LEASE_TTL: "3600" } });
    await gate.reached();
    running.kill(signal);
    const stopped = await running.done;
    const { error } = JSON.parse(stopped.stdout.trim().split("\n").at(-1)!);
    assert.deepEqual([stopped.status, error.code], [status, "interrupted"]);
    const result = await runJson(rescuer, ["wait", "1"], 0, { env: { AGENTQ_LEASE_TTL: "3600" } });
    assert.equal(result.outcome, "landed");
    checkLaws(origin);
    gate.open();
  }
});

onlyWithInit(scenario)("a ticket lands with no git on PATH", async () => {
  assert.ok(!readdirSync(toolPath()).some((name) => name.startsWith("git")));
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  agentCommit(agent, { "a.txt": "a\n" });
  const result = await runJson(agent, [
    "submit",
    "--verify-cmd",
    "command -v git && exit 1; exit 0",
  ]);
  assert.equal(result.outcome, "landed");
  checkLaws(origin, { foreignVerify: true });
});
