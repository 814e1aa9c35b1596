/** Stories of the model in model/teams/ that meet each kind of workplace, whatever the seeds draw. */
import { binary } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { playTeam, type TeamStory } from "./model/teams/stories.ts";

const STORIES: Record<string, TeamStory> = {
  "a colleague's branch that was only read does not land": {
    branch: "main",
    places: ["shallow"],
    actions: [{ name: "look" }, { name: "feature" }],
  },
  "an agent that waits on a colleague's branch can answer the question": {
    branch: "main",
    places: ["shallow"],
    actions: [{ name: "look", pick: 2 }],
  },
  "a feature from a worktree of the origin's HEAD lands on dev": {
    branch: "dev",
    hasBump: true,
    places: ["worktree"],
    actions: [{ name: "feature" }],
  },
  "a hotfix from an old clone is checked, and the team stays on dev": {
    branch: "dev",
    places: ["old"],
    actions: [{ name: "hotfix" }],
  },
  "the feature after a release from a shallow clone lands on dev": {
    branch: "dev",
    places: ["shallow of main"],
    actions: [{ name: "release" }, { name: "feature" }],
  },
};

for (const [name, story] of Object.entries(STORIES)) {
  scenario(name, async () => void await playTeam(binary(), "squash", story));
}
