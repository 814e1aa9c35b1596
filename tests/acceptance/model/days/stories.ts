/** Generates and plays days on which stacks of tasks conflict in one file. laws.ts has their laws. */
import fc from "fast-check";
import { releasedBinary } from "../../../helpers/released.ts";
import { type Counts, countsOf } from "../stories.ts";
import { type Method, withWorld } from "../world.ts";
import { Agent } from "./agent.ts";
import { Laws } from "./laws.ts";
import { CHECK, LIBRARY, START } from "./library.ts";

const AGENTS = ["ada", "ben", "cat"];

const record = (fields) => fc.record(fields, { noNullPrototype: true });

const stepOf = (...edits: string[]) =>
  record({
    edit: fc.constantFrom(...edits),
    // A detached waiter soon empties the queue, so stacks grow by `--no-wait`.
    flag: fc.constantFrom("--background", ...Array(7).fill("--no-wait")),
    habits: record({
      isOursFirst: fc.boolean(),
      flag: fc.constantFrom("--background", "--no-wait", "--no-wait", "--no-wait"),
    }),
    kills: fc.oneof(
      { arbitrary: fc.constant([]), weight: 4 },
      { arbitrary: fc.array(fc.nat(14), { minLength: 3, maxLength: 3 }), weight: 1 },
    ),
    /** How many tickets the lander then takes. */
    lands: fc.constantFrom(0, 0, 0, 0, 0, 0, 1, 2),
    /** Orders the steps of different agents. */
    delay: fc.integer({ min: 1, max: 9 }),
  });

/** Each stack has a real conflict above one that merges by name. */
const STACKS = fc.tuple(
  stepOf("append", "call"),
  stepOf("greet"),
  fc.array(stepOf("append", "call", "greet"), { minLength: 1, maxLength: 2 }),
).map((parts) => parts.flat());

const days = (hasOldLander: boolean) =>
  record({
    hasOldLander: fc.constant(hasOldLander),
    agents: fc.array(
      record({
        isShallow: fc.boolean(),
        steps: STACKS,
      }),
      { minLength: 2, maxLength: 3 },
    ),
    /** The step that renames the helper instead, if the day is that long. */
    renamesAt: fc.nat(15),
  });

export const DAYS = days(false);
/** The lander is of the last release. The agents' own commands and waiters still land too. */
export const MIXED_DAYS = days(true);

/** In the end, every agent waits until its tasks have landed. */
export function playDay(binary: string, method: Method, day): Promise<Counts> {
  return withWorld(
    binary,
    method,
    ["lander"],
    async (world, [lander]) => {
      world.hasLiveWaiters = true;
      if (day.hasOldLander) lander.binary = releasedBinary();
      const laws = new Laws(world, day.hasOldLander);
      const agents: Agent[] = [];
      for (const [index, { isShallow }] of day.agents.entries()) {
        agents.push(new Agent(await world.newClone(AGENTS[index], isShallow), laws));
      }
      const steps = day.agents.flatMap(({ steps }, index) => {
        let time = 0;
        return steps.map((step) => {
          time += step.delay;
          return { ...step, time, agent: agents[index] };
        });
      }).toSorted((a, b) => a.time - b.time);
      try {
        for (const [index, { agent, edit, flag, habits, kills, lands }] of steps.entries()) {
          Object.assign(agent, { habits, kills: [...kills] });
          await agent.submit(index === day.renamesAt ? "rename" : edit, `w${index}`, flag);
          if (lands > 0) await lander.must("agentq", "land", "--max", String(lands));
        }
        for (const agent of agents) {
          // Otherwise `wait` would land most resolutions itself.
          if (day.hasOldLander) await lander.must("agentq", "land");
          await agent.finish();
        }
      } finally {
        for (const { clone } of agents) await clone.untilWaitersEnd();
      }
      laws.assertLandings();
      return { ...countsOf(world, 0), ...laws.counts };
    },
    { [LIBRARY]: START },
    CHECK,
  );
}
