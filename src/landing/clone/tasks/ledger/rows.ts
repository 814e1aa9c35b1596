/** What the derivation of tasks needs from a ticket and from a result.  */
import type { Oid } from "../../../../git/types.ts";
import type { ResultEntry, TicketEntry } from "../../../queue/chain/chain-entry.ts";
import type { Ticket } from "../../../queue/chain/message-schemas.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";

const MAX_TEXT = 200;

export interface Row {
  /** The commit of the chain's entry. */
  readonly oid: Oid;
  readonly ticket: number;
  readonly candidate: Oid;
}

type Terms = NonNullable<Ticket["agentq"]>;

export interface TicketRow extends
  Row,
  Pick<
    Terms,
    | "task"
    | "key"
    | "follows"
    | "after"
    | "includes"
    | "pr"
    | "author"
    | "worktree"
    | "shared"
    | "unattended"
    | "description"
    | "reverts"
    | "suspect"
  > {
  readonly title: string;
  readonly submittedAt: number;
  /** How many findings and paths its `--accept` and `--drop` name. */
  readonly overrides: number;
}

export interface ResultRow extends Row {
  readonly reason: string;
  readonly landed?: Oid | undefined;
  /** weave has landed it. */
  readonly checksIgnored?: boolean | undefined;
  /** The tip that failed the check by itself. */
  readonly brokenTip?: Oid | undefined;
  readonly endedAt: number;
}

export function ticketRow(
  { oid, seconds, message: { ticket, candidate, agentq } }: TicketEntry,
): TicketRow {
  const { task, key, follows, after, includes, pr, shared, unattended } = agentq ?? {};
  return {
    ...{ oid, ticket, candidate, task, key, follows, after, includes, pr, shared, unattended },
    title: (agentq?.title || agentq?.subject || "").slice(0, MAX_TEXT),
    description: agentq?.description,
    reverts: agentq?.reverts,
    suspect: agentq?.suspect,
    submittedAt: agentq?.submittedAt ?? seconds * 1000,
    overrides: (agentq?.accepts?.length ?? 0) + (agentq?.drops?.length ?? 0),
    author: agentq?.author?.slice(0, MAX_TEXT),
    worktree: agentq?.worktree?.slice(0, MAX_TEXT),
  };
}

export function resultRow({ oid, seconds, message }: ResultEntry): ResultRow {
  const { ticket, candidate, landed, reason, tip, agentq } = message;
  return {
    ...{ oid, ticket, candidate },
    reason: landed ? REASONS.landed : reason.slice(0, MAX_TEXT),
    landed: landed ?? undefined,
    checksIgnored: landed && !agentq ? true : undefined,
    brokenTip: agentq?.broken && tip,
    endedAt: agentq?.endedAt ?? seconds * 1000,
  };
}
