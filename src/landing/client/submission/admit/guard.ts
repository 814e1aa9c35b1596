/** Applies the guard of enqueue/guard.ts to a call. */
import { AgentqError } from "../../../../errors.ts";
import { shortOid } from "../../../../git/objects/oid.ts";
import { originUrl } from "../../../../git/transport/origin.ts";
import type { Oid } from "../../../../git/types.ts";
import { landingsOf } from "../../../queue/chain/early.ts";
import type { Queue, Snapshot } from "../../../queue/chain/snapshot.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import { guard, type GuardOptions, refuseNotices } from "../../../clone/enqueue/guard.ts";
import type { Destination } from "../../../clone/enqueue/unlanded-secrets.ts";
import type { Context } from "../../call/context.ts";
import { noticesOf } from "../notices/search.ts";
import { otherPushRemote } from "../notices/other-remote.ts";
import { spell } from "../../../../advice/spell.ts";

/** Null if the origin cannot be reached. */
type Target = { readonly queue: Queue; readonly snapshot: Snapshot } | null;

type Options = Partial<Pick<GuardOptions, "command" | "keptFlags" | "onWarning">>;

export function destinationOf(context: Context, target: Target): Destination {
  const { signal, branch, remote } = context;
  if (target === null) {
    const url = originUrl(context.repository(), remote);
    return { url, branch, origin: null, tip: null, signal };
  }
  const { queue: { origin, names }, snapshot: { tip } } = target;
  const landedAmong = (commits: readonly Oid[]) => landedCandidates(target, commits, signal);
  return {
    url: origin.url,
    branch: names.branchName,
    origin,
    tip,
    landedAmong,
    assertNotPurged: (commits) => assertNotPurged(context, target, commits),
    signal,
  };
}

/** A purged candidate may hold a secret that the guard cannot recognize. @throws `needs-sync` */
async function assertNotPurged(
  context: Context,
  { queue, snapshot: { removedHead } }: NonNullable<Target>,
  commits: readonly Oid[],
): Promise<void> {
  if (removedHead === undefined) return;
  const { readRemoved } = await import("../../../queue/chain/removed.ts");
  const { purged } = await readRemoved(queue.origin, removedHead, context.signal);
  const found = commits.find((commit) => purged?.has(commit));
  if (found === undefined) return;
  const command = spell("sync");
  throw new AgentqError(
    "needs-sync",
    `commit ${shortOid(found)} has landed under another id and was purged, ` +
      "and a ticket would publish it again",
    {
      hint: `Run ${command}, which rebuilds your own commits on the branch. Then submit again.`,
      details: { command },
    },
  );
}

/** How many landings are searched for a clone's earlier candidates. */
const MAX_LANDINGS = 256;

/** A purged candidate does not count, because a ticket that is built on it would publish it again. */
async function landedCandidates(
  { queue: { chains }, snapshot }: NonNullable<Target>,
  commits: readonly Oid[],
  signal: AbortSignal,
): Promise<Oid[]> {
  const wanted = new Set(commits);
  const found: Oid[] = [];
  let searched = 0;
  for await (const { ticket, candidate } of landingsOf(chains, snapshot, signal)) {
    if (++searched > MAX_LANDINGS) break;
    if (!wanted.has(candidate)) continue;
    const { message } = await chains.find("queue", snapshot.queue!, ticket, signal);
    if (message.candidate === candidate) found.push(candidate);
  }
  return found;
}

/** @throws `secret-found`, `needs-sync` */
export async function guardRequest(
  context: Context,
  target: Target,
  request: SubmitRequest,
  { command = "submit", keptFlags = {}, onWarning = context.progress.warn }: Options,
): Promise<void> {
  const clone = context.repository();
  const destination = destinationOf(context, target);
  // A pull request shows its changes to its reviewers, and a trial lands nothing.
  const isOwnLanding = command === "submit" && request.pr === undefined;
  if (isOwnLanding && !("submission" in request)) {
    refuseNotices(clone, request, keptFlags, otherPushRemote(context, destination));
  }
  await guard(clone, request, destination, {
    command,
    keptFlags,
    onWarning,
    ...(isOwnLanding &&
      { noticesOf: (unlanded) => noticesOf(clone, request, keptFlags, unlanded) }),
  });
}
