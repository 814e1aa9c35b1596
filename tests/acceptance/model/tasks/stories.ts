/** Generates and plays stories of agents that have several tasks at once. ledger.ts has their law. */
import fc from "fast-check";
import { type Counts, countsOf } from "../stories.ts";
import { type Method, withWorld } from "../world.ts";
import { ACTIONS, EDITS } from "./actions.ts";
import { Ledger } from "./ledger.ts";
import { Worker } from "./worker.ts";

export interface TaskAction {
  readonly name: keyof typeof ACTIONS;
  readonly agent?: number;
  readonly edit?: (typeof EDITS)[number];
  readonly pick?: number;
  /** See {@link Worker.kills}. */
  readonly kills?: readonly number[];
}

/** Recorded seeds depend on these weights. */
const WEIGHTS: Record<TaskAction["name"], number> = {
  submit: 6,
  edit: 3,
  commit: 1,
  wait: 2,
  land: 2,
  reopen: 3,
  abandon: 2,
  start: 2,
  amend: 1,
  sync: 1,
  pull: 2,
};

/** Every story begins with a stack of two, and a colleague's task. */
const OPENINGS: fc.Arbitrary<TaskAction[]> = fc.tuple(
  ...[1, 0, 0].map((agent) =>
    fc.constantFrom(...EDITS).map((edit) => ({ name: "submit" as const, agent, edit }))
  ),
);

const MIDDLES: fc.Arbitrary<TaskAction[]> = fc.array(
  fc.record({
    name: fc.constantFrom(
      ...Object.entries(WEIGHTS).flatMap(([name, weight]) => Array(weight).fill(name)),
    ),
    // One agent does most of the work, so that its stacks grow.
    agent: fc.constantFrom(0, 0, 1),
    edit: fc.constantFrom(...EDITS),
    pick: fc.nat(3),
    kills: fc.oneof(
      { arbitrary: fc.constant([]), weight: 2 },
      { arbitrary: fc.array(fc.nat(14), { minLength: 3, maxLength: 3 }), weight: 1 },
    ),
  }, { noNullPrototype: true }),
  { minLength: 8, maxLength: 12, size: "max" },
);

export const TASK_STORIES = fc.tuple(OPENINGS, MIDDLES).map((parts) => parts.flat());

/** In the end, each agent waits with its draft unsent. It then submits one more task, which must land alone too. */
const ENDING: readonly TaskAction[] = [0, 1].flatMap((agent) =>
  (["wait", "submit", "wait"] as const).map((name) => ({ name, agent }))
);

export function playTasks(
  binary: string,
  method: Method,
  story: readonly TaskAction[],
): Promise<Counts> {
  return withWorld(binary, method, ["owner", "ada", "ben"], async (world, [owner, ...clones]) => {
    const ledger = new Ledger(world, method);
    const workers = clones.map((clone) => new Worker(clone, ledger));
    world.afterCommand = () => ledger.check();
    for (const [index, action] of [...story, ...ENDING].entries()) {
      const { name, agent = 0, edit = "add", pick = 0, kills = [] } = action;
      const worker = workers[agent];
      worker.kills = [...kills];
      await ACTIONS[name]({ ledger, owner, worker, edit, pick, id: index + 1 });
      await worker.returnToDraft();
    }
    const questions = world.transcript.filter((text) => text.includes("nothing was queued"));
    return countsOf(world, questions.length);
  });
}
