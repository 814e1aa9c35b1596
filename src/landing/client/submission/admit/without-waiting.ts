/** Separates an urgent change from the waiting tickets that it was committed on. */
import { AgentqError } from "../../../../errors.ts";
import { mergeBases } from "../../../../git/history/history.ts";
import { shortOid } from "../../../../git/objects/oid.ts";
import type { Oid } from "../../../../git/types.ts";
import { mergeTrees } from "../../../../merge/merge-trees.ts";
import { numberOf } from "../../../queue/chain/chain.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import { mergeOptionsAt, summaryOf } from "../../../integrate/provenance/commits.ts";
import { withRewrites } from "../../../integrate/provenance/landed.ts";
import { describeCommits } from "../../../integrate/provenance/objection.ts";
import { overtakenBy } from "../../../integrate/provenance/queue.ts";
import { type Replay, replay } from "../../../integrate/provenance/replay.ts";
import type { Provenance } from "../../../integrate/provenance/survey.ts";
import { isForQueue, isOwn } from "../../../clone/outbox/matching.ts";
import type { Outbox } from "../../../clone/outbox/submissions.ts";
import type { WorkingObjects } from "../../../queue/objects/working-objects.ts";
import { commitSteps } from "../../../clone/working-copy/rebuild/rebuild.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, placeOfQueue } from "../../call/session.ts";
import { spell } from "../../../../advice/spell.ts";
import { surveyOf } from "./own-work.ts";

/**
 * The commit to submit as urgent: the candidate, or a copy of its own changes without the waiting tickets below it.
 * The working copy does not change.
 * @throws `depends-on-waiting-ticket`
 */
export async function withoutWaiting(
  context: Context,
  session: LandingSession,
  outbox: Outbox,
  candidate: Oid,
): Promise<Oid> {
  const { signal } = context;
  const { queue, snapshot } = session;
  const place = placeOfQueue(context, queue);
  const undelivered = (await outbox.list({ undelivered: true }))
    .filter((one) => !one.urgent && isOwn(one, place) && isForQueue(one, place));
  const waiting = [
    ...await overtakenBy(queue, snapshot, numberOf(snapshot.queue) + 1, signal),
    ...undelivered.map(({ candidate }) => ({ ticket: null, candidate })),
  ];
  if (waiting.length === 0 || snapshot.tip === null) return candidate;
  const { objects, provenance } = await surveyOf(context, session, candidate, { waiting });
  const sentences = describeCommits(provenance.commits, ["waiting"]).join("; ");
  if (sentences === "") return candidate;
  // An earlier call has landed the copy.
  const { kind, original } = provenance.commits.at(-1)!;
  if (kind === "copy") return original!;

  const alone = await objects.withLazyFetch(() => ownChanges(context, objects, provenance), signal);
  if (alone !== null) {
    context.progress.line(
      `${sentences}. Only your other changes go ahead, as ${shortOid(alone)}.`,
    );
    return alone;
  }
  const isHead = context.repository().head().oid === candidate;
  const command = spell("submit", { candidate: !isHead && candidate });
  throw new AgentqError(
    "depends-on-waiting-ticket",
    `nothing was queued, because the urgent change does not apply by itself: ${sentences}`,
    {
      hint: `Run ${command} to queue it behind that work.`,
      details: { reason: REASONS.waiting, command },
    },
  );
}

/** The copy starts where the candidate left the branch, so that a repeated call makes the same commit. */
async function ownChanges(
  context: Context,
  objects: WorkingObjects,
  provenance: Provenance,
): Promise<Oid | null> {
  const { tip, head, rewrites } = provenance;
  if (provenance.commits.some((one) => one.kind === "waiting" && one.isCombined)) return null;
  const [onto = tip] = mergeBases(withRewrites(objects, rewrites), tip, head);
  const replayed = replay(objects, provenance, { onto, withoutWaiting: true });
  if (!replayed.clean || replayed.steps.length === 0) return null;
  if (!addsUp(replayed, provenance, onto)) return null;
  return await commitSteps(context.repository(), replayed, onto, context.signal);
}

/** Whether both tickets together give the clone's files. Deleting a file of the waiting one, say, does nothing alone. */
function addsUp({ objects, tree }: Replay, provenance: Provenance, onto: Oid): boolean {
  const commits = provenance.commits.map((commit) =>
    commit.kind === "waiting" ? commit : { ...commit, kind: "set-aside" as const }
  );
  const waiting = replay(objects, { ...provenance, commits }, { onto });
  const whole = replay(objects, provenance, { onto });
  if (!waiting.clean || !whole.clean) return false;
  const [base, options] = [summaryOf(objects, onto).tree, mergeOptionsAt(objects, provenance.tip)];
  const sum = mergeTrees(waiting.objects, base, waiting.tree, tree, options);
  return sum.clean && sum.tree === whole.tree;
}
