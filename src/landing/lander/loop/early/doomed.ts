/**
 * Finds the waiting tickets that need no check to be refused. The lander's assembler has to refuse such a ticket in
 * two trains:
 *
 *     tip ── the waiting tickets that it stands on ─ ticket     nobody else's unchecked work is the cause
 *     tip ── all tickets ahead ───────────────────── ticket     no revert or new setting is about to save it
 */
import { numberOf, type TicketEntry } from "../../../queue/chain/chain.ts";
import { hasResult } from "../../../queue/chain/early.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import type { Snapshot } from "../../../queue/chain/snapshot.ts";
import type { BranchConfig } from "../../../settings/branch-config.ts";
import type { Control } from "../../../queue/lease/control.ts";
import { type Assembler, createAssembler } from "../../train/assembler.ts";
import type { Place } from "../../train/train.ts";
import type { Refusal } from "../../workspace/workspace.ts";
import { waitingTickets } from "../observe-tickets.ts";
import { openTools, type Session } from "../session.ts";

export interface Doomed {
  readonly ticket: TicketEntry;
  readonly refusal: Refusal;
}

export interface QueueState {
  readonly snapshot: Snapshot;
  readonly control: Control;
  /** The configuration at the tip. */
  readonly config: BranchConfig;
}

const isUrgent = ({ message }: TicketEntry): boolean => message.agentq?.urgent === true;
const isResolution = ({ message }: TicketEntry): boolean =>
  message.agentq?.after?.some(({ original }) => original !== undefined) === true;
/** Until a repair has landed, the tickets above it also hold the cancelled ticket that it replaces. */
const isBlocked = ({ reason }: Refusal): boolean =>
  reason === REASONS.blocked || reason === REASONS.holdsCancelled;

/** The doomed tickets among those that fit into the longest train, oldest first. It changes nothing. */
export async function findDoomed(session: Session, state: QueueState): Promise<Doomed[]> {
  const { queue, options: { signal } } = session;
  const { workspace, assembler } = await openTools(session);
  const waiting = (await waitingTickets(session, state.snapshot, signal))
    .filter((ticket) => !hasResult(state.snapshot, numberOf(ticket)));
  const order = [...waiting.filter(isUrgent), ...waiting.filter((ticket) => !isUrgent(ticket))];

  async function stackOf(ticket: TicketEntry): Promise<TicketEntry[]> {
    const below: TicketEntry[] = [];
    for (const other of order.slice(0, order.indexOf(ticket))) {
      const commit = other.message.candidate;
      // A ticket names the resolution that it stands on, but does not contain it.
      const isNamed = ticket.message.agentq?.after?.some((one) => one.ticket === numberOf(other));
      if (isNamed || await workspace.contains(ticket.message.candidate, commit, signal)) {
        below.push(other);
      }
    }
    return [...below, ticket];
  }

  // An assembler forgets the merges that its last train did not use, and the lander still needs its own.
  const spare = createAssembler(queue, workspace);
  const doomed: Doomed[] = [];
  /** Whether `other` is a resolution of a ticket below `ticket`, and can still land. */
  function mayUnblock(other: TicketEntry, ticket: TicketEntry): boolean {
    const below = ticket.message.agentq?.after?.map((one) => one.ticket) ?? [];
    const originals = other.message.agentq?.after?.flatMap(({ original }) => original ?? []) ?? [];
    return numberOf(other) < numberOf(ticket) && originals.some((one) => below.includes(one)) &&
      !doomed.some((one) => one.ticket === other);
  }

  for (const { ticket, refusal } of await refusalsIn(assembler, state, order, signal)) {
    // The host's rules come first for a pull request, and only the lock holder talks to the host.
    if (ticket.message.agentq?.pr !== undefined) continue;
    if (isBlocked(refusal) && waiting.some((other) => mayUnblock(other, ticket))) continue;
    const stack = await stackOf(ticket);
    const refused = await refusalsIn(spare, state, stack, signal);
    const alone = refused.find((one) => one.ticket === ticket);
    // A repair merges the branch. Until the resolution below is on it, the agent would resolve that conflict again.
    const awaitsResolution = stack.some((other) =>
      isResolution(other) && !refused.some((one) => one.ticket === other)
    );
    if (alone?.refusal.reason === REASONS.merge && awaitsResolution) continue;
    // The work below it may still land, after a revert or by another ticket of its task.
    if (alone && (!isBlocked(alone.refusal) || isBlocked(refusal))) doomed.push(alone);
  }
  return doomed.sort((a, b) => numberOf(a.ticket) - numberOf(b.ticket));
}

/** "Nothing to land" is left out, because it may be a publication that was not recorded. */
async function refusalsIn(
  assembler: Assembler,
  state: QueueState,
  tickets: readonly TicketEntry[],
  signal: AbortSignal,
): Promise<Doomed[]> {
  const places = await forecast(assembler, state, tickets, signal);
  return places.flatMap((place) =>
    place.state === "refused" && place.refusal.reason !== REASONS.nothing ? [place] : []
  );
}

/** The places that the tickets would have in one train if every check passed. */
export async function forecast(
  assembler: Assembler,
  state: QueueState,
  tickets: readonly TicketEntry[],
  signal: AbortSignal,
): Promise<readonly Place[]> {
  const withoutRuns = { facts: [], staged: [], rejected: new Map(), host: null, isHosted: false };
  const { places } = await assembler.assemble({ ...state, ...withoutRuns, tickets }, signal);
  return places;
}
