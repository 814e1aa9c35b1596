/**
 * Plays generated stories against the model in ../model/. A failure prints every command and its output.
 *
 * `AGENTQ_TEST_SEED=N` sets the first seed, and `AGENTQ_TEST_SEEDS=N` their number.
 * `AGENTQ_TEST_SHRINK=1` shortens a failing story, which takes minutes.
 * `AGENTQ_TEST_KEEP=DIR` saves its origin and clones.
 */
import assert from "node:assert/strict";
import process from "node:process";
import { after } from "node:test";
import fc from "fast-check";
import { binary } from "../../e2e/harness/agent.ts";
import { scenario } from "../../e2e/harness/scenario.ts";
import { releasedBinary } from "../../helpers/released.ts";
import { size } from "../../helpers/size.ts";
import { type Action, methodOf, play, STORIES } from "../model/stories.ts";

const first = Number(process.env.AGENTQ_TEST_SEED) || 1;

/** Seeds whose stories once published the wrong files. */
const REGRESSIONS = [20261171, 20261201, 20261213, 20261234, 20261307];
const length = Number(process.env.AGENTQ_TEST_SEEDS) || size(8, 200);
const seeds = Array.from({ length }, (_, index) => first + index);
const SEEDS = { full: seeds, basic: REGRESSIONS, plain: seeds.slice(0, Math.ceil(length / 10)) };

for (const [kind, chosen] of Object.entries(SEEDS)) {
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

/** Faults of earlier versions. A model that misses one of them has become too weak. */
const FAULTS_OF_0_3: Record<string, [Action[], RegExp]> = {
  "a file that the owner removed comes back": [
    [{ name: "submit" }, { name: "sync", agent: 1 }, { name: "forcePush" }, {
      name: "submit",
      agent: 1,
    }],
    /The branch wrongly has src\/f1:/,
  ],
  "a rebase restores what a colleague deleted": [
    [
      { name: "commit" },
      { name: "queue" },
      { name: "submit", agent: 1 },
      { name: "sync", agent: 1 },
      { name: "submit", agent: 1, edit: "replace", pick: 2 },
      { name: "pullRebase" },
    ],
    /The branch wrongly has src\/f1:/,
  ],
  "reverted work is reported as landed": [
    [{ name: "submit" }, { name: "revert" }, { name: "repeat" }],
    /Reverted work was reported as landed/,
  ],
  "an urgent ticket carries a paused one": [
    [{ name: "pause" }, { name: "queue" }, { name: "urgent" }],
    /The branch wrongly has src\/f2:/,
  ],
};

const FAULTS_OF_0_4: typeof FAULTS_OF_0_3 = {
  "sync undoes a colleague's amend": [[{ name: "borrow" }], /The branch lacks src\/f201:/],
  "a hotfix carries main into the release branch": [
    [{ name: "submit", agent: 1 }, { name: "hotfix" }],
    /The release branch wrongly has src\/f1:/,
  ],
  "aborting a rebuild with git loses commits": [
    [{ name: "submit", agent: 1, edit: "append" }, { name: "sync" }, { name: "forcePush" }, {
      name: "abort",
    }],
    /The clone has lost src\/list:entry4/,
  ],
};

for (
  const [version, faults] of Object.entries({ "0.3.0": FAULTS_OF_0_3, "0.4.0": FAULTS_OF_0_4 })
) {
  for (const [name, [story, failure]] of Object.entries(faults)) {
    scenario(`only in ${version}, ${name}`, async () => {
      await assert.rejects(play(releasedBinary(version), "squash", story), failure);
      await play(binary(), "squash", story);
    });
  }
}

scenario("a borrowed commit that is rebased onto its amend restores no deleted file", async () => {
  await play(binary(), "merge", [
    { name: "borrow", pick: 1 },
    { name: "submit", agent: 1, edit: "replace", pick: 1 },
    { name: "pullRebase" },
  ]);
});
