/** Lists this clone's submissions for the queue of an admission. */
import type { Oid } from "../../../../git/types.ts";
import { isForQueue, isOwn } from "../../../clone/outbox/matching.ts";
import type { SubmissionRecord } from "../../../clone/outbox/submissions.ts";
import type { Admission } from "./types.ts";

export async function ownRecords(
  { outbox, place }: Admission,
  filter: { readonly undelivered?: true; readonly candidate?: Oid } = {},
): Promise<SubmissionRecord[]> {
  return (await outbox?.list(filter) ?? []).filter((one) =>
    isOwn(one, place) && isForQueue(one, place)
  );
}
