/** Observes the CPUs that this machine shares with other containers. */
import type { Runner } from "../../checks/runs/types.ts";
import type { Recent } from "../../queue/chain/message-schemas.ts";
import { type HostSource, neighboursOn, type SharedHost } from "../train/shared-host.ts";

export interface ObservedHost {
  /** Undefined unless another container's run needs the CPUs. */
  readonly host?: SharedHost | undefined;
  /**
   * The queue's runs have lately filled CPUs that several containers share. These then plan as one machine, and skip the
   * runs that have no claim, because each of them would make those.
   */
  readonly isOverloaded: boolean;
}

export async function observeHost(
  runner: Runner,
  queue: Omit<HostSource, "kernel" | "isSubmittedHere"> & { readonly overdueMs: number },
  { sites = [] }: Recent,
): Promise<ObservedHost> {
  const { load } = runner;
  if (load === undefined) return { isOverloaded: false };
  const neighbours = await neighboursOn({
    ...queue,
    kernel: load.kernel,
    isSubmittedHere: (ticket) => runner.isSubmittedHere(ticket),
  });
  const overdueBefore = queue.now - queue.overdueMs;
  const host = neighbours
    ? { ...neighbours, overdueBefore, load: load.since(neighbours.from) }
    : undefined;
  const isShared = [...sites, ...queue.facts]
    .some(({ site, kernel }) => kernel === load.kernel && site !== runner.site);
  const wasFull = queue.facts.some(({ kernel, verdict }) =>
    kernel === load.kernel && verdict?.wasHostFull
  );
  return {
    host,
    isOverloaded: isShared && wasFull || queue.now - load.lastFullAt() < queue.passMs,
  };
}
