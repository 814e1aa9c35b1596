/** Batches, parallel runs and blame, one situation at a time, in simulated time. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { MAX_LANE_BYTES } from "../../../../src/landing/lander/train/lanes.ts";
import { chainCommit } from "../../chain-fixture.ts";
import { BRANCH, createFleet, TTL } from "./fleet.ts";
import { RUN_MS } from "./machine.ts";

async function queued(settings, files, base) {
  const fleet = createFleet(1, settings, base);
  for (const [i, file] of files.entries()) {
    await fleet.run(fleet.submit(`agent${i}`, `${file}-${i}`));
  }
  const clock = fleet.world.clock("test");
  const results = async () => (await fleet.chain("done")).map(({ message }) => message);
  return {
    ...fleet,
    clock,
    results,
    reasons: async () => (await results()).map(({ reason }) => reason),
    spans: () =>
      fleet.started.map(({ subject: { first, last, control } }) =>
        control ? "control" : `${first}-${last}`
      ),
    branchMoves: () => fleet.fake.moves.filter(({ ref }) => ref === BRANCH).length,
  };
}
const good = (count) => Array(count).fill("good");
const withBad = (count, ...bad) => good(count).map((file, i) => bad.includes(i) ? "bad" : file);
const FAILED = "verify command failed";

describe("a batch", () => {
  test("lands in one run and one push, and each result names its own step and the verified commit", async () => {
    const fleet = await queued({ batch: 16 }, ["good", "clash", "clash", "good"]);
    await fleet.run(fleet.land("lander", fleet.machine("lander")));
    const results = await fleet.results();
    assert.deepEqual(await fleet.reasons(), ["landed", "landed", "merge refused", "landed"]);
    assert.deepEqual(fleet.spans(), ["0-3"]);
    assert.equal(fleet.branchMoves(), 1);
    assert.deepEqual(results.map(({ tip }) => tip), [
      fleet.base,
      results[0].landed,
      results[1].landed,
      results[1].landed,
    ]);
    assert.equal(results[0].agentq.run.commit, fleet.fake.refs.get(BRANCH));
  });

  test("of 16 needs at most 8 runs wherever its bad ticket is, and refuses only that one", async () => {
    for (let bad = 0; bad < 16; bad++) {
      const fleet = await queued({ batch: 16 }, withBad(16, bad));
      await fleet.run(fleet.land("lander", fleet.machine("lander")));
      assert.deepEqual(
        await fleet.reasons(),
        good(16).map((_, i) => i === bad ? FAILED : "landed"),
      );
      assert.ok(fleet.spans().length <= 8, fleet.spans().join(" "));
      const commits = fleet.started.filter(({ subject }) => !subject.control).map(({ subject }) =>
        subject.commit
      );
      assert.equal(new Set(commits).size, commits.length, "no commit is run twice");
    }
  });

  test("shrinks after a failure and grows after passes", async () => {
    const fleet = await queued({ batch: 4 }, withBad(11, 0));
    await fleet.run(fleet.land("lander", fleet.machine("lander")));
    assert.deepEqual(fleet.spans(), ["0-3", "control", "0-1", "0-0", "1-3", "4-7", "8-10"]);
  });

  test("that the origin rejects is published ticket by ticket, and the rejected one is skipped", async () => {
    const fleet = await queued({ batch: 4 }, ["good", "secret", "good"]);
    fleet.fake.interference.push = (updates) =>
      updates.some(({ ref, new: tip }) =>
          ref === BRANCH && fleet.objects.files(tip).includes("secret-1")
        )
        ? { refuse: "no secrets" }
        : "none";
    await fleet.run(fleet.land("lander", fleet.machine("lander"), {}, { attempts: 1 }));
    assert.deepEqual(await fleet.reasons(), ["landed", "land failed", "landed"]);
  });
});

describe("parallel runs", () => {
  const waitAll = (fleet, count) =>
    fleet.run(
      Promise.all(
        good(count).map((_, i) => fleet.wait(`agent${i}`, fleet.machine(`agent${i}`), i)),
      ),
    );

  test("each waiter verifies the prefix that ends with its own ticket, at the same time", async () => {
    const fleet = await queued({ parallel: 8 }, good(8));
    await waitAll(fleet, 8);
    assert.deepEqual(
      fleet.started.map(({ machine, subject }) => `${machine} ${subject.last}`).sort(),
      good(8).map((_, i) => `agent${i} ${i}`),
    );
    assert.ok(fleet.clock.monotonic() < 2 * RUN_MS);
  });

  test("are limited by the setting across machines", async () => {
    const fleet = await queued({ parallel: 2 }, good(6));
    await waitAll(fleet, 6);
    for (const { startedAt } of fleet.started) {
      const overlapping = fleet.started.filter((run) =>
        run.startedAt <= startedAt && startedAt < run.startedAt + RUN_MS
      );
      assert.ok(overlapping.length <= 2);
    }
  });

  test("the next holder does not take the verdict of one whose push was rejected", async () => {
    const fleet = await queued({ parallel: 2 }, good(1));
    fleet.fake.interference.push = ([{ ref }]) => ref === BRANCH ? { refuse: "not you" } : "none";
    await assert.rejects(fleet.run(fleet.land("first", fleet.machine("first"))), {
      code: "push-refused",
    });
    delete fleet.fake.interference.push;
    await fleet.run(fleet.land("second", fleet.machine("second")));
    assert.deepEqual([await fleet.reasons(), fleet.spans()], [["landed"], ["0-0", "0-0"]]);
  });

  test("a malformed or oversized verdict is ignored with a warning", async () => {
    const fleet = await queued({ parallel: 2 }, good(4));
    const bad = [{ kind: "runs", v: 1, runs: [{ verdict: "yes" }] }, {
      kind: "runs",
      v: 1,
      runs: [],
      pad: "x".repeat(MAX_LANE_BYTES),
    }, {}];
    bad.forEach((message, lane) =>
      fleet.fake.refs.set(
        `refs/weave/main/spec/${lane}`,
        fleet.fake.write("commit", chainCommit([], message, 1).content),
      )
    );
    await fleet.run(fleet.land("lander", fleet.machine("lander")));
    assert.deepEqual(await fleet.reasons(), good(4).map(() => "landed"));
    assert.equal(
      fleet.messages.filter((text) => /ignoring a malformed or oversized verdict/.test(text))
        .length,
      3,
    );
  });

  test("an origin that refuses the lanes still lands, through the holder", async () => {
    const fleet = await queued({ parallel: 4 }, good(2));
    fleet.fake.interference.push = ([{ ref }]) =>
      ref.includes("/spec/") ? { refuse: "unknown ref" } : "none";
    await waitAll(fleet, 2);
    assert.deepEqual(await fleet.reasons(), ["landed", "landed"]);
  });

  test("with the default settings the holder trusts no other machine", async () => {
    const parallel = await queued({ parallel: 2 }, good(1));
    await parallel.run(parallel.wait("other", parallel.machine("other"), 0, { timeout: 1000 }));
    const lane = parallel.fake.refs.get("refs/weave/main/spec/0");
    const text = new TextDecoder().decode(parallel.fake.objects.get(lane).data);
    const forged = JSON.parse(text.split("\n\n")[1]);
    forged.runs[0].verdict = {
      failed: null,
      flaky: [],
      verify: null,
      bySubmitter: false,
      passedBefore: false,
    };
    const rows = [[2, "wait", []], [1, "wait", ["0-0"]], [2, "land", ["0-0"]], [1, "land", [
      "0-0",
    ]]];
    for (const [setting, call, runs] of rows) {
      const fleet = await queued({ parallel: setting }, good(1));
      fleet.fake.refs.set(
        "refs/weave/main/spec/0",
        fleet.fake.write("commit", chainCommit([], forged, 1).content),
      );
      const machine = fleet.machine("lander");
      await fleet.run(
        call === "land" ? fleet.land("lander", machine) : fleet.wait("lander", machine, 0),
      );
      assert.deepEqual(fleet.spans(), runs);
    }
  });
});

describe("blame", () => {
  for (const parallel of [1, 2]) {
    test(`a machine that lacks a program leaves the ticket to one that has it (parallel ${parallel})`, async () => {
      const fleet = await queued({ parallel }, good(1));
      const end = await fleet.run(fleet.land("bare", fleet.machine("bare", { fault: "missing" })));
      assert.match(end.because, /tool is missing or not executable on bare/);
      await fleet.run(fleet.land("fit", fleet.machine("fit")));
      assert.deepEqual(await fleet.reasons(), ["landed"]);
    });

    test(`if nobody else tries for one ttl, the result names the program (parallel ${parallel})`, async () => {
      const fleet = await queued({ parallel }, good(1));
      const { message } = await fleet.run(
        fleet.wait("bare", fleet.machine("bare", { fault: "missing" }), 0),
      );
      assert.equal(message.reason, "land failed");
      assert.match(message.report, /tool is missing/);
      assert.ok(fleet.clock.monotonic() >= TTL);
    });

    test(`a machine on which a verified base fails is unfit (parallel ${parallel})`, async () => {
      const fleet = await queued({ parallel }, good(2));
      await fleet.run(fleet.land("fit", fleet.machine("fit"), { detached: false }, { max: 1 }));
      const end = await fleet.run(fleet.land("odd", fleet.machine("odd", { fault: "stray" })));
      assert.match(end.because, /fails on odd even without the ticket/);
      await fleet.run(fleet.land("fit", fleet.machine("fit")));
      assert.deepEqual(await fleet.reasons(), ["landed", "landed"]);
    });
  }

  test("exit 127 on the submitter's machine counts against its own check", async () => {
    const fleet = await queued({}, good(1));
    await fleet.run(fleet.land("agent0", fleet.machine("agent0", { fault: "missing" })));
    assert.deepEqual(await fleet.reasons(), [FAILED]);
  });

  test("a failure that was already on the branch refuses the ticket and blames the branch", async () => {
    const fleet = await queued({}, good(1), ["bad-already"]);
    await fleet.run(fleet.land("agent0", fleet.machine("agent0")));
    const [{ landed, agentq, report }] = await fleet.results();
    assert.deepEqual([landed, agentq.blame], [null, "branch"]);
    assert.match(report, /without this ticket too/);
  });

  test("the submitter's machine, having passed the check, still makes a control run, and the report says how to reproduce", async () => {
    const fleet = await queued({}, ["good", "bad"]);
    await fleet.run(fleet.land("lander", fleet.machine("agent1")));
    const { agentq, report } = (await fleet.results())[1];
    assert.deepEqual(fleet.started.map(({ subject }) => subject.control), [false, false, true]);
    assert.equal(agentq.blame, "ticket");
    assert.match(
      report,
      new RegExp(`on agent1, on commit ${agentq.run.commit.slice(0, 12)}.*agentq try`),
    );
  });

  test("a check that begins to fail without any change is blamed on the branch", async () => {
    const fleet = await queued({}, ["good"]);
    const machine = fleet.machine("agent0");
    await fleet.run(fleet.land("agent0", machine));
    machine.options.fault = "stray";
    await fleet.run(fleet.submit("agent0", "good-1"));
    await fleet.run(fleet.wait("agent0", machine, 1));
    assert.equal((await fleet.results())[1].agentq.blame, "branch");
  });
});

describe("a detached run", () => {
  test("is started once, however short the calls are", async () => {
    const fleet = await queued({}, good(1));
    const machine = fleet.machine("agent0");
    while (!await fleet.run(fleet.wait("agent0", machine, 0, { timeout: RUN_MS / 5 })));
    assert.deepEqual(fleet.spans(), ["0-0"]);
  });

  test("is stopped when the branch has moved away under it", async () => {
    const fleet = await queued({}, good(1));
    const machine = fleet.machine("agent0");
    await fleet.run(fleet.wait("agent0", machine, 0, { timeout: RUN_MS / 5 }));
    fleet.push(["outside"]);
    await fleet.run(fleet.wait("agent0", machine, 0));
    assert.deepEqual([fleet.started.length, fleet.finished.length], [2, 1]);
  });

  test("is never started with no job slots, and the lock is left alone", async () => {
    const fleet = await queued({}, good(1));
    await fleet.run(
      fleet.wait("agent0", fleet.machine("agent0"), 0, { timeout: 3 * TTL, process: { jobs: 0 } }),
    );
    assert.deepEqual([fleet.started, fleet.fake.refs.has("refs/weave/main/lock")], [[], false]);
  });
});

test("an idle waiter on a network origin settles below 10 readings a minute", async () => {
  const fleet = await queued({}, good(1));
  const readings = [];
  fleet.fake.interference.step = (operation) =>
    void (operation === "refs" && readings.push(fleet.clock.monotonic()));
  const options = { timeout: 90_000, process: { jobs: 0 }, adaptivePoll: true };
  await fleet.run(fleet.wait("agent0", fleet.machine("agent0"), 0, options));
  assert.ok(new Set(readings.filter((at) => at > 30_000)).size <= 10);
});
