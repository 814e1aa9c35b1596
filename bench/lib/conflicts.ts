/**
 * A fleet whose tasks conflict. A task begins at the tip that its agent saw after its previous one, and a resolution
 * takes two minutes. Refusals and forecasts come from agentq's own code. The steps of the agent are a model of what
 * `submit` prints.
 */
import { numberOf, type TicketEntry } from "../../src/landing/queue/chain/chain.ts";
import { hasResult } from "../../src/landing/queue/chain/early.ts";
import type { Result } from "../../src/landing/queue/chain/messages.ts";
import { ticketsFrom } from "../../src/landing/queue/chain/read-ahead.ts";
import { REASONS } from "../../src/landing/queue/chain/reasons.ts";
import { readSnapshot } from "../../src/landing/queue/chain/snapshot.ts";
import { forecast } from "../../src/landing/lander/loop/early/doomed.ts";
import { refuseEarly } from "../../src/landing/lander/loop/early/refuse.ts";
import { createSession } from "../../src/landing/lander/loop/session.ts";
import { readControl } from "../../src/landing/queue/lease/control.ts";
import { createAssembler } from "../../src/landing/lander/train/assembler.ts";
import { BRANCH } from "../../tests/landing/lander/train/fleet.ts";
import { generator } from "../../tests/landing/world.ts";
import { createSimulation, type Queued } from "./simulated-fleet.ts";
import { play, type Workload } from "./workload.ts";

const RESOLVE_MS = 2 * 60_000;

export interface Conflicts {
  /** The share of tasks that edit the same line as their rival. */
  readonly share: number;
  readonly rival: "previous task" | "each other";
  /** The agent takes the offer to merge with a ticket ahead. Otherwise it waits for the refusal. */
  readonly resolvesAhead: boolean;
}

export interface ConflictingTask {
  /** From the first submit to the landing, in units of V. */
  readonly time: number;
  /** How many tickets it took. */
  readonly tries: number;
}

export async function simulateConflicts(
  workload: Workload,
  { share, rival, resolvesAhead }: Conflicts,
  settings: object,
): Promise<ConflictingTask[]> {
  const simulation = await createSimulation(workload, settings, objectionTo);
  const { queue, clock, counts, fleet: { objects, fake, base } } = simulation;
  const random = generator(workload.seed + 0x10000);
  /** The line that each task edits, by the task's file. */
  const lines = new Map<string, number>();
  const starts = new Map<number, string>();
  const tasks: ConflictingTask[] = [];
  const tip = (): string => fake.refs.get(BRANCH);

  function onlyIn(commit: string, other: string): string[] {
    const known = new Set(objects.files(other));
    return objects.files(commit).filter((file: string) => !known.has(file));
  }

  /** Whether `other` has edited the line of `file` in a way that `own` has not seen. */
  function conflicts(file: string, own: string, other: string): boolean {
    return onlyIn(other, own).some((one) => one !== file && lines.get(one) === lines.get(file));
  }

  function objectionTo(
    { message: { candidate, agentq } }: TicketEntry,
    onto: string,
  ): string | null {
    const file = agentq!.submission;
    if (onlyIn(candidate, onto).some((one) => one !== file)) return REASONS.blocked;
    return conflicts(file, candidate, onto) ? REASONS.merge : null;
  }

  /** The candidate of the last ticket ahead with which the new one is going to conflict. */
  async function rivalAhead(
    { ticket, lander }: Queued,
    file: string,
    own: string,
  ): Promise<string | undefined> {
    const snapshot = await readSnapshot(queue);
    if (hasResult(snapshot, ticket)) return undefined;
    const waiting = await ticketsFrom(queue, snapshot, snapshot.next, ticket + 1 - snapshot.next);
    const workspace = await lander.workshop();
    const config = await workspace.config!(snapshot.tip, lander.signal);
    const state = { snapshot, config, control: await readControl(queue, snapshot.lock) };
    const places = await forecast(createAssembler(queue, workspace), state, waiting, lander.signal);
    const last = places.find((place) => numberOf(place.ticket) === ticket);
    if (last?.state !== "refused" || last.refusal.reason !== REASONS.merge) return undefined;
    return places.filter((place) => "car" in place).map((place) => place.ticket.message.candidate)
      .findLast((other) => conflicts(file, own, other));
  }

  /** Queues the task and its resolutions with tickets ahead, and returns all their results. */
  async function attempt(agent: number, file: string, parent: string): Promise<Result[]> {
    const queued = await simulation.enqueue(agent, file, { parent, noWait: true });
    if (conflicts(file, parent, tip())) {
      await refuseEarly(createSession(queue, queued.lander), await readSnapshot(queue));
      return [await queued.wait()];
    }
    const other = resolvesAhead && await rivalAhead(queued, file, parent);
    if (!other) return [await queued.wait()];
    await clock.sleep(RESOLVE_MS);
    const merged = objects.commit(
      [parent, other],
      [parent, other].flatMap((one) => objects.files(one)),
      "Merge\n",
    );
    return [...await attempt(agent, file, merged), await queued.wait()];
  }

  async function submit(agent: number, index: number, kind: string): Promise<boolean> {
    const [file, began] = [`${kind}${index}`, clock.monotonic()];
    const contested = rival === "each other" ? -1 : [...lines.values()].at(-1) ?? index;
    lines.set(file, random() < share ? contested : index);
    const results = await attempt(agent, file, starts.get(agent) ?? base);
    while (!results.some(({ landed, agentq }) => landed || agentq?.blame)) {
      const parent = tip();
      await clock.sleep(RESOLVE_MS);
      results.push(...await attempt(agent, file, parent));
    }
    starts.set(agent, tip());
    const hasLanded = results.some(({ landed }) => landed);
    const isMeasured = index >= workload.agents && index < workload.agents + workload.tickets;
    if (isMeasured && hasLanded && results.length > 1) {
      tasks.push({ time: (clock.monotonic() - began) / workload.checkMs, tries: results.length });
    }
    return hasLanded;
  }

  const driver = { now: clock.monotonic, sleep: clock.sleep, submit, counts: () => counts };
  await simulation.run(play(workload, driver));
  return tasks;
}
