/**
 * The heads of pull requests that `land --label` has seen. The origin keeps them, so that all landers share them.
 *
 *     NAMESPACE/BRANCH/spec/label/NUMBER-HEAD    a commit without parents or files, whose message names the ticket
 *
 *     pushed together with the ticket ─▶ commented on ─▶ deleted once the pull request is closed
 *
 * Every change is a compare-and-swap, so only one lander makes it.
 */
import { Buffer } from "node:buffer";
import { randomUUID } from "node:crypto";
import * as z from "zod/mini";
import { AgentqError, attempt } from "../../../../errors.ts";
import type { Oid, RefUpdate } from "../../../../git/types.ts";
import { formatOf, OID_PATTERN } from "../../../../git/objects/object-format.ts";
import { chainCommit, type NewCommit } from "../../../queue/chain/chain-commit.ts";
import { count } from "../../../queue/chain/message-schemas.ts";
import { pushOnce } from "../../../queue/chain/push.ts";
import type { Queue } from "../../../queue/chain/snapshot.ts";

const RECORD_NAME = new RegExp(String.raw`^(\d{1,15})-(${OID_PATTERN})$`);

const messageSchema = z.object({ kind: z.literal("label"), ticket: z.nullable(count) });

export interface Head {
  readonly pull: number;
  readonly candidate: Oid;
}

export interface LabelRecord extends Head {
  readonly oid: Oid;
  /** The ticket whose result still needs a comment. Null once the head has its comment. */
  readonly ticket: number | null;
}

export interface LabelRecords {
  list(): Promise<LabelRecord[]>;
  /** A change that the caller pushes. A head without a record gets one. */
  prepare(
    from: Head | LabelRecord,
    ticket: number | null,
  ): Promise<{ update: RefUpdate; commit: NewCommit }>;
  /** Returns null if another lander was faster. */
  write(from: Head | LabelRecord, ticket: number | null): Promise<LabelRecord | null>;
  remove(record: LabelRecord): Promise<void>;
}

export function labelRecords(queue: Queue, signal: AbortSignal): LabelRecords {
  const { origin, names } = queue;
  const prefix = `${names.namespace}/${names.branchName}/spec/label/`;
  const refOf = ({ pull, candidate }: Head): string => `${prefix}${pull}-${candidate}`;
  let tickets = new Map<Oid, number | null>();

  const prepare: LabelRecords["prepare"] = async (from, ticket) => {
    // Two landers must never make the same commit, or both would take the push for their own.
    const message = { kind: "label", ticket, id: randomUUID() } as const;
    const commit = await chainCommit([], message, Date.now() / 1000, queue.format);
    tickets.set(commit.oid, ticket);
    const old = "oid" in from ? from.oid : null;
    return { update: { ref: refOf(from), old, new: commit.oid }, commit };
  };

  /** `pushOnce` counts wins for each `names` object. These refs come and go, so a copy keeps them out of that count. */
  const push = (update: RefUpdate, ...commits: NewCommit[]) =>
    pushOnce({ ...queue, names: { ...names } }, { updates: [update], commits, signal });

  return {
    prepare,
    async list() {
      const { refs } = await origin.refs([prefix], signal);
      const heads = [...refs].flatMap(([ref, oid]) => {
        const parts = ref.startsWith(prefix) &&
          RECORD_NAME.exec(ref.slice(prefix.length));
        return parts ? [{ pull: Number(parts[1]), candidate: parts[2]!, oid }] : [];
      });
      const unread = heads.map(({ oid }) => oid).filter((oid) => !tickets.has(oid));
      const contents = unread.length > 0 ? await origin.readCommits(unread, signal) : null;
      for (const [oid, content] of contents ?? []) tickets.set(oid, ticketIn(content));
      if (unread.some((oid) => !tickets.has(oid))) {
        const message = `a ref below ${prefix} changed while it was read`;
        throw new AgentqError("origin-unreachable", message);
      }
      const records = heads.map((head) => ({ ...head, ticket: tickets.get(head.oid) ?? null }));
      tickets = new Map(records.map(({ oid, ticket }) => [oid, ticket]));
      return records;
    },
    async write(from, ticket) {
      const { update, commit } = await prepare(from, ticket);
      const { status } = await push(update, commit);
      const hasWon = status === "unknown"
        ? (await origin.refs([update.ref], signal)).refs.get(update.ref) === commit.oid
        : status === "won";
      return hasWon ? { ...from, oid: commit.oid, ticket } : null;
    },
    async remove(record) {
      await push({ ref: refOf(record), old: record.oid, new: formatOf(record.oid).zero });
    },
  };
}

/** A record that cannot be read still shows that its head was seen. */
function ticketIn(commit: Uint8Array): number | null {
  const text = Buffer.from(commit).toString();
  const message = attempt(() => JSON.parse(text.slice(text.indexOf("\n\n"))));
  return messageSchema.safeParse(message).data?.ticket ?? null;
}
