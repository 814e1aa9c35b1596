/** Generates and plays stories. */
import assert from "node:assert/strict";
import fc from "fast-check";
import { ACTIONS } from "./actions.ts";
import { sampleAgreement } from "./agreement.ts";
import { DETOURS } from "./detours.ts";
import { unlanded } from "./model.ts";
import { SITUATIONS } from "./situations.ts";
import { Team } from "./team.ts";
import { EDITS } from "./turn.ts";
import { KILLED, type Method, withWorld, type World } from "./world.ts";

const ALL = { ...ACTIONS, ...DETOURS, ...SITUATIONS };

export interface Action {
  readonly name: keyof typeof ALL;
  /** The index of the agent. Default: 0. */
  readonly agent?: number;
  /** Default: add a file. */
  readonly edit?: (typeof EDITS)[number];
  /** Chooses among files, tickets or variants, newest first. Default: 0. */
  readonly pick?: number;
}

const WEIGHTS: Record<keyof typeof ACTIONS, number> = {
  submit: 6,
  queue: 4,
  wait: 1,
  commit: 3,
  sync: 3,
  amend: 2,
  submitBug: 1,
  repeat: 2,
  urgent: 2,
  pull: 3,
  pullRebase: 4,
  pause: 1,
  revert: 2,
  forcePush: 2,
};

const storiesOf = (weights: Partial<Record<Action["name"], number>>): fc.Arbitrary<Action[]> =>
  fc.array(
    fc.record({
      name: fc.constantFrom(
        ...Object.entries(weights).flatMap(([name, weight]) => Array(weight).fill(name)),
      ),
      agent: fc.nat(1),
      edit: fc.constantFrom(...EDITS),
      pick: fc.nat(3),
    }, { noNullPrototype: true }),
    { minLength: 10, maxLength: 18, size: "max" },
  );

export const STORIES = {
  plain: storiesOf({ commit: 1, submit: 1, sync: 1 }),
  /** Recorded seeds depend on these weights. */
  basic: storiesOf(WEIGHTS),
  full: storiesOf({ ...WEIGHTS, borrow: 2, giveUp: 2, offline: 2, reset: 2, abort: 2, hotfix: 1 }),
  situations: storiesOf({
    submit: 2,
    queue: 1,
    commit: 1,
    sync: 1,
    pullRebase: 1,
    worktree: 1,
    fastForward: 1,
    redo: 1,
    softReset: 1,
  }),
};

export interface Counts {
  /** How many agentq commands ran, and how many of them stopped to ask or were killed. */
  commands: number;
  questions: number;
  kills: number;
  /** How many conflicts were resolved, and how many of those for a second time. */
  conflicts?: number;
  repeated?: number;
}

export function countsOf({ transcript }: World, questions: number): Counts {
  const commands = transcript.filter((line) => /^\w+: agentq /.test(line));
  const kills = commands.filter((line) => line.endsWith(`(exit ${KILLED})`)).length;
  return { commands: commands.length, questions, kills };
}

/** Plays a story. In the end, every agent submits one more task, which lands whatever its clone still holds. */
export function play(binary: string, method: Method, story: readonly Action[]): Promise<Counts> {
  return withWorld(binary, method, ["owner", "ada", "ben"], async (world, clones) => {
    const team = new Team(world, clones);
    const act = ({ name, agent = 0, edit = "add", pick = 0 }: Action, id: number) =>
      ALL[name]({ team, agent: team.agents[agent], edit, pick, id });
    for (const [index, action] of story.entries()) {
      await act(action, index + 1);
      await sampleAgreement(team.agents[action.agent ?? 0].clone, index + 1);
    }
    await team.resume();
    for (const agent of team.agents.keys()) {
      await act({ name: "submit", agent }, story.length + agent + 1);
    }
    assert.deepEqual(team.agents.flatMap(unlanded), []);
    return countsOf(world, team.questions);
  });
}

/** Squash is what `init` chooses, so it gets half of the seeds. */
export const methodOf = (seed: number): Method =>
  (["squash", "rebase", "squash", "merge"] as const)[seed % 4];
