/**
 * A direct push breaks the branch under a working fleet. The first agent that is told so submits a repair at once,
 * and again if that is refused. The others go on submitting new work.
 */
import { createSimulation } from "./simulated-fleet.ts";
import { play, type Workload } from "./workload.ts";

export interface Outage {
  /** From the push to the landed repair, in units of V. */
  readonly length: number;
  readonly runs: number;
  /** The good tickets that were blamed for the failure themselves. */
  readonly wronged: number;
}

export async function simulateOutage(
  workload: Workload,
  urgent: boolean,
  settings: object = {},
): Promise<Outage> {
  const { fleet, clock, counts, submit, run } = await createSimulation(workload, settings);
  const warmedUp = Promise.withResolvers<void>();
  const told = Promise.withResolvers<number>();
  let wronged = 0;

  async function outage(): Promise<Outage> {
    await warmedUp.promise;
    await clock.sleep(clock.random() * workload.checkMs);
    const [began, runs, parent] = [clock.monotonic(), counts.runs, fleet.push(["broken"])];
    fleet.host?.onPush(parent);
    const agent = await told.promise;
    let attempt = 0;
    while (!(await submit(agent, `repair${attempt}`, { urgent, parent })).landed) attempt++;
    const length = (clock.monotonic() - began) / workload.checkMs;
    return { length, runs: counts.runs - runs, wronged };
  }

  const repaired = outage();
  const working = play({ ...workload, tickets: Infinity }, {
    now: clock.monotonic,
    sleep: clock.sleep,
    counts: () => counts,
    async submit(agent, index, kind) {
      const { ticket, landed, agentq } = await submit(agent, `${kind}${index}`);
      if (landed && index >= workload.agents) warmedUp.resolve();
      if (agentq?.blame === "ticket" && kind === "good") wronged++;
      if (agentq?.blame === "branch" && (agentq.broken?.asked.ticket ?? ticket) === ticket) {
        told.resolve(agent);
        if (agent === await told.promise) await repaired;
      }
      return Boolean(landed);
    },
  });
  return await run(Promise.race([repaired, working.then(() => repaired)]));
}
