/**
 * Containers on one host have job slots of their own, but share its CPUs. Once those are full, a further run only slows
 * the others down, while tickets that wait can share the next run. So there is one rule:
 *
 *     While another container's run needs this host's CPUs, a run starts only after idle CPUs have been seen beside it.
 *
 * The first open ticket always gets a run, and so do an urgent ticket and the probes of a failure. The rule stops no run.
 */
import { numberOf, type TicketEntry } from "../../queue/chain/chain.ts";
import type { Load } from "../../checks/runs/host-load.ts";
import type { Span } from "./cars.ts";
import { covers, type Fact, isRunning } from "./facts.ts";
import { isEarlyProbe, isProbe } from "./run-kind.ts";
import { isOpen, type Train } from "./train.ts";

/** The runs of other containers that need this host's CPUs. */
export interface Neighbours {
  /** The wall time from which the load of all of them shows. */
  readonly from: number;
  /** The first ticket, if its run is only presumed. */
  readonly presumed?: number | undefined;
}

export interface SharedHost extends Neighbours {
  readonly load: Load;
}

export interface HostSource {
  readonly kernel: string;
  readonly facts: readonly Fact[];
  readonly tickets: readonly TicketEntry[];
  readonly now: number;
  /** How long a submitter may take to claim its ticket's run, once a second ticket has come. */
  readonly claimMs: number;
  isSubmittedHere(ticket: TicketEntry): Promise<boolean>;
}

/** A run needs this long from its claim until its load shows. */
const RAMP_MS = 1500;

/** Null if there are none. One kernel has one clock, but it can be set back, and a future time must hold nothing up. */
export async function neighboursOn(source: HostSource): Promise<Neighbours | null> {
  const { kernel, facts, now } = source;
  const presumed = await presumedRun(source);
  const starts = facts
    .filter((fact) => isRunning(fact) && !fact.local && fact.kernel === kernel && !fact.mostlyWaits)
    .map(({ startedAt }) => startedAt)
    .concat(presumed?.message.agentq?.submittedAt ?? [])
    .filter((at) => at <= now);
  if (starts.length === 0) return null;
  return { from: Math.max(...starts) + RAMP_MS, presumed: presumed && numberOf(presumed) };
}

/** The submitter of a lone ticket starts its run before the claim, or makes none until it sees a second ticket. */
async function presumedRun(source: HostSource): Promise<TicketEntry | undefined> {
  const { kernel, facts, tickets: [first, second], now, claimMs } = source;
  if (first?.message.agentq?.kernel !== kernel) return undefined;
  const age = now - (second?.message.agentq?.submittedAt ?? 0);
  const isUnclaimed = !facts.some((fact) => covers(fact, numberOf(first)));
  const isPresumed = isUnclaimed && age >= 0 && age < claimMs;
  return isPresumed && !await source.isSubmittedHere(first) ? first : undefined;
}

/** Whether a run has to wait for the host's CPUs. */
export function mustWaitForCpus(
  span: Span,
  { host, train, isUrgent }: {
    readonly host?: SharedHost | undefined;
    readonly train: Train;
    readonly isUrgent: boolean;
  },
): boolean {
  if (host === undefined || host.load === "free" || isUrgent) return false;
  if (isProbe(span)) return isEarlyProbe(span);
  const front = train.places.find(isOpen)?.car.number;
  if (front === undefined || span.subject.first > front) return true;
  return host.presumed === front ||
    train.facts.some((fact) => isRunning(fact) && covers(fact, front));
}
