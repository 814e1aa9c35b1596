/** Stories of the model in model/teams/ that meet each kind of workplace, whatever the seeds draw. */
import { binary } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { playTeam, type TeamStory } from "./model/teams/stories.ts";

const STORIES: Record<string, TeamStory> = {
  "an agent that waits on a colleague's branch can answer the question": {
    branch: "main",
    places: ["shallow"],
    actions: [{ name: "look", pick: 2 }],
  },
  "a hotfix from an old clone is checked, and the team stays on dev": {
    branch: "dev",
    places: ["old"],
    actions: [{ name: "hotfix" }],
  },
};

for (const [name, story] of Object.entries(STORIES)) {
  scenario(name, async () => void await playTeam(binary(), "squash", story));
}
