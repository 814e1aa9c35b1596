/** Generates and plays stories of teams whose agents obey the first hint. ledger.ts has their laws. */
import fc from "fast-check";
import { sampleAgreement } from "../agreement.ts";
import { type Counts, countsOf } from "../stories.ts";
import { type Method, withWorld } from "../world.ts";
import { ACTIONS } from "./actions.ts";
import { type Place, PLACES, Project } from "./project.ts";

const AGENTS = ["ada", "ben"];

export interface TeamStory {
  readonly branch: "main" | "dev";
  /** `main` has a commit that `dev` lacks. */
  readonly hasBump?: boolean;
  /** One for each agent. */
  readonly places: readonly Place[];
  readonly actions: readonly { name: keyof typeof ACTIONS; agent?: number; pick?: number }[];
}

const WEIGHTS: Record<keyof typeof ACTIONS, number> = {
  feature: 4,
  commit: 2,
  sync: 1,
  finish: 1,
  look: 3,
  release: 2,
  hotfix: 2,
};

export const TEAM_STORIES: fc.Arbitrary<TeamStory> = fc.record({
  branch: fc.constantFrom("main", "dev", "dev"),
  hasBump: fc.boolean(),
  places: fc.tuple(...AGENTS.map(() => fc.constantFrom(...PLACES))),
  actions: fc.array(
    fc.record({
      name: fc.constantFrom(
        ...Object.entries(WEIGHTS).flatMap(([name, weight]) => Array(weight).fill(name)),
      ),
      agent: fc.nat(AGENTS.length - 1),
      pick: fc.nat(3),
    }, { noNullPrototype: true }),
    { minLength: 5, maxLength: 8, size: "max" },
  ),
}, { noNullPrototype: true });

/** In the end, every agent submits what it still has, and waits. */
export function playTeam(binary: string, method: Method, story: TeamStory): Promise<Counts> {
  return withWorld(binary, method, [], async (world) => {
    const { branch, hasBump, places, actions } = story;
    const project = new Project(world, branch);
    await project.push("lead", "early", branch);
    if (hasBump) await project.push("lead", "version", "main");
    const members = [];
    const arrive = async (agent: number) =>
      members[agent] ??= await project.arrive(AGENTS[agent], places[agent]);
    for (const [agent, place] of places.entries()) if (place === "old") await arrive(agent);
    await project.setUp(method);

    const endings = places.map((_, agent) => ({ name: "finish" as const, agent, pick: 0 }));
    for (const [id, { name, agent = 0, pick = 0 }] of [...actions, ...endings].entries()) {
      const member = await arrive(agent);
      await ACTIONS[name]({ project, member, pick, id });
      await sampleAgreement(member.clone, id);
    }
    await project.assertTeamHasStayed();
    return countsOf(world, members.reduce((sum, { questions }) => sum + questions, 0));
  });
}
