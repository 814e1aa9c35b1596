/** The repair of a stack takes the same few pushes, however many tasks it has. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { sample } from "../../helpers/size.ts";
import { isPush, withWorld } from "../submit/world.ts";
import { queue } from "./scripts.ts";

const TITLES = ["One", "Two", "Three", "Four"];
const STACK = TITLES.map((title) => queue(title, title.toLowerCase())).join("; ");
const REPAIR = "agentq reopen 0; echo repaired > one";
/** With this, no renewal of the lock is counted. */
const CALM = "--lease-ttl 1000";

const reasons = (origin) =>
  git(origin, "log", "--reverse", "--first-parent", "--format=%s", "refs/weave/main/done")
    .split("\n").filter(Boolean).flatMap((line) => JSON.parse(line).reason ?? []);
const times = (count, reason) => Array(count).fill(reason);

async function pushesOf({ ada, server }, script, status = 0) {
  const before = server.log.length;
  await ada(script, status);
  return server.log.slice(before).filter(isPush).length;
}

test("one push cancels the tickets above a repair, and one records their results", () =>
  withWorld(async (world) => {
    await world.ada(`${STACK}; ${REPAIR}`);
    // The repair, the claims with the cancellations, and the new tickets.
    assert.equal(await pushesOf(world, "agentq submit --no-wait"), 3);
    // The cancelled tickets, the run's claim, the announcement, the landing, and the release.
    assert.ok(await pushesOf(world, `agentq wait ${CALM}`) <= 5);
    assert.deepEqual(world.titles(), TITLES);
    assert.deepEqual(reasons(world.origin), [...times(4, "cancelled"), ...times(4, "landed")]);
  }));

test("wait reports the landings of a stack without listing the refs for each", () =>
  withWorld(async ({ ada, ben, server }) => {
    await ada(STACK);
    await ben("agentq land");
    const before = server.log.length;
    assert.equal((await ada.json("wait")).results.length, TITLES.length);
    const listings = server.log.slice(before).filter(({ body }) =>
      body.includes("command=ls-refs")
    );
    assert.ok(
      listings.length > 0 && listings.length < TITLES.length,
      `${listings.length} listings`,
    );
  }));

test("giving up the lowest task queues all the others again, in one push", () =>
  withWorld(async (world) => {
    await world.ada(STACK);
    // Two pushes end the task. The others are as for a repair.
    assert.equal(await pushesOf(world, "agentq abandon 0 --keep-above"), 4);
    await world.ada("agentq land || test $? = 1");
    assert.deepEqual(world.titles(), TITLES.slice(1));
  }));

test("land --max counts each cancelled ticket", () =>
  withWorld(async ({ ada, origin }) => {
    await ada(`${STACK}; ${REPAIR}; agentq submit --no-wait; agentq land --max 2 || test $? = 1`);
    assert.deepEqual(reasons(origin), times(2, "cancelled"));
  }));

for (const count of sample([2, 3, 4], 3)) {
  test(`the repair of a waiting stack that is killed before push ${count} lands each task once`, () =>
    withWorld(async ({ ada, server, origin, titles }) => {
      await ada(`${STACK}; ${REPAIR}`);
      const { child, done } = ada.start("exec agentq submit --no-wait");
      let pushes = 0;
      server.intercept = async (exchange, response) => {
        if (!isPush(exchange) || ++pushes !== count) return false;
        child.kill("SIGKILL");
        await done;
        response.destroy();
        return true;
      };
      assert.equal((await done).status, null);
      await ada("agentq wait");
      assert.deepEqual(titles(), TITLES);
      assert.equal(git(origin, "show", "main:one").trim(), "repaired");
      assert.equal(reasons(origin).length, 8);
    }));
}

for (const count of sample([2, 3, 4], 3)) {
  test(`a colleague who submits and lands before push ${count} of a repair only delays it`, () =>
    withWorld(async ({ ada, ben, server, titles }) => {
      await ada(`${STACK}; ${REPAIR}`);
      let pushes = 0;
      server.intercept = async (exchange) => {
        if (isPush(exchange) && ++pushes === count) await ben("save Other other; agentq submit");
        return false;
      };
      await ada("agentq submit --no-wait; agentq wait");
      assert.deepEqual(titles(), ["One", "Other", "Two", "Three", "Four"]);
    }));
}

test("the tasks below one that does not apply on the repair land without it", () =>
  withWorld(async ({ ada, titles }) => {
    await ada(`${STACK}; ${REPAIR}; echo clash > three; git add three`);
    assert.match(await ada("agentq submit --no-wait"), /"Three" does not apply/);
    await ada("agentq land || test $? = 1");
    assert.deepEqual(titles(), ["One", "Two"]);
  }));
