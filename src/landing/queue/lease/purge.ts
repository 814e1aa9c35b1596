/**
 * Builds chains that take the place of the queue's, without old candidates and reports.
 *
 * Every ticket keeps its number, its submission id and its result, so a client of any version finds its own ticket.
 * Readers require a ticket's second parent to be its candidate, and a result's to be the landed commit. So a candidate
 * that the branch lacks is replaced by an empty commit, and a landing that the branch lost gets another reason.
 *
 *     queue  0 ── 1 ── 2 ── 3 (waits)          done  0 ── 1 ── 2
 *             \    \    \    \                        \
 *              empty commit   candidate                landed, and still on the branch
 *
 * Any mix of old and new refs is a valid queue, in case an origin crashes in the middle of the push.
 * The next purge then replaces the rest.
 */
import { advice } from "../../../advice/text.ts";
import { command, commandName } from "../../../advice/command.ts";
import type { Oid, RefUpdate } from "../../../git/types.ts";
import type { Entry, NumberedChain } from "../chain/chain.ts";
import { chainCommit, type NewCommit } from "../chain/chain-commit.ts";
import type { Lists } from "../chain/lists.ts";
import type { Result, SkipList, Ticket } from "../chain/messages.ts";
import { earlyRef } from "../chain/names.ts";
import { readAhead } from "../chain/read-ahead.ts";
import { REASONS } from "../chain/reasons.ts";
import { blockList, blockParts, nextSkipList } from "../chain/skip.ts";
import type { Queue, Snapshot } from "../chain/snapshot.ts";
import { withoutSecrets } from "../../../secrets/redactor.ts";
import { type Control, lockCommit } from "./control.ts";

const PURGED_REPORT = `${commandName("purge")} removed this report.`;

export interface PurgeInput {
  readonly queue: Queue;
  readonly snapshot: Snapshot;
  readonly control: Control;
  readonly isOnBranch: (commit: Oid) => boolean;
  /** The caller's participant id, and the wall time in milliseconds. */
  readonly by: string;
  readonly at: number;
  readonly signal: AbortSignal;
}

export interface PurgePlan {
  readonly updates: readonly RefUpdate[];
  readonly commits: readonly NewCommit[];
  /** The candidates that the tickets stop naming. */
  readonly candidates: ReadonlySet<Oid>;
  /** Those of them that landed as a squash or a rebase, oldest first. */
  readonly squashed: readonly Oid[];
  readonly reports: number;
  /** The landings that the branch lost. */
  readonly removed: readonly { readonly ticket: number; readonly landed: Oid }[];
  /** The tickets that keep their candidates because they have no result in `done`, as they were. */
  readonly waiting: readonly Ticket[];
}

/** Reads the whole queue, and changes nothing. @throws `corrupt-chain` */
export async function planPurge(input: PurgeInput): Promise<PurgePlan> {
  const { queue: { names, chains, format }, snapshot, control, isOnBranch, by, at, signal } = input;
  const commits: NewCommit[] = [];
  const updates: RefUpdate[] = [];
  const waiting: Ticket[] = [];
  const removed = new Map<number, Oid>();
  const reports = new Set<number>();
  const candidates = new Set<Oid>();
  const squashed: Oid[] = [];
  /** The tickets whose landing is still on the branch. */
  const standing = new Set<number>();

  async function add(parents: Oid[], message: { kind: string }, seconds: number): Promise<Oid> {
    signal.throwIfAborted();
    commits.push(await chainCommit(parents, message, seconds, format));
    return commits.at(-1)!.oid;
  }
  const genesis = (chain: NumberedChain) => ({ kind: "genesis", chain });

  /** Oldest first. `early` has gaps in its numbers, so this follows the parents without checking them. */
  async function entriesFrom<C extends NumberedChain>(chain: C, head: Oid): Promise<Entry<C>[]> {
    const entries: Entry<C>[] = [];
    for (let oid: Oid | undefined = head; oid !== undefined;) {
      const [entry]: (Entry<C> | null)[] = await chains.read(chain, [oid], signal, READ_AHEAD);
      if (entry && entries.length % READ_AHEAD === 0) {
        await readAhead(
          chains,
          chain,
          entry,
          Math.max(0, entry.message.ticket - READ_AHEAD),
          signal,
        );
      }
      if (entry) entries.push(entry);
      oid = entry?.parents[0];
    }
    return entries.reverse();
  }

  const empty = await add([], { kind: "purged" }, 0);

  async function rewriteTickets(old: Oid): Promise<void> {
    const listsFor = skipLists();
    let head = await add([], genesis("queue"), 0);
    for (const { message, seconds } of await entriesFrom("queue", old)) {
      const { ticket, candidate } = message;
      // A cancellation counts only if no result precedes it, and an early result is matched by its candidate.
      const isCancelled = control.cancelled.includes(ticket) &&
        !snapshot.early?.some((early) => early.message.ticket === ticket);
      const waits = ticket >= snapshot.next && !isCancelled;
      const isKept = waits || candidate === empty || isOnBranch(candidate);
      if (waits) waiting.push(message);
      if (!isKept) candidates.add(candidate);
      if (!isKept && standing.has(ticket)) squashed.push(candidate);
      const next = waits
        ? withoutReplaced(message, candidates)
        : purgedTicket(message, isKept ? candidate : empty, standing.has(ticket));
      head = await add([head, next.candidate], withLinks(next, listsFor(ticket, head)), seconds);
    }
    updates.push({ ref: names.queue, old, new: head });
  }

  async function rewriteResults(ref: string, old: Oid): Promise<void> {
    const listsFor = skipLists();
    const newIds = new Map<Oid, Oid>();
    let lastLanded: Oid | null = null;
    let head = await add([], genesis("done"), 0);
    for (const { oid, message, seconds } of await entriesFrom("done", old)) {
      const { ticket, landed, report, agentq } = message;
      const isLost = !!landed && !isOnBranch(landed);
      if (isLost) removed.set(ticket, landed);
      else if (landed) standing.add(ticket);
      if (report && !isOwnReport(report)) reports.add(ticket);
      const latest = agentq?.lastLanded ?? landed;
      if (latest && isOnBranch(latest)) lastLanded = latest;
      else if (landed && !isLost) lastLanded = landed;
      const uncopied = agentq?.uncopied?.map(([number, id]) => [number, newIds.get(id) ?? id]);
      const links = { lastLanded, ...ref === names.done ? listsFor(ticket, head) : { uncopied } };
      const next = withLinks(purgedResult(message, isLost), links);
      newIds.set(oid, head = await add([head, next.landed ?? []].flat(), next, seconds));
    }
    updates.push({ ref, old, new: head });
  }

  if (snapshot.doneHead) await rewriteResults(names.done, snapshot.doneHead);
  if (snapshot.earlyHead) await rewriteResults(earlyRef(names), snapshot.earlyHead);
  if (snapshot.queueHead) await rewriteTickets(snapshot.queueHead);
  // Lanes only save work. Their runs are repeated.
  const noRuns = { kind: "runs", v: 1, runs: [] };
  for (const [lane, old] of (snapshot.lanes ?? []).entries()) {
    if (old) updates.push({ ref: names.lanes[lane]!, old, new: await add([], noRuns, 0) });
  }
  const changed = updates.filter((update) => update.new !== update.old);
  if (changed.length > 0) {
    // The lease on the lock fails the push if the queue was resumed meanwhile.
    const holder = snapshot.lock?.message.holder ?? null;
    const kept = { ...control, refusals: null, announced: [] };
    commits.push(await lockCommit(null, { holder, by, at, control: kept }, format));
    changed.push({ ref: names.lock, old: snapshot.lockHead, new: commits.at(-1)!.oid });
  }
  return {
    updates: changed,
    commits,
    candidates,
    squashed,
    reports: reports.size,
    removed: [...removed].map(([ticket, landed]) => ({ ticket, landed })),
    waiting,
  };
}

const READ_AHEAD = 64;

/** Returns a function that gives the lists of each entry in turn, from its number and its parent. */
function skipLists(): (number: number, parent: Oid) => Lists {
  const lists = new Map<Oid, SkipList | undefined>();
  let skip: SkipList | undefined;
  return (number, parent) => {
    if (number === 0) return {};
    lists.set(parent, skip);
    skip = nextSkipList(number - 1, parent, skip);
    const block = blockList(number, skip, blockParts(number, skip).map((oid) => lists.get(oid)));
    return block.length > 0 ? { skip, block } : { skip };
  };
}

/** Replaces the fields that name other entries. An entry from another client has none. */
function withLinks<T extends Ticket | Result>(message: T, links: object): T {
  if (!message.agentq) return message;
  return { ...message, agentq: { ...message.agentq, skip: undefined, block: undefined, ...links } };
}

const redacted = <T extends string | null | undefined>(text: T): T =>
  text && withoutSecrets(text) as T;

/** A lander would look for the refused candidate that a ticket rewrites, and give the ticket up without it. */
function withoutReplaced(ticket: Ticket, purged: ReadonlySet<Oid>): Ticket {
  const { agentq } = ticket;
  if (!agentq?.replaces || !purged.has(agentq.replaces.candidate)) return ticket;
  return { ...ticket, agentq: { ...agentq, replaces: undefined } };
}

/** A subject may hold the secret. It is kept only if the ticket's work is on the branch. */
function purgedTicket(ticket: Ticket, candidate: Oid, stands: boolean): Ticket {
  const { agentq } = ticket;
  return {
    ...ticket,
    candidate,
    verify_cmd: null,
    agentq: agentq && {
      ...agentq,
      title: stands ? redacted(agentq.title) : null,
      subject: stands ? redacted(agentq.subject) : undefined,
      description: undefined,
      body: undefined,
      ...(candidate !== ticket.candidate && { purged: ticket.candidate }),
    },
  };
}

const LOST = "This ticket landed as ";

const isOwnReport = (report: string): boolean =>
  report === PURGED_REPORT || report.startsWith(LOST) && !report.includes("\n");

function purgedResult(result: Result, isLost: boolean): Result {
  const { report, landed, agentq } = result;
  const lost = advice`${LOST}${landed ?? ""}, which was later removed from the branch. Run ${
    command("sync")
  }, and check whether the branch still has your change.`;
  const kept = report?.startsWith(LOST) && isOwnReport(report) ? agentq?.commands : undefined;
  return {
    ...result,
    regions: [],
    report: report && !isOwnReport(report) ? PURGED_REPORT : report,
    ...(isLost && {
      landed: null,
      reason: REASONS.lost,
      report: lost.text,
    }),
    agentq: agentq && {
      ...agentq,
      verify: agentq.verify && { ...agentq.verify, cmd: "(purged)" },
      subject: landed && !isLost ? redacted(agentq.subject) : undefined,
      warnings: undefined,
      flaky: undefined,
      flakyTests: undefined,
      otherRuns: agentq.otherRuns?.map((run) => ({ ...run, command: undefined })),
      commands: isLost ? lost.commands : kept,
    },
  };
}
