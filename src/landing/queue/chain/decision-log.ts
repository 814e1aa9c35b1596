/**
 * The entries of the ref `decisions`. Each repeats the newest 500 decisions, so most readers need only the head.
 * Before a decision is dropped, an entry that has it joins the `archive`, which every later entry names.
 *
 *     1 ── … ── 500 ── … ── 1000 ── … ── head
 *                ▲           ▲            │
 *                └───────────┴─ archive ──┘
 */
import * as z from "zod/mini";
import { AgentqError } from "../../../errors.ts";
import type { Oid, RefUpdate } from "../../../git/types.ts";
import { withCause } from "../../../migrations/decisions.ts";
import { chainCommit, type NewCommit, parseChainCommit } from "./chain-commit.ts";
import { count, decisionSchema, oid } from "./message-schemas.ts";
import { decisionsRef } from "./names.ts";
import type { Queue, Snapshot } from "./snapshot.ts";

/** With the limit of a reason, this keeps an entry below the size limit of a message. */
const MAX_DECISIONS = 500;
const READ_AHEAD = 32;
const MAX_CACHED = 16;

const entrySchema = z.object({
  kind: z.literal("decisions"),
  /** Decisions on tickets below this number may be only in the archive. */
  from: count,
  decisions: z.array(decisionSchema),
  /** Earlier entries, oldest first, each after its lowest and highest ticket. Version 0.7 does not keep it. */
  archive: z.optional(z.array(z.tuple([count, count, oid]))),
  /** How many of the first `decisions` the archive has too. */
  archived: z.optional(count),
});

export type Decision = z.infer<typeof decisionSchema>;
type Message = z.infer<typeof entrySchema>;
type Archive = NonNullable<Message["archive"]>;
type Entry = Message & { readonly oid: Oid; readonly parent: Oid | undefined };

const cache = new Map<Oid, Entry>();

async function parseEntry(
  { names }: Queue,
  oid: Oid,
  content: Uint8Array = new Uint8Array(),
): Promise<Entry> {
  try {
    const { message, parents: [parent] } = await parseChainCommit("lock", oid, content);
    const entry = entrySchema.parse(JSON.parse(message));
    return { ...entry, decisions: entry.decisions.map(withCause), oid, parent };
  } catch (cause) {
    throw new AgentqError("corrupt-chain", `commit ${oid} in ${decisionsRef(names)} is not valid`, {
      cause,
      hint:
        "Restore or delete that ref. Without it, the tasks that were declined or given up are open again.",
      details: { oid },
    });
  }
}

async function readEntry(queue: Queue, oid: Oid, signal?: AbortSignal): Promise<Entry> {
  const known = cache.get(oid);
  if (known) return known;
  const entry = await parseEntry(
    queue,
    oid,
    (await queue.origin.readCommits([oid], signal)).get(oid),
  );
  if (cache.size >= MAX_CACHED) cache.clear();
  cache.set(oid, entry);
  return entry;
}

function pointerTo({ oid, decisions }: Entry): Archive[number] {
  const tickets = decisions.map(({ ticket }) => ticket);
  return [Math.min(...tickets), Math.max(...tickets), oid];
}

/** After entries of an older version, it is rebuilt from the ref's history. */
async function archiveOf(queue: Queue, head: Entry, signal?: AbortSignal): Promise<Archive> {
  const entries = [head];
  let fetched = new Map<Oid, Uint8Array>();
  for (let at = head; !at.archive && at.from > 0 && at.parent; entries.unshift(at)) {
    if (!fetched.has(at.parent)) {
      fetched = await queue.origin.readCommits([at.parent], signal, READ_AHEAD);
    }
    at = await parseEntry(queue, at.parent, fetched.get(at.parent));
  }
  const archive = [...entries[0]!.archive ?? []];
  const idsIn = ({ decisions }: Entry): string[] =>
    decisions.map(({ ticket, at }) => `${ticket} ${at}`);
  let saved = new Set<string>();
  for (const [index, entry] of entries.slice(0, -1).entries()) {
    const kept = new Set(idsIn(entries[index + 1]!));
    if (idsIn(entry).every((id) => kept.has(id) || saved.has(id))) continue;
    archive.push(pointerTo(entry));
    saved = new Set(idsIn(entry));
  }
  return head.archive = archive;
}

/**
 * The newest decisions, and any older one on `tickets`. A ticket has at most one.
 * @throws `corrupt-chain`
 */
export async function readDecisions(
  queue: Queue,
  { decisionsHead }: Snapshot,
  signal?: AbortSignal,
  tickets: readonly number[] | "all" = [],
): Promise<Pick<Message, "from" | "decisions">> {
  if (decisionsHead === undefined) return { from: 0, decisions: [] };
  const head = await readEntry(queue, decisionsHead, signal);
  const found = new Set(head.decisions.map(({ ticket }) => ticket));
  const isSought = (lowest: number, highest: number): boolean =>
    tickets === "all" ||
    tickets.some((one) => lowest <= one && one <= highest && one < head.from && !found.has(one));
  if (!isSought(0, Infinity)) return head;
  const decisions = [...head.decisions];
  for (const [lowest, highest, oid] of (await archiveOf(queue, head, signal)).toReversed()) {
    if (!isSought(lowest, highest)) continue;
    const older = (await readEntry(queue, oid, signal)).decisions
      .filter(({ ticket }) => !found.has(ticket) && isSought(ticket, ticket));
    for (const { ticket } of older) found.add(ticket);
    decisions.unshift(...older);
  }
  return { from: head.from, decisions };
}

/** The ref update that records a decision, for the caller to push. */
export async function prepareDecision(
  queue: Queue,
  { decisionsHead: old }: Snapshot,
  decision: Decision,
  signal?: AbortSignal,
): Promise<{ update: RefUpdate; commit: NewCommit }> {
  const message: Message = old
    ? await withDecision(queue, await readEntry(queue, old, signal), decision, signal)
    : { kind: "decisions", from: 0, decisions: [decision] };
  const commit = await chainCommit(old ? [old] : [], message, decision.at / 1000, queue.format);
  return { update: { ref: decisionsRef(queue.names), old: old ?? null, new: commit.oid }, commit };
}

async function withDecision(
  queue: Queue,
  head: Entry,
  decision: Decision,
  signal?: AbortSignal,
): Promise<Message> {
  const stays = ({ ticket }: Decision): boolean => ticket !== decision.ticket;
  const decisions = [...head.decisions.filter(stays), decision];
  const archive = [...await archiveOf(queue, head, signal)];
  let archived = head.decisions.slice(0, head.archived ?? 0).filter(stays).length;
  let { from } = head;
  if (decisions.length > MAX_DECISIONS) {
    if (archived === 0) {
      archive.push(pointerTo(head));
      archived = decisions.length - 1;
    }
    from = Math.max(from, decisions.shift()!.ticket + 1);
    archived--;
  }
  return { kind: "decisions", from, decisions, ...(from > 0 && { archive, archived }) };
}
