/** Saves a submission in the outbox without pushing it. */
import { stateOf, wasSent } from "../outbox/state.ts";
import { differsFromRequest, warnOfLostCheck, withRequest } from "./resubmit.ts";
import type { SubmitRequest } from "./submit-request.ts";
import type { SubmitOptions, Submitted } from "./submit-types.ts";
import { isSame, newRecord, type SubmitPlace } from "../outbox/matching.ts";
import { withdraw } from "./resume.ts";
import type { SubmissionRecord } from "../outbox/submissions.ts";
import { waitForHolder } from "../outbox/wait-for-holder.ts";

type SaveOptions =
  & Pick<
    SubmitOptions,
    "clock" | "me" | "submissions" | "signal" | "budget" | "onNote" | "onWarning"
  >
  & { readonly again?: boolean };

/**
 * Saves a submission for later delivery. If the commit is in the outbox already, that record takes the new
 * options.
 */
export async function save(
  request: SubmitRequest,
  place: SubmitPlace,
  options: SaveOptions,
): Promise<Pick<Submitted, "record" | "fresh">> {
  const { submissions, me, clock } = options;
  const mine = (record: SubmissionRecord) =>
    record.candidate === request.candidate && isSame(record, place);
  if (!options.again) {
    const all = await submissions.list({ candidate: request.candidate });
    const queued = all.find((record) => stateOf(record) === "queued" && mine(record));
    // If `--again` also saved an undelivered record, that one is the latest request and is updated below.
    if (queued && !all.some((record) => stateOf(record) === "saved" && mine(record))) {
      return { record: queued, fresh: false };
    }
  }
  const waiting = await submissions.list({ candidate: request.candidate, undelivered: true });
  // The latest request wins when duplicates are merged, so it must have the latest time even if the clock went back.
  const at = Math.max(clock.wall(), ...waiting.map(({ submittedAt }) => submittedAt + 1));
  const same = waiting.filter(mine);
  for (const record of same) {
    const now = await updateSaved(request, record, at, waiting.length === 1, options);
    if (now === null) continue;
    if (now.ticket === null) {
      await submissions.protect(now);
      warnOfLostCheck(same, now, options);
    }
    // Delete the duplicates. One that may have been pushed stays, because the queue may have its ticket.
    for (const other of same) {
      if (other !== record && now.ticket === null) await withdraw(null, other, options);
    }
    return { record: now, fresh: false };
  }
  const record = newRecord(request, place, { submitter: me, now: at });
  await submissions.record(record);
  await submissions.protect(record);
  // Two concurrent calls can both record the commit. The later one withdraws its record.
  const first = (await submissions.list({ candidate: request.candidate, undelivered: true })).find(
    mine,
  );
  if (first && first.submission !== record.submission && await withdraw(null, record, options)) {
    return await save(request, place, options);
  }
  return { record, fresh: true };
}

/**
 * Applies the request's options to an existing record, or returns null if the record is gone. The record keeps its
 * id, so an unconfirmed push cannot cause a second ticket. Waits for a process that is delivering it. `isOnly`
 * means that the commit has no other record.
 * @throws `submission-busy`
 */
async function updateSaved(
  request: SubmitRequest,
  record: SubmissionRecord,
  at: number,
  isOnly: boolean,
  options: SaveOptions,
): Promise<SubmissionRecord | null> {
  const { submissions, me, again } = options;
  const { candidate, submission } = record;
  for (const pause = waitForHolder(options);;) {
    const now = stateOf(record) === "sending"
      ? null
      : await submissions.exclusively(record, async (recorded, learn) => {
        if (recorded.ticket !== null) return recorded;
        const isSecond = again && wasSent(recorded) && recorded.submitter !== me;
        if (
          recorded.kept && isOnly && !isSecond && !differsFromRequest(recorded, request)
        ) return recorded;
        const changed = {
          ...withRequest(recorded, request, { at, me }),
          kept: true,
          ...(isSecond && { again }),
        };
        await learn.change(changed);
        return changed;
      });
    if (now) return now.ticket !== null && again ? null : now;
    const left = (await submissions.list({ candidate })).find((one) =>
      one.submission === submission
    );
    if (left === undefined) return null;
    if (left.ticket !== null) return again ? null : left;
    record = left;
    await pause(record);
  }
}
