import type { Oid } from "../../../../git/types.ts";
import type { Context } from "../../../../landing/call/context.ts";
import {
  type LandingSession,
  outboxOrNull,
  placeOfQueue,
} from "../../../../landing/call/session.ts";
import type { SubmitRequest } from "../../../../landing/outbox/request.ts";
import type { Outbox } from "../../../../landing/outbox/submissions.ts";
import {
  findRefusedOriginal,
  findSuperseded,
} from "../../../../landing/submission/admit/replaced.ts";
import type { Admission } from "../../../../landing/submission/admit/types.ts";
import { withdrawAll } from "../../../../landing/submission/deliver/withdraw.ts";

export interface Rewriting extends Admission {
  readonly candidate: Oid;
  readonly outbox: Outbox;
}

/** Returns the request's `replaces`, and the session with the queue as it is afterwards. */
export async function replaceEarlier(
  given: Rewriting,
): Promise<{ replaces: SubmitRequest["replaces"]; session: LandingSession | null }> {
  const { candidate } = given;
  const request = { candidate, verifyCmd: null, verifyTimeout: 1800, title: null, drops: [] };
  const session = await withdrawAll(given, await findSuperseded(given, request));
  return { replaces: await findRefusedOriginal({ ...given, session }, candidate), session };
}

/** The `replaces` that a submit of the candidate would set. It drops and cancels nothing. */
export async function findReplaced(
  context: Context,
  session: LandingSession,
  candidate: Oid,
): Promise<SubmitRequest["replaces"]> {
  const [place, outbox] = [placeOfQueue(context, session.queue), await outboxOrNull(context)];
  return await findRefusedOriginal({ context, session, place, outbox }, candidate);
}
