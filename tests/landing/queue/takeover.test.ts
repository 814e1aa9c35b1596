/** When a waiter takes over the lock, depending on what it knows of the holder's liveness. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { landQueue } from "../../../src/landing/lander/loop/land-queue.ts";
import { holderOf } from "../../../src/landing/queue/lease/held-lock.ts";
import type { LanderLiveness } from "../../../src/landing/queue/lease/lander-liveness.ts";
import { acquireLock } from "../../../src/landing/queue/lease/lock.ts";
import { readSnapshot } from "../../../src/landing/queue/chain/snapshot.ts";
import { chainCommit } from "../chain-fixture.ts";
import { LOCK, scene } from "../scene.ts";

const TTL = 120_000;

type Life = ReturnType<LanderLiveness["ask"]>;

/** Sets up a ticket, a lock held by the idle lander "old", and a waiter that knows `known` of it. */
async function waiting(known: { life: Life; seen?: number; ttl?: number }) {
  const made = await scene();
  const { queue, world, run, submit, duty } = made;
  await submit("one");
  const clock = world.clock("old");
  // The lock is never renewed, as if its process had died.
  const held = await acquireLock(queue, await readSnapshot(queue), {
    clock,
    me: "old",
    ttl: known.ttl ?? TTL,
  });
  assert.ok(held);
  world.kill("old");
  const calls: string[] = [];
  const said: string[] = [];
  const signs: LanderLiveness = {
    show: (me) => calls.push(`show ${me}`),
    hide: () => calls.push("hide"),
    leave: () => calls.push("leave"),
    tidy: () => calls.push("tidy"),
    ask: () => known.life,
    unchangedFor: (_, own) => Math.max(own, known.seen ?? 0),
  };
  const options = {
    ...duty("new"),
    ttl: TTL,
    poll: 200,
    watch: false,
    signs,
    onProgress: (text) => said.push(text),
  };
  const landing = landQueue(queue, await readSnapshot(queue), options);
  /** How the lander ends within `ms`, or else what it last said. */
  const turn = (ms = 500) =>
    run(
      Promise.race([
        landing,
        options.clock.sleep(ms).then(() => ({ why: "not-now", because: said.at(-1) })),
      ]),
    );
  return { ...made, turn, calls, said };
}

describe("a holder's lock is taken over", () => {
  for (const life of ["gone", "left"] as const) {
    test(`at once if the holder is ${life}, counting a death only if it was killed`, async () => {
      const { turn, calls, said, queue, fake } = await waiting({ life });
      assert.equal((await turn()).why, "idle");
      assert.match(said.join("\n"), /^old has ended: taking over$/m);
      assert.deepEqual(calls, ["show new", "tidy", "hide"]);
      assert.equal(holderOf((await readSnapshot(queue)).lock), null);
      const entries = [...fake.moves].filter(({ ref }) => ref.endsWith("/lock")).map((move) =>
        String(new TextDecoder().decode(fake.reader().read(move.new).data))
      );
      const deaths = entries.filter((text) => /"deaths":\s*\{"ticket":\s*0/.test(text)).length;
      assert.equal(deaths > 0, life === "gone", entries.join("\n"));
    });
  }

  test("once local processes have seen it unchanged for the ttl, if liveness is unknown", async () => {
    const short = await waiting({ life: "unknown", seen: TTL - 1 });
    assert.deepEqual(await short.turn(), { why: "not-now", because: "1 queued; old is landing" });
    assert.deepEqual(short.calls, []);
    const long = await waiting({ life: "unknown", seen: TTL });
    assert.equal((await long.turn()).why, "idle");
    assert.match(long.said.join("\n"), /^old has been quiet for 120 s: taking over$/m);
  });

  test("only after the holder's own ttl, if that is longer, but after an hour at most", async () => {
    for (const [ttl, wait] of [[3 * TTL, 3 * TTL], [1e12, 3_600_000]]) {
      const early = await waiting({ life: "unknown", ttl, seen: wait - 1 });
      assert.equal((await early.turn()).why, "not-now");
      const late = await waiting({ life: "unknown", ttl, seen: wait });
      assert.equal((await late.turn()).why, "idle");
    }
  });

  test("from a live local holder only after the waiter itself has waited for the ttl", async () => {
    const { turn, world, run, calls } = await waiting({ life: "alive", seen: 10 * TTL });
    assert.equal((await turn()).why, "not-now");
    await run(world.clock("new").sleep(TTL - 2000));
    assert.equal((await turn()).why, "not-now");
    assert.deepEqual(calls, []);
    await run(world.clock("new").sleep(1000));
    assert.equal((await turn()).why, "idle");
  });
});

test("a lander that cannot release the lock marks its liveness file as left", async () => {
  const known = { life: "alive" };
  const { turn, calls, fake } = await waiting(known);
  let landed = false;
  fake.interference.push = (updates) => {
    landed ||= updates.some(({ ref }) => ref.endsWith("/done"));
    return landed && updates.every(({ ref }) => ref.endsWith("/lock")) ? "lost-request" : "none";
  };
  known.life = "gone";
  await turn(TTL);
  assert.deepEqual(calls, ["show new", "tidy", "leave"]);
});

test("a holder renews within weave's 30 seconds once a ticket of weave's waits", async () => {
  const { queue, world, run, submit, fake } = await scene();
  const candidate = await submit("ahead");
  const clock = world.clock("me");
  const held = await acquireLock(queue, await readSnapshot(queue), { clock, me: "me", ttl: TTL });
  async function renewsWithin(ms: number): Promise<boolean> {
    const before = fake.refs.get(LOCK);
    await run(clock.sleep(ms));
    return fake.refs.get(LOCK) !== before;
  }
  assert.deepEqual([await renewsWithin(39_000), await renewsWithin(2000)], [false, true]);

  const ticket = { kind: "ticket", ticket: 1, candidate, submitter: "weave" };
  const { content } = chainCommit([fake.refs.get(queue.names.queue), candidate], ticket, 0);
  fake.refs.set(queue.names.queue, fake.write("commit", content));
  await submit("behind");
  for (let i = 0; i < 5; i++) assert.ok(await renewsWithin(16_000));
  await run(held.release());
});
