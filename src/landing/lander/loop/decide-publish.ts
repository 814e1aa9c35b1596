/** The part of `decide` that publishes results. */
import { numberOf, type TicketEntry } from "../../queue/chain/chain.ts";
import { REASONS } from "../../queue/chain/reasons.ts";
import { isAnnounced } from "../../queue/lease/control.ts";
import { decidingRuns, type Place } from "../train/train.ts";
import { linesToOffer } from "./rejected.ts";
import type { Evaluated } from "./result.ts";
import type { Action, HostNews, View, Work } from "./view.ts";
import { withLock } from "./with-lock.ts";

/** Waiters further back than this all step in for an absent publisher at the same time. */
const MAX_RANK = 4;

/** A living holder publishes a decided ticket within this many milliseconds, unless its pushes are slow. */
const PUBLISH_MS = 9000;

const hasPullRequest = ({ message }: TicketEntry): boolean => message.agentq?.pr !== undefined;

/** Publishes the decided front of the train. Null if there is none, or if another process goes first. */
export function publishFront(view: View, work: Work): Action[] | null {
  const lines = linesToOffer(view, work);
  const [line] = lines;
  if (line === undefined || work.machine.cannotPublish) return null;
  const aside = line.at(-1)!.state !== "passed" && setAside(view, line);
  if (aside) return aside;
  if (!isTurnToPublish(view, work, line)) return null;
  if (isHolderLate(view, work)) return [{ do: "take" }];
  // After a partial ref update, only an earlier lock entry tells a fast-forward from a push by hand.
  const fastForwards = line.some((place) =>
    place.state === "passed" && place.car.merge.commit === place.ticket.message.candidate
  );
  const offers = lines.flatMap((one) => offer(view, work, withoutDoubtful(one)));
  return withLock(view, [...offers, { do: "read" }], work.mode === "shared" && !fastForwards);
}

/**
 * Whether to take the lock before it expires. The lock chain counts that as a death, and so limits it to once for each
 * ticket. Otherwise landers with slow pushes would keep spoiling each other's publications.
 */
function isHolderLate({ lock, snapshot, control, isYielding, end }: View, work: Work): boolean {
  if (lock.state !== "taken" || work.mode !== "shared" || isYielding || end) return false;
  if (control.deaths?.ticket === snapshot.next) return false;
  if (control.announced?.some(({ byHost }) => byHost)) return false;
  return Math.min(lock.silentMs ?? 0, work.frontQuietMs) >= PUBLISH_MS;
}

/** Every waiter sees the same verdicts, and only one of their pushes could win. So they take turns. */
function isTurnToPublish({ lock, own }: View, work: Work, line: readonly Place[]): boolean {
  if (work.mode !== "shared" || lock.state === "ours" || own === undefined) return true;
  function isOurs(place: Place): boolean {
    const runs = decidingRuns(place);
    if (runs.length === 0) return numberOf(place.ticket) === own;
    return runs.some(({ id }) => work.attended.includes(id));
  }
  const rank = Math.min(MAX_RANK, Math.abs(own - numberOf(line[0]!.ticket)));
  return line.some(isOurs) || work.quietMs >= work.graceMs * (1 + rank / 2);
}

/** Behind other refusals, "nothing to land" may be a publication that was not recorded. It waits until it is first. */
function withoutDoubtful(line: readonly Place[]): readonly Place[] {
  const doubtful = line.findIndex((place, i) =>
    i > 0 && place.state === "refused" && place.refusal.reason === REASONS.nothing
  );
  return doubtful > 0 && line.at(-1)!.state !== "passed" ? line.slice(0, doubtful) : line;
}

/** The actions that offer one line to the origin. The actions behind them are reached only if it is rejected. */
export function offer(view: View, work: Work, line: readonly Place[]): Action[] {
  const landing = line.filter(({ state }) => state === "passed").map(({ ticket }) => ticket);
  const ruled = work.mode === "hosted" ? landing : landing.filter(hasPullRequest);
  const actions: Action[] = ruled.length > 0 ? [{ do: "confirm", tickets: ruled }] : [];
  if (landing.length > 0 && work.isMovedByHost) return [...actions, { do: "announce", line }];
  const hasCancelled = line.some(({ state }) => state === "cancelled");
  return [...actions, { do: "publish", line, news: newsForHost(view, line, hasCancelled) }];
}

/** Records results that need no train. */
export function record(view: View, line: readonly Evaluated[]): Action {
  const hasCancelled = line.some(({ verdict }) => verdict.kind === "cancelled");
  return { do: "record", line, news: newsForHost(view, line, hasCancelled) };
}

function newsForHost(
  { control }: View,
  line: readonly { ticket: TicketEntry }[],
  hasCancelled: boolean,
): HostNews | null {
  const requests = line.map(({ ticket }) => ticket).filter(hasPullRequest);
  const mayBeStaged = hasCancelled || control.announced?.some(({ byHost }) => byHost);
  return mayBeStaged || requests.length > 0 ? { requests } : null;
}

/** While the host may still land a ticket, it is refused only together with a landing that rules that out. */
export function setAside(view: View, refused: readonly { ticket: TicketEntry }[]): Action[] | null {
  const [error] = view.declined.values();
  const ticket = refused.map((one) => numberOf(one.ticket)).find((one) =>
    isAnnounced(view.control, one)
  );
  return error && ticket !== undefined ? [{ do: "set-aside", ticket, error }] : null;
}

/** Gives the ticket the result `land failed`. */
export function giveUp(view: View, ticket: TicketEntry, error: unknown): Action[] | null {
  const line = [{ ticket, verdict: { kind: "failed", error }, startedAt: view.now }] as const;
  return setAside(view, line) ?? withLock(view, [record(view, line)]);
}
