/** The outbox's operations, implemented on the durable store. */
import { spell } from "../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import type { Claim, Json, MessageInfo, Receipt, Store } from "../../../store/types.ts";
import { hasEnded, startLiveness } from "./delivery-liveness.ts";
import { takenBy } from "./foreign-claim.ts";
import {
  isDelivery,
  isFree,
  isOurs,
  nameOf,
  NEWER,
  owner,
  recordOf,
  submissionIn,
  type SubmissionRecord,
  ticketIn,
  unusable,
} from "./record.ts";
import type { Caller, Outbox, RecordUpdates } from "./types.ts";
import { ticketNotes } from "./ticket-notes.ts";

const QUEUE = "submissions";

/** Numbers the deliveries of this process, so that concurrent calls can tell their claims apart. */
let calls = 0;
const delivering = new Set<unknown>();

/** Loaded lazily, because only offline submissions need it. */
const gcRefs = () => import("./gc-ref.ts");

export function onStore(store: Store, stateDirectory: string, caller: Caller): Outbox {
  const notes = ticketNotes(stateDirectory);

  /** Claims a submission for this process. Returns null if it is gone or another live process holds it. */
  async function hold(id: string, life?: string, call = 0): Promise<Claim | null> {
    for (let attempt = 0; attempt < 3; attempt++) {
      const note = { ...owner(Date.now(), life), call };
      const [claim] = await store.claim(QUEUE, { id, owner: note });
      if (!claim) return null;
      if (ticketIn(claim.owner) !== null) return claim;
      if (isOurs(claim.owner)) {
        const { call: holder } = claim.owner as { call?: number };
        if (holder === call) return claim;
        if (delivering.has(holder)) return null;
      } else if (!isFree(claim.owner) && !hasEnded(stateDirectory, claim.owner)) return null;
      // If several processes try to release it, one succeeds and the others' receipts become stale.
      await unlessStale(store.release([claim.receipt]));
    }
    return null;
  }

  async function foreignClaim(
    id: string,
    what = `the submission ${id}`,
  ): Promise<AgentqError | null> {
    const claimed = await store.messages({ queue: QUEUE, state: "claimed" });
    const found = claimed.find((one) => one.id === id);
    const note = found?.reference.owner ?? null;
    return found === undefined || isDelivery(note) ? null : takenBy(note, { id, what }, store.root);
  }

  async function unprotect(record: SubmissionRecord): Promise<void> {
    if (record.kept) (await gcRefs()).releaseCommit(record, caller);
  }

  async function whileHeld<T>(
    wanted: SubmissionRecord,
    deliver: (record: SubmissionRecord, learn: RecordUpdates) => Promise<T>,
    life: string | undefined,
    call: number,
  ): Promise<T | null> {
    let claim = await hold(nameOf(wanted), life, call);
    if (claim === null) return null;
    const record = recordOf(claim);
    let done = ticketIn(claim.owner) !== null;
    try {
      if (record === null) return null;
      const change = async (to: SubmissionRecord) => {
        const { ticket: _none, ...changed } = to;
        claim = await store.migrate(claim!, () => changed as unknown as Json)
          .catch((error) => {
            if (!isAgentqError(error, "stale-generation")) throw error;
            throw new AgentqError(
              "submission-busy",
              `another process has taken over the submission ${record.submission}`,
              { cause: error },
            );
          });
      };
      return await deliver(record, {
        change,
        async nothing() {
          await unprotect(record);
          await store.ack(claim!.receipt);
          done = true;
        },
        async ticket(ticket) {
          await unprotect(record);
          await unlessStale(store.renew([claim!.receipt], { ticket }));
          done = true;
        },
      });
    } finally {
      if (!done) await unlessStale(store.release([claim.receipt]));
    }
  }

  async function claimNotes(): Promise<Json[]> {
    const claimed = await store.messages({ queue: QUEUE, state: "claimed" });
    return claimed.map(({ reference }) => reference.owner ?? null);
  }

  let listed = 0;
  const damaged = new Map<string, string>();

  /** Returns a function that looks up a record's ticket in its claim, or else in the ticket notes. */
  function knownTickets(infos: readonly MessageInfo[]) {
    let noted: ReadonlyMap<string, number> | undefined;
    const inClaims = new Map(infos.map(({ id, reference }) => [
      id,
      ticketIn(reference.owner ?? null),
    ]));
    return ({ id }: { readonly id: string }): number | null =>
      inClaims.get(id) ?? (noted ??= notes.read()).get(id) ?? null;
  }

  return {
    listed: () => listed,
    damaged: () => [...damaged.values()],
    damagedNames: () => [...damaged.keys()],
    async list({ candidate, undelivered, before, reported, except } = {}) {
      const prefix = candidate === undefined ? "" : `${candidate.slice(0, 16)}.`;
      const all = await store.messages({ queue: QUEUE });
      listed = all.length;
      const ticketOf = knownTickets(all);
      const reportedNames = reported === undefined ? null : notes.reported();
      const infos = all.filter((info) => {
        const { id } = info;
        const ticket = ticketOf(info);
        return id.startsWith(prefix) && !(except && id === nameOf(except)) &&
          !(undelivered && ticket !== null) &&
          (reportedNames === null || reportedNames.has(id) === reported) &&
          (before === undefined || (ticket !== null && ticket < before));
      });
      if (infos.length === 0) return [];
      // Peeking takes no lock, so a listing and a submission in progress never block each other.
      const claims = await store.peek(QUEUE, { ids: infos.map(({ id }) => id) });
      return claims.flatMap((claim) => {
        const record = recordOf(claim);
        if (!record) {
          damaged.set(
            claim.receipt.id,
            skipUnusable(claim, stateDirectory, candidate !== undefined),
          );
          return [];
        }
        damaged.delete(claim.receipt.id);
        const ticket = record.ticket ?? ticketOf(claim.receipt);
        const holder = ticket === null && !hasEnded(stateDirectory, claim.owner)
          ? claim.owner
          : null;
        return [{ ...record, ticket, ...(holder !== null && { holder }) }];
      });
    },
    async record(intent) {
      const { ticket: _none, ...record } = intent;
      await store.enqueue(QUEUE, nameOf(record), record as unknown as Json);
    },
    async protect(record) {
      (await gcRefs()).protectCommit(record, caller);
      // Another process may have finished with the record before there was a ref to remove.
      const all = await store.messages({ queue: QUEUE }).catch(() => null);
      const waits = ({ id, reference }: MessageInfo) =>
        id === nameOf(record) && ticketIn(reference.owner ?? null) === null;
      if (all && !all.some(waits)) await unprotect(record);
    },
    unprotect,
    async setAside(name) {
      const found = (await store.messages({ queue: QUEUE }))
        .find(({ id }) => id === name || submissionIn(id) === name);
      const claim = found ? await hold(found.id) : null;
      if (claim === null) {
        const taken = found ? await foreignClaim(found.id) : null;
        if (taken !== null) throw taken;
        return null;
      }
      const problem = unusable(claim);
      if (problem === null) {
        if (ticketIn(claim.owner) === null) await unlessStale(store.release([claim.receipt]));
        return null;
      }
      (await gcRefs()).releaseCommit({ submission: submissionIn(claim.receipt.id) }, caller);
      await store.quarantine(claim.receipt, { reason: problem });
      return claim.receipt.id;
    },
    setReported: (record, reported) => notes.setReported(nameOf(record), reported),
    settle: (record, ticket) => notes.write(nameOf(record), ticket),
    async forget(records) {
      const wanted = new Set(records.map(nameOf));
      if (wanted.size === 0) return;
      for (const record of records) await unprotect(record);
      const found = (await store.messages({ queue: QUEUE })).filter(({ id }) => wanted.has(id));
      const pending = found.filter(({ state }) => state === "pending").map(({ id }) => id);
      const receipts: Receipt[] = [
        ...found.filter(({ state }) => state === "claimed").map(({ receipt }) => receipt),
        ...(pending.length === 0
          ? []
          : (await store.claim(QUEUE, { ids: pending, owner: owner() })).map(({ receipt }) =>
            receipt
          )),
      ];
      // A stale receipt means that another agentq process has just deleted the record.
      if (receipts.length > 0) await unlessStale(store.ack(...receipts));
      notes.remove(wanted);
    },
    foreignClaim: (record) =>
      foreignClaim(nameOf(record), `the submission of commit ${record.candidate}`),
    async exclusively(wanted, deliver) {
      const life = await startLiveness(stateDirectory, claimNotes);
      const call = ++calls;
      delivering.add(call);
      return await whileHeld(wanted, deliver, life?.mark, call).finally(() => {
        delivering.delete(call);
        life?.end();
      });
    },
  };
}

async function unlessStale(work: Promise<unknown>): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (!isAgentqError(error, "stale-generation")) throw error;
  }
}

/**
 * Returns the warning for an unusable record that a listing skips. `isNeeded`: the caller wants this record's commit.
 * @throws `io-error` if the disk failed, `payload-unreadable` if the record is needed
 */
function skipUnusable(claim: Claim, stateDirectory: string, isNeeded: boolean): string {
  const { receipt: { id }, unreadable: cause } = claim;
  const problem = unusable(claim);
  const isFault = cause?.code === "io-error";
  const drop = spell("flush", { drop: id });
  if (!isFault && !isNeeded) {
    const remedy = problem === NEWER ? "" : `. To drop it, run ${drop}`;
    return `skipped the submission ${id} in the outbox: ${problem}${remedy}`;
  }
  const first = isFault
    ? "Try again. If the file stays unreadable, remove it and"
    : problem === NEWER
    ? "Upgrade agentq, or"
    : "Repair the file, or";
  throw new AgentqError(
    isFault ? "io-error" : "payload-unreadable",
    `the submission ${id} in the outbox can't be used: ${problem}`,
    {
      cause,
      hint: `${first} drop the record (${drop} --state ${shellWord(stateDirectory)}), ` +
        "then submit its commit again. Until then it keeps the flags that it was recorded with.",
      details: { ...cause?.details, record: id },
    },
  );
}
