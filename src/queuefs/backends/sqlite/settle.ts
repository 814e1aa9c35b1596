/** Acknowledges, fails, requeues and renews deliveries that are still current. */
import type { StatementSync } from "node:sqlite";
import type { LeaseClock } from "../../clock.ts";
import type { Ending, Receipt, Settlement } from "../../contract.ts";
import { callerPrefix } from "../../owner.ts";
import type { Database } from "./database.ts";
import { bury } from "./dead-letters.ts";
import { requireQueue } from "./queries.ts";
import { dueAfter } from "../shared.ts";
import { moveToBack } from "./delays.ts";

/** Settles one delivery inside a write transaction. */
export function end(
  db: Database,
  queue: string,
  ending: Ending,
  now: () => number,
): Settlement {
  const { how, receipt } = ending;
  if (how === "ack") return ackOne(db, queue, receipt);
  const row = findCurrent(db, queue, receipt);
  if (row === null) return "stale";
  if (how === "fail") {
    bury(db, row, ending.reason, Date.now(), ending.untried);
    return "done";
  }
  if (db.sql(SUPERSEDED).get(row) !== undefined) {
    db.sql(DROP).run(row);
    return "superseded";
  }
  if (how === "requeue") moveToBack(db, row, 1, dueAfter(ending.delayMs, now()));
  else if (ending.delayMs) moveToBack(db, row, 0, dueAfter(ending.delayMs, now()));
  else db.sql(RELEASE).run(row, 0);
  return "done";
}

/** Conditions that select the row of a current delivery, by its lease or by its owner. */
const BY_LEASE = `id = ?3 AND queue_name = ?1 AND message_id = ?2 AND status = 'processing'
  AND agentq_delivery = ?4 AND agentq_owner = ?5`;
const BY_OWNER = `queue_name = ?1 AND message_id = ?2 AND status = 'processing'
  AND substr(agentq_owner, 1, length(?3)) = ?3`;

/** The two variants of a statement, one for each kind of receipt. */
interface Statements {
  readonly byLease: string;
  readonly byOwner: string;
}
const either = (statement: string): Statements => ({
  byLease: `${statement} WHERE ${BY_LEASE}`,
  byOwner: `${statement} WHERE ${BY_OWNER}`,
});
const ACK = either("DELETE FROM queue_messages");
const FIND = either("SELECT id FROM queue_messages");
const RENEW = either(
  `UPDATE queue_messages
  SET agentq_granted_boot = ?6, agentq_granted_wall = ?7, agentq_lease_ms = ?8`,
);

type Values = (string | number | null)[];

/** Returns the parameters for a receipt's statement, or null if the lease token is malformed. */
function valuesOf(queue: string, receipt: Receipt): Values | null {
  if (!("lease" in receipt)) return [queue, receipt.id, callerPrefix(receipt.owner)];
  const lease = /^(\d{1,15})\.(\d{1,15})\.(.+)$/s.exec(receipt.lease);
  if (lease === null) return null;
  return [queue, receipt.id, Number(lease[1]), Number(lease[2]), lease[3]!];
}

function statementFor(db: Database, statements: Statements, receipt: Receipt): StatementSync {
  return db.sql("lease" in receipt ? statements.byLease : statements.byOwner);
}

/** Acks with one DELETE per receipt and a single commit. */
export function ack(db: Database, queue: string, receipts: readonly Receipt[]): Settlement[] {
  const settlements = receipts.length === 1
    ? [db.run(() => ackOne(db, queue, receipts[0]!))]
    : db.write(() => receipts.map((receipt) => ackOne(db, queue, receipt)));
  if (!settlements.includes("done")) db.run(() => requireQueue(db, queue));
  return settlements;
}

function ackOne(db: Database, queue: string, receipt: Receipt): Settlement {
  const values = valuesOf(queue, receipt);
  if (values === null) return "stale";
  return statementFor(db, ACK, receipt).run(...values).changes === 0 ? "stale" : "done";
}

/** Renews leases in one transaction. They restart when the lock is acquired, so waiting does not shorten them. */
export function renew(
  db: Database,
  queue: string,
  receipts: readonly Receipt[],
  leaseMs: number,
  clock: LeaseClock,
): Settlement[] {
  return db.write(() => {
    const now = clock();
    const settlements = receipts.map((receipt): Settlement => {
      const values = valuesOf(queue, receipt);
      if (values === null) return "stale";
      // Numbered parameters must be bound up to the highest one used, so fill the gap before ?6.
      while (values.length < 5) values.push(null);
      const { changes } = statementFor(db, RENEW, receipt)
        .run(...values, now.boot, now.wall, leaseMs);
      return changes === 0 ? "stale" : "done";
    });
    if (!settlements.includes("done")) requireQueue(db, queue);
    return settlements;
  });
}

/** The row of a current delivery, or null. */
function findCurrent(db: Database, queue: string, receipt: Receipt): number | null {
  const values = valuesOf(queue, receipt);
  if (values === null) return null;
  const row = statementFor(db, FIND, receipt).get(...values);
  return row === undefined ? null : Number(row.id);
}

export const RELEASE = `UPDATE queue_messages SET status = 'pending', processing_started_at = NULL,
  agentq_owner = NULL, agentq_attempts = agentq_attempts + ?2 WHERE id = ?1`;
export const DROP = "DELETE FROM queue_messages WHERE id = ?1";
export const SUPERSEDED = `SELECT 1 FROM queue_messages AS n INDEXED BY idx_queue_message_id
  JOIN queue_messages AS o ON o.id = ?1
  WHERE n.queue_name = o.queue_name AND n.message_id = o.message_id
    AND (n.status = 'pending' OR n.status = 'delayed' AND n.id > o.id) LIMIT 1`;
