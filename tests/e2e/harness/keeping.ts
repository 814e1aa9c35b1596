/** Submissions that are kept on their machine, as the origin was away. */
import { renameSync } from "node:fs";
import { git } from "../../helpers/git.ts";
import { type Agent, agentCommit, makeAgent, runJson } from "./agent.ts";
import { makeOrigin, type TestOrigin } from "./origin.ts";

/** Takes the origin away, and gives what brings it back. */
export function away(origin: Pick<TestOrigin, "dir">): () => void {
  renameSync(origin.dir, `${origin.dir}.away`);
  return () => renameSync(`${origin.dir}.away`, origin.dir);
}

/** Submits with --offline while the origin is away, and gives the answer. */
export function submitAway(agent: Agent, origin: TestOrigin, flags: string[] = [], status = 0) {
  const back = away(origin);
  return runJson(agent, ["submit", "--no-wait", "--offline", ...flags], status).finally(back);
}

/** An agent whose commit is kept on its machine; the origin is there again. */
export async function keeping(
  origin = makeOrigin(),
): Promise<{ agent: Agent; origin: TestOrigin; candidate: string }> {
  const agent = makeAgent(origin);
  const candidate = agentCommit(agent, { "a.txt": "a\n" });
  await submitAway(agent, origin);
  return { agent, origin, candidate };
}

/** The refs that protect kept commits in the agent's clone. */
export function keptRefs({ dir }: Agent): string[] {
  return git(dir, "for-each-ref", "--format=%(refname)", "refs/agentq-kept").split("\n").filter(
    Boolean,
  );
}
