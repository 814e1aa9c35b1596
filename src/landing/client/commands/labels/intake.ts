/** Queues the head of a labelled pull request. */
import { isAgentqError } from "../../../../errors.ts";
import { shortOid } from "../../../../git/objects/oid.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { numberOf } from "../../../queue/chain/chain.ts";
import { hasResult } from "../../../queue/chain/early.ts";
import { ticketsFrom } from "../../../queue/chain/read-ahead.ts";
import { readSnapshot, type Snapshot } from "../../../queue/chain/snapshot.ts";
import { branchConfigAt } from "../../../settings/branch-config.ts";
import { whyUnusable } from "../../../lander/hosts/admission.ts";
import { oneLine, type PullRequest } from "../../../lander/hosts/host.ts";
import { readHeads, stagingBranch } from "../../../lander/hosts/stage-refs.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import { createWorkingObjects } from "../../../queue/objects/working-objects.ts";
import { describeCandidate, VERIFY_TIMEOUT } from "../../submission/prepare/candidate.ts";
import { placeOfQueue, reaches } from "../../call/session.ts";
import { errorComment } from "./comment.ts";
import type { LabelRecord } from "./records.ts";
import { commentOnce, type Route } from "./report.ts";
import { inClone } from "../../call/context.ts";
import { admitWithoutClone } from "../../submission/admit/mod.ts";
import type { Admitted } from "../../submission/admit/types.ts";
import { deliverWithoutRecord } from "../../submission/deliver/mod.ts";

/** What one look has read, in this order. A ticket that has no record here comes after `snapshot`. */
export interface Seen {
  readonly snapshot: Snapshot;
  readonly records: readonly LabelRecord[];
}

/** Queues the pull request unless its head has been seen. Returns why it is passed over, if that is worth saying. */
export async function intake(route: Route, pull: PullRequest, seen: Seen): Promise<string | null> {
  const { context, session: { origin, queue }, host, records, submitter, label } = route;
  const { signal } = context;
  if (pull.source === null) return "comes from a fork";
  if (pull.source.startsWith(stagingBranch(queue.names, ""))) return null;
  const unusable = whyUnusable(pull, queue.names.branchName);
  if (unusable !== null) return unusable;
  const isSeen = (commit: Oid): boolean =>
    seen.records.some((record) => record.pull === pull.number && record.candidate === commit);
  // The API can lag behind a push, so the head is read from the origin.
  const { authored: candidate } = await readHeads(queue, pull, signal);
  if (candidate === null || isSeen(candidate)) return null;
  const { missing } = await host.review(pull.number, signal);
  if (missing !== null) return missing;
  const snapshot = await readSnapshot(queue, signal);
  if (snapshot.tip === null || await isWaiting(route, snapshot, candidate)) return null;
  const clone = await route.repository();
  await fetchWithFiles(route, clone, candidate, snapshot.tip);
  // After a landing on its own branch, the host takes a moment to show the pull request as merged.
  if (await reaches(context, origin, snapshot.tip, candidate, clone)) return null;

  const head = { pull: pull.number, candidate };
  const request: SubmitRequest = {
    ...describeCandidate(clone, candidate),
    title: oneLine(pull.title),
    pr: pull.number,
    verifyCmd: null,
    verifyTimeout: VERIFY_TIMEOUT,
    drops: [],
  };
  const admission = {
    context: inClone(context, clone),
    session: { ...route.session, snapshot },
    place: placeOfQueue(context, queue),
    outbox: null,
    again: false,
    warn: context.progress.warn,
  };
  let admitted: Admitted;
  try {
    admitted = await createWorkingObjects(origin, clone.objects)
      .withLazyFetch(() => admitWithoutClone(admission, request), signal);
  } catch (error) {
    if (!isAgentqError(error, "secret-found", "needs-sync")) throw error;
    await commentOnce(route, head, errorComment(candidate, error));
    return "has commits that must not be published";
  }
  // Every lander derives the same submission, and `enqueue` gives a submission only one ticket.
  const submission = `label-${pull.number}-${candidate}`;
  const entry = await deliverWithoutRecord(admitted, { submission, submitter, label }, {
    since: seen.snapshot.queueHead,
    alongside: (ticket) => records.prepare(head, ticket),
  });
  const commit = shortOid(candidate);
  context.progress.line(`pull request ${pull.number} at ${commit} is ticket ${numberOf(entry)}`);
  return null;
}

/** Whether the commit has a waiting ticket, as after `submit --pr`. */
async function isWaiting(
  { context: { signal }, session: { queue } }: Route,
  snapshot: Snapshot,
  candidate: Oid,
): Promise<boolean> {
  const waiting = await ticketsFrom(queue, snapshot, snapshot.next, snapshot.unacked, signal);
  return waiting.some(({ message }) =>
    message.candidate === candidate && !hasResult(snapshot, message.ticket)
  );
}

/** The guard passes over files that a partial clone lacks, so the new ones and its settings are fetched first. */
async function fetchWithFiles(
  { context: { signal }, session: { origin } }: Route,
  clone: Repository,
  candidate: Oid,
  tip: Oid,
): Promise<void> {
  await origin.fetch([tip, candidate], clone.objects, { signal });
  if (!clone.objects.isPartial) return;
  await origin.fetch([candidate], clone.objects, { refetch: true, haves: [tip], signal });
  const objects = createWorkingObjects(origin, clone.objects);
  for (const commit of [tip, candidate]) {
    await objects.withLazyFetch(() => branchConfigAt(objects, commit), signal).catch((error) => {
      // The lander refuses the ticket for it, with a report.
      if (!isAgentqError(error, "pins-invalid")) throw error;
    });
  }
}
