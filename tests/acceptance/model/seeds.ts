/** Makes a test of each seed's story, and reports how often agentq stopped to ask. */
import assert from "node:assert/strict";
import process from "node:process";
import { after } from "node:test";
import fc from "fast-check";
import { binary } from "../../e2e/harness/agent.ts";
import { scenario } from "../../e2e/harness/scenario.ts";
import { type Action, methodOf, play, STORIES } from "./stories.ts";

export function playSeeds(kind, chosen) {
  const total = { commands: 0, questions: 0 };
  after(() =>
    console.log(`${kind} stories: ${total.questions} of ${total.commands} commands stopped to ask`)
  );
  for (const seed of chosen) {
    const method = methodOf(seed);
    const holds = fc.asyncProperty(STORIES[kind], async (story: Action[]) => {
      const { commands, questions } = await play(binary(), method, story);
      if (kind === "plain") assert.equal(questions, 0);
      total.commands += commands;
      total.questions += questions;
    });
    scenario(`${kind} seed ${seed} (${method})`, () =>
      fc.assert(holds, {
        seed,
        numRuns: 1,
        unbiased: true,
        endOnFailure: !process.env.AGENTQ_TEST_SHRINK,
        includeErrorInReport: true,
      }));
  }
}
