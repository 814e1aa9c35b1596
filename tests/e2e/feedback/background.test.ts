/** A background submit does as little as it can before it returns. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { hintAfter, requiring, SUBMIT } from "../shared-tasks/steps.ts";
import { isPush, withWorld } from "../submit/world.ts";

// Without a job slot, the detached waiter lands nothing before the test asks for it.
const BACKGROUND = "agentq submit --background --jobs 0";

for (const [version, isLeftToWait] of [["0.9", true], ["0.8", false]]) {
  test(`with ${version}, a conflict ahead is first offered by ${isLeftToWait ? "wait" : "submit"}`, () =>
    withWorld(async ({ ada, ben, titles }) => {
      if (!isLeftToWait) await ben(requiring(version));
      await ben(`save Login list; ${SUBMIT}`);
      const submitted = await ada(`git pull -q; save Visits list; ${BACKGROUND}`);
      assert.equal(submitted.includes("--with 0"), !isLeftToWait, submitted);
      const offer = hintAfter("To resolve", await ada("agentq wait --wait-timeout 600", 3));
      await ada(`${offer}; sed -i '/^[<=>]/d' list; ${SUBMIT}; agentq wait`);
      assert.deepEqual(titles().slice(-2), ["Login", "Visits"]);
    }));
}

test("behind a waiting ticket, a submit reads the queue again just before its push", () =>
  withWorld(async ({ ada, ben, server }) => {
    await ben(`save One one; ${SUBMIT}`);
    server.log.length = 0;
    await ada(`save Two two; ${SUBMIT}`);
    const before = server.log.slice(0, server.log.findIndex(isPush));
    const reads = before.filter(({ method }) => method === "POST").map(({ body }) => String(body));
    assert.equal(reads.filter((body) => body.includes("ls-refs")).length, 2);
    assert.match(reads.at(-1), /ls-refs/);
  }));
