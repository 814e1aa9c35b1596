/** Submitters that share a state directory take turns to push. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createPushTurn } from "../../../src/landing/clone/enqueue/shared-push.ts";
import { tempDir } from "../../helpers/git.ts";

test("a waiting submitter takes the turn as soon as it is free, and holds it", async () => {
  const state = tempDir();
  /** Counts the submitter's polls. `meanwhile` runs during each of them. */
  function submitter(submission: string, meanwhile = () => {}) {
    let [now, polls] = [0, 0];
    const clock = {
      monotonic: () => now,
      sleep(ms: number) {
        now += ms;
        polls++;
        return Promise.resolve(meanwhile());
      },
    };
    const record = { submission, url: "origin", namespace: "refs/weave", branch: "main" };
    const submissions = { list: () => Promise.resolve([]) };
    return { turn: createPushTurn(state, record, { submissions, clock }), polls: () => polls };
  }
  const first = submitter("first");
  const second = submitter("second", () => first.turn.end(false));
  const third = submitter("third", () => second.turn.end(false));
  for (const { turn } of [first, second, third]) await turn.wait();
  third.turn.end(false);
  assert.deepEqual([first, second, third].map(({ polls }) => polls()), [0, 1, 1]);
});
