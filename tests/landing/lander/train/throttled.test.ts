/** A host that limits pushes delays the queue, and does nothing else to it. All times are virtual. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { size } from "../../../helpers/size.ts";
import { createThrottledFleet } from "./throttled-fleet.ts";
import { join } from "node:path";
import { landerLiveness } from "../../../../src/landing/queue/lease/lander-liveness.ts";
import { tempDir } from "../../../helpers/git.ts";
import { renewalAge } from "../../../../src/landing/lander/train/claims.ts";

const MINUTE = 60_000;
const SIX = ["a", "b", "c", "d", "e", "f"];
const reasons = (results) => results.map(({ reason }) => reason);
const takeovers = ({ messages }) => messages.filter((text) => text.includes("taking over"));

for (let seed = 1; seed <= size(1, 10); seed++) {
  test(`six agents land within five minutes at six pushes a minute (seed ${seed})`, async () => {
    const { clock, limits, burst, count } = createThrottledFleet(seed);
    limits.perMinute = 6;
    assert.deepEqual(reasons(await burst(SIX)), SIX.map(() => "landed"));
    assert.ok(count("throttled") > 0);
    assert.ok(clock.monotonic() < 5 * MINUTE, `${clock.monotonic()} ms`);
  });

  test(`only the bad ticket is refused at two pushes a minute (seed ${seed})`, async () => {
    const { limits, burst } = createThrottledFleet(seed);
    limits.perMinute = 2;
    const [first, bad, last] = await burst(["a", "bad", "c"]);
    assert.deepEqual([first.reason, bad.agentq.blame, last.reason], ["landed", "ticket", "landed"]);
  });

  for (const parallel of [1, 8]) {
    for (const namesPause of [true, false]) {
      const name = JSON.stringify({ parallel, namesPause, seed });
      test(`a quarter of an hour without pushes repeats no run: ${name}`, async () => {
        const { fleet, clock, limits, burst, count } = createThrottledFleet(seed, { parallel });
        void clock.sleep(20_000).then(() =>
          Object.assign(limits, { namesPause, closedUntil: 15 * MINUTE })
        );
        assert.deepEqual(reasons(await burst(["a", "b"])), ["landed", "landed"]);
        assert.deepEqual(fleet.started.map(({ subject }) => subject.last), [0, 1]);
        if (namesPause) assert.deepEqual(takeovers(fleet), []);
        assert.ok(count("throttled") < (namesPause ? 5 : 60), `${count("throttled")} attempts`);
      });
    }
  }
}

test("a waiter whose ticket was throttled checks it without a claim", async () => {
  const { limits, burst, count } = createThrottledFleet(1, {}, 30_000);
  limits.closedUntil = 20_000;
  assert.deepEqual(reasons(await burst(["a"])), ["landed"]);
  assert.deepEqual([count("throttled"), count("lane")], [1, 0]);
});

for (const parallel of [1, 8]) {
  test(`a holder that dies during a pause is replaced (parallel ${parallel})`, async () => {
    const { fleet, clock, limits, submit } = createThrottledFleet(1, { parallel });
    void submit("victim");
    void clock.sleep(20_000).then(() => {
      limits.closedUntil = 3 * MINUTE;
      fleet.world.kill("victim");
    });
    assert.equal((await fleet.run(submit("other", 3000))).reason, "landed");
    assert.equal(takeovers(fleet).length, 1);
    assert.ok(clock.monotonic() < (parallel === 1 ? 6 : 4) * MINUTE, `${clock.monotonic()} ms`);
  });
}

for (const isStuck of [false, true]) {
  const name = isStuck
    ? "a suspended neighbour holds a landing up only briefly"
    : "two waiters of one clone do not race to claim or publish";
  test(name, async () => {
    const { fleet, clock, pushes, burst } = createThrottledFleet(1);
    await burst(["a", "b"]);
    const directory = join(tempDir(), "landers", "queue");
    const machine = fleet.machine("c", { runMs: 30_000 });
    const ticket = await fleet.run(fleet.submit("c", "c", { submitter: "elsewhere" }));
    const [before, began] = [pushes.length, clock.monotonic()];
    const suspended = landerLiveness(directory);
    if (isStuck) suspended.show("c-9-0123456789ab");
    await fleet.run(Promise.all((isStuck ? [0] : [0, 1]).map(async (pid) => {
      await clock.sleep(pid * 300);
      const signs = landerLiveness(directory, () => null);
      await fleet.wait(`c-${pid}-0123456789ab`, machine, ticket, { signs });
    })));
    suspended.hide();
    assert.deepEqual(pushes.slice(before).map(({ purpose }) => purpose), [
      "lane",
      "result",
      "release",
    ]);
    assert.ok(clock.monotonic() - began < 40_000);
  });
}

test("a claim is not renewed just before its run ends", () => {
  const ageFor = (runMs) => renewalAge({ startedAt: 0, at: 1000 }, runMs, 2 * MINUTE);
  assert.deepEqual([MINUTE, 10 * MINUTE].map(ageFor), [80_000, MINUTE]);
});
