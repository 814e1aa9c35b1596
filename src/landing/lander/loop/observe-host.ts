/** Observes the CPUs that this machine shares with other containers. */
import type { TicketEntry } from "../../queue/chain/chain.ts";
import type { Runner } from "../../checks/runs/types.ts";
import type { Fact } from "../train/facts.ts";
import { neighboursOn, type SharedHost } from "../train/shared-host.ts";

export interface ObservedHost {
  /** Undefined unless another container's run needs the CPUs. */
  readonly host?: SharedHost | undefined;
  /** Such a run has lately filled them. Every container would make the runs that have no claim, so none does. */
  readonly isOverloaded: boolean;
}

export async function observeHost(
  runner: Runner,
  queue: {
    readonly facts: readonly Fact[];
    readonly tickets: readonly TicketEntry[];
    readonly now: number;
    readonly claimMs: number;
    readonly passMs: number;
  },
): Promise<ObservedHost> {
  const { load } = runner;
  if (load === undefined) return { isOverloaded: false };
  const neighbours = await neighboursOn({
    ...queue,
    kernel: load.kernel,
    isSubmittedHere: (ticket) => runner.isSubmittedHere(ticket),
  });
  const host = neighbours ? { ...neighbours, load: load.since(neighbours.from) } : undefined;
  return { host, isOverloaded: queue.now - load.lastFullAt() < queue.passMs };
}
