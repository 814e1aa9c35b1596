/**
 * Delivers a clone's submissions in the order in which they were saved. Otherwise a child commit could land its
 * parent without the parent's check. Later submissions wait for one that another process is delivering. They skip
 * one whose delivery fails, because it may always fail.
 */
import { AgentqError } from "../../../errors.ts";
import { mayBeSame, mayShareOrder, type SubmitPlace } from "./matching.ts";
import { isBeingSent, type Outbox, type SubmissionRecord } from "./submissions.ts";
import { waitForHolder } from "./wait-for-holder.ts";
import { shortOid } from "../../../git/objects/oid.ts";

export interface Order {
  /**
   * Calls `deliver` until this process or another has delivered the record. `deliver` returns null while the other
   * holds it. Returns null if the other process delivered it, or at once if `waits` is false.
   * @throws `submission-busy`
   */
  inTurn<T>(
    record: SubmissionRecord,
    deliver: () => Promise<T | null>,
    waits?: boolean,
  ): Promise<T | null>;
  /** The reason why this clone's later submissions to the queue must wait, or null. */
  obstacle(place: SubmitPlace): AgentqError | null;
}

/** Tracks the order for one pass over the records, oldest first. */
export function inOrder(
  options: Parameters<typeof waitForHolder>[0] & { readonly submissions: Outbox },
): Order {
  const { submissions } = options;
  const leftToOthers: SubmissionRecord[] = [];

  function obstacle(place: SubmitPlace): AgentqError | null {
    const ahead = leftToOthers.find((one) => mayShareOrder(one, place));
    if (!ahead) return null;
    return new AgentqError(
      "submission-busy",
      `${shortOid(ahead.candidate)} comes first, and another process is still delivering it`,
      { hint: "Try again when that process has finished, or stop it." },
    );
  }

  /** The record and its possible duplicates. Empty once it has a ticket or is deleted. */
  async function undelivered(record: SubmissionRecord): Promise<SubmissionRecord[]> {
    const all = await submissions.list({ candidate: record.candidate, undelivered: true });
    const now = all.find(({ submission }) => submission === record.submission);
    return now ? all.filter((one) => one === now || mayBeSame(one, now)) : [];
  }

  return {
    obstacle,
    async inTurn(record, deliver, waits = true) {
      const ahead = obstacle(record);
      if (ahead && waits) throw ahead;
      if (ahead) return null;
      const pause = waitForHolder(options);
      for (let isHeld = false;;) {
        const delivered = isHeld ? null : await deliver();
        if (delivered !== null) return delivered;
        const left = await undelivered(record);
        if (left.length === 0) return null;
        isHeld = left.some(isBeingSent);
        for (const one of isHeld ? [] : left) {
          const taken = await submissions.foreignClaim(one);
          if (taken) throw taken;
        }
        // If the wait is skipped or throws, the record stays in this list and blocks later submissions.
        leftToOthers.push(record);
        if (!waits) return null;
        await pause(record);
        leftToOthers.pop();
      }
    },
  };
}
