/** Claims messages and renews claims. Like every operation in this folder, each is one transaction. */
import { AgentqError } from "../../errors.ts";
import { heldReference, makeClaim, makeReceipt } from "../claims.ts";
import { assertId, assertQueueName } from "../names.ts";
import { compareReferences, getSlot, setSlot, type StoreState } from "../state/state.ts";
import {
  readOrError,
  type StoreContext,
  transact,
  type Transaction,
} from "../state/transaction.ts";
import type { Claim, ClaimOptions, Json, Receipt, Reference } from "../types.ts";
import { isReadFault } from "../payload.ts";
import { quarantineHeld } from "./finish.ts";
import { dueTime, promoteDue } from "../delays.ts";

const MAX_OWNER_BYTES = 1024;

/** Claims the oldest pending messages, or those named. A named message that is already claimed is returned as is. */
export async function claim(
  context: StoreContext,
  queue: string,
  options: ClaimOptions = {},
): Promise<Claim[]> {
  const { id } = options;
  const ids = id === undefined ? options.ids : [id];
  assertQueueName(queue);
  ids?.forEach(assertId);
  if (typeof options.owner !== "function") assertOwner(options.owner);
  return await transact(context, (transaction) => {
    if (ids === undefined) {
      promoteDue(transaction, queue);
      return takeOldest(transaction, queue, options);
    }
    return ids.flatMap((id) => {
      const { claimed, pending } = getSlot(transaction.state, queue, id);
      if (claimed !== null) return [handOut(transaction, queue, id, claimed)];
      return pending === null
        ? []
        : [take(transaction, queue, id, pending, ownerNote(options.owner))];
    });
  }, options.signal);
}

/** The limit on messages skipped because of disk errors. Each failed read may take seconds. */
const MAX_SKIPPED = 16;

/**
 * Claims the oldest pending messages inside a transaction. Those that `unfit` rejects become dead letters. A message
 * whose payload fails with EIO is skipped and stays pending. That error is thrown only if nothing could be claimed and
 * `lenient` is false.
 */
export function takeOldest(
  transaction: Transaction,
  queue: string,
  { count = 1, owner, unfit }: Omit<ClaimOptions, "id" | "ids">,
  lenient = false,
): Claim[] {
  const claims: Claim[] = [];
  const passedOver = new Map<string, unknown>();
  while (claims.length < count && passedOver.size <= MAX_SKIPPED) {
    const want = count - claims.length + passedOver.size;
    const oldest = oldestPending(transaction.state, queue, want);
    const note = oldest.length > passedOver.size ? ownerNote(owner) : undefined;
    const known = new Set(passedOver.keys());
    for (const [id, reference] of oldest) {
      if (known.has(id)) continue;
      let claim: Claim;
      try {
        claim = take(transaction, queue, id, reference, note);
      } catch (error) {
        if (!isReadFault(error)) throw error;
        passedOver.set(id, error);
        continue;
      }
      const reason = unfit?.(claim) ?? null;
      if (reason === null) claims.push(claim);
      else {
        const held = heldReference(transaction.state, claim.receipt);
        quarantineHeld(transaction, claim.receipt, held, { reason });
      }
    }
    if (oldest.length < want) break;
  }
  const [fault] = passedOver.values();
  if (fault !== undefined && claims.length === 0 && !lenient) throw fault;
  return claims;
}

/** Replaces the owner note of all the claims, or of none. A function is called with each claim's current note. */
export async function renew(
  context: StoreContext,
  receipts: readonly Receipt[],
  owner: Json | ((note: Json | null) => Json),
): Promise<Receipt[]> {
  if (typeof owner !== "function") assertOwner(owner);
  if (receipts.length === 0) return [];
  return await transact(context, (transaction) => {
    const held = receipts.map((receipt) => heldReference(transaction.state, receipt));
    transaction.change();
    return receipts.map(({ queue, id }, index) => {
      const old = held[index]!.owner ?? null;
      const note = ownerNote(typeof owner === "function" ? () => owner(old) : owner);
      const claimed = withOwner(held[index]!, note);
      setSlot(transaction.state, queue, id, { claimed });
      return makeReceipt(context.storeId, queue, id, claimed, transaction.revision);
    });
  });
}

/**
 * The oldest messages that can be claimed: pending ones without a delay whose id isn't claimed at the same time.
 * One pass for one message; sorting only for batches.
 */
export function oldestPending(
  state: StoreState,
  queue: string,
  count: number,
): [id: string, reference: Reference][] {
  const entry = state.queues.get(queue);
  if (entry === undefined || !(count >= 1)) return [];
  if (count === 1) {
    let oldest: [string, Reference] | null = null;
    for (const [id, { pending, claimed }] of entry.slots) {
      if (pending === null || claimed !== null || dueTime(pending) !== null) continue;
      if (oldest === null || compareReferences(pending, oldest[1]) < 0) oldest = [id, pending];
    }
    return oldest === null ? [] : [oldest];
  }
  const candidates: [string, Reference][] = [];
  for (const [id, { pending, claimed }] of entry.slots) {
    if (pending !== null && claimed === null && dueTime(pending) === null) {
      candidates.push([id, pending]);
    }
  }
  return candidates.sort((a, b) => compareReferences(a[1], b[1])).slice(0, count);
}

function take(
  transaction: Transaction,
  queue: string,
  id: string,
  pending: Reference,
  owner: Json | undefined,
): Claim {
  const claimed = withOwner({ ...pending, deliveries: (pending.deliveries ?? 0) + 1 }, owner);
  // Read the payload first, so that a failed read leaves the message unchanged.
  const claim = handOut(transaction, queue, id, claimed);
  transaction.change();
  setSlot(transaction.state, queue, id, { pending: null, claimed });
  return claim;
}

/** Builds the claim. The payload is read under the lock, so no other transaction can delete it meanwhile. */
function handOut(transaction: Transaction, queue: string, id: string, claimed: Reference): Claim {
  const { context, revision } = transaction;
  const receipt = makeReceipt(context.storeId, queue, id, claimed, revision);
  return makeClaim(receipt, claimed, readOrError(transaction, claimed.object));
}

function withOwner(reference: Reference, owner: Json | undefined): Reference {
  const { owner: _previous, ...rest } = reference;
  return owner === undefined ? rest : { ...rest, owner };
}

/** A function is called here, under the lock, so the time that it records is not older than the claim. */
function ownerNote(owner: ClaimOptions["owner"]): Json | undefined {
  const note = typeof owner === "function" ? owner() : owner;
  assertOwner(note);
  return note;
}

function assertOwner(owner: Json | undefined): void {
  if (owner === undefined) return;
  const bytes = new TextEncoder().encode(JSON.stringify(owner)).length;
  if (bytes <= MAX_OWNER_BYTES) return;
  throw new AgentqError(
    "limit-exceeded",
    `the owner note is ${bytes} bytes, which exceeds the limit of ${MAX_OWNER_BYTES}`,
    { hint: "Use a shorter owner note. It is stored with every claim." },
  );
}
