/** Settles and renews claims. Each call is one commit, covering the claims that are still held. */
import { isAgentqError } from "../../../errors.ts";
import type {
  Claim,
  ClaimEnding,
  ClaimOptions,
  Receipt as StoreReceipt,
  Store,
} from "../../../store/mod.ts";
import type { Ending, Receipt, Settlement } from "../../contract.ts";
import { checkQueueName } from "../../names.ts";
import { findClaims, type LeaseNote, noteOwner, stillHeld } from "./leases.ts";
import { dueAfter } from "../shared.ts";

/** `requireQueue` must throw `queue-not-found` if the queue does not exist. */
export function settling(
  store: Store,
  requireQueue: (queue: string) => Promise<string>,
  now: () => number,
) {
  /** In one commit, settles the current deliveries, reports the others as `stale`, and claims more. */
  const finish = async (
    queue: string,
    endings: readonly Ending[],
    claiming: Omit<ClaimOptions, "id" | "ids"> = { count: 0 },
  ): Promise<{ settlements: Settlement[]; claims: Claim[] }> => {
    checkQueueName(queue);
    const found = await findEndings(store, queue, endings, now);
    const { outcomes, claims } = await store.finishAndClaim(queue, found.endings, claiming);
    const settlements = found.settlements(outcomes);
    if (claims.length === 0 && settlements.every((each) => each === "stale")) {
      await requireQueue(queue);
    }
    return { settlements, claims };
  };

  /** Renews the current claims in one commit. If some turn out to be stale, it retries without them. */
  const renew = async (
    queue: string,
    receipts: readonly Receipt[],
    note: (owner: string) => LeaseNote,
  ): Promise<Settlement[]> => {
    checkQueueName(queue);
    let held = await findClaims(store, queue, receipts);
    for (;;) {
      const current = held.filter((receipt) => receipt !== null);
      if (current.length === 0) {
        await requireQueue(queue);
        return held.map(() => "stale");
      }
      try {
        await store.renew(current, (old) => note(noteOwner(old)));
        return held.map((receipt) => receipt === null ? "stale" : "done");
      } catch (error) {
        if (!isAgentqError(error, "stale-generation", "name-invalid")) throw error;
        if (isAgentqError(error, "name-invalid")) held = held.map(() => null);
        else held = await stillHeld(store, queue, held);
      }
    }
  };

  return { finish, renew };
}

/** Converts endings for the store. Those whose claim is gone are left out, and `settlements` reports them as stale. */
export async function findEndings(
  store: Store,
  queue: string,
  endings: readonly Ending[],
  now: () => number,
): Promise<{ endings: ClaimEnding[]; settlements(outcomes: Settlement[]): Settlement[] }> {
  const held = await findClaims(store, queue, endings.map(({ receipt }) => receipt));
  return {
    endings: endings.flatMap((ending, i) => held[i] ? [storeEnding(ending, held[i], now)] : []),
    settlements: (outcomes) =>
      held.map((receipt) => receipt === null ? "stale" : outcomes.shift()!),
  };
}

function storeEnding(ending: Ending, receipt: StoreReceipt, now: () => number): ClaimEnding {
  return ending.how === "fail"
    ? { how: "quarantine", receipt, reason: ending.reason, untried: ending.untried ?? false }
    : {
      how: ending.how,
      receipt,
      notBefore: ending.delayMs ? dueAfter(ending.delayMs, now())! : undefined,
    };
}
