/** Drops the submissions that failed in one namespace, once their commits are submitted in another. */
import { orElse } from "../../../../errors.ts";
import { isAncestor } from "../../../../git/history/history.ts";
import { warnOfLostCheck } from "../../../clone/enqueue/resubmit.ts";
import { isOwn, mayShareOrder } from "../../../clone/outbox/matching.ts";
import { stateOf } from "../../../clone/outbox/state.ts";
import type { SubmissionRecord } from "../../../clone/outbox/submissions.ts";
import type { Admitted } from "../admit/types.ts";
import { forget } from "../conclude/cleanup.ts";

/**
 * A proxy that takes only branches answers HTTP 403. That leaves a record, because such a push may still be applied.
 * @returns the undelivered records that remain
 */
export async function dropMisdirected(
  { admission: { context, outbox, place }, request }: Admitted,
  onWarning: (text: string) => void,
): Promise<SubmissionRecord[]> {
  const { objects } = context.repository();
  const isMisdirected = (record: SubmissionRecord): boolean =>
    record.namespace !== place.namespace && stateOf(record) === "unconfirmed" &&
    isOwn(record, place) && mayShareOrder(record, { ...place, namespace: record.namespace }) &&
    // Without the history, the record stays.
    orElse(false, () => isAncestor(objects, record.candidate, request.candidate));
  const undelivered = await outbox!.list({ undelivered: true });
  const dropped = undelivered.filter(isMisdirected);
  if (dropped.length === 0) return undelivered;
  warnOfLostCheck(dropped, request, { onWarning });
  await forget(context, outbox!, dropped);
  return undelivered.filter((record) => !dropped.includes(record));
}
