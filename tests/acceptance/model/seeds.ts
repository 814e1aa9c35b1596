/** Makes a test of each seed's story, and reports how often agentq stopped to ask. */
import assert from "node:assert/strict";
import process from "node:process";
import { after } from "node:test";
import fc from "fast-check";
import { binary } from "../../e2e/harness/agent.ts";
import { scenario } from "../../e2e/harness/scenario.ts";
import { DAYS, MIXED_DAYS, playDay } from "./days/stories.ts";
import { methodOf, play, STORIES } from "./stories.ts";
import { playTasks, TASK_STORIES } from "./tasks/stories.ts";
import { playTeam, TEAM_STORIES } from "./teams/stories.ts";
import { IN_PROCESS } from "./world.ts";
import { size } from "../../helpers/size.ts";

/** At full size, every tenth seed is played through the binary. Otherwise the plain stories are. */
const usesBinary = (kind, seed) =>
  Boolean(process.env.AGENTQ_BIN) || size(kind === "plain", seed % 10 === 0);

const PLAYERS = {
  tasks: [TASK_STORIES, playTasks],
  teams: [TEAM_STORIES, playTeam],
  days: [DAYS, playDay],
  "mixed days": [MIXED_DAYS, playDay],
};

export function playSeeds(kind, chosen) {
  const [stories, playStory] = PLAYERS[kind] ?? [STORIES[kind], play];
  const total = { commands: 0, questions: 0, kills: 0, conflicts: 0, repeated: 0 };
  after(() =>
    console.log(
      `${kind} stories: ${total.questions} of ${total.commands} commands stopped to ask, and ${total.kills} were killed` +
        (total.conflicts > 0
          ? `. ${total.repeated} of ${total.conflicts} conflicts were resolved twice`
          : ""),
    )
  );
  for (const seed of chosen) {
    const method = methodOf(seed);
    const holds = fc.asyncProperty(stories, async (story) => {
      const counts = await playStory(
        usesBinary(kind, seed) ? binary() : IN_PROCESS,
        method,
        story,
      );
      if (kind === "plain") assert.equal(counts.questions, 0);
      for (const [name, count] of Object.entries(counts)) total[name] += count;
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
