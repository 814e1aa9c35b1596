/**
 * The queue at one moment: one ref advertisement and the messages of its heads. Every decision is made from a
 * single snapshot, never from a mix of two.
 */
import { spell } from "../../../advice/spell.ts";
import type { Flags } from "../../../advice/command.ts";
import { AgentqError } from "../../../errors.ts";
import type { ObjectFormat, Oid, Origin, RefSnapshot } from "../../../git/types.ts";
import { isZeroOid, SHA1 } from "../../../git/objects/object-format.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import {
  type ChainReader,
  createChainReader,
  type Heads,
  type LockEntry,
  numberOf,
  type ResultEntry,
  type TicketEntry,
} from "./chain.ts";
import type { EntryCache } from "./entry-cache.ts";
import { corruptChain } from "./messages.ts";
import {
  assertNoCollision,
  checkpointRef,
  claimsRef,
  decisionsRef,
  earlyRef,
  hiddenHint,
  type QueueNames,
  queueNames,
  removedRef,
} from "./names.ts";
import { type DefaultBranch, defaultBranchIn } from "./default-branch.ts";
import { readPastLag } from "../../../git/transport/stale-reads.ts";

/** One landing queue: an origin, a branch and the names of its chains. */
export interface Queue {
  readonly origin: Origin;
  readonly names: QueueNames;
  readonly chains: ChainReader;
  /** The origin's object format. Default: SHA-1. */
  readonly format?: ObjectFormat | undefined;
  /** The origin's name for commands in hints: a remote's name, or its URL without secrets. */
  readonly remote?: string;
  /** The `--branch` and `--namespace` flags that a command in a hint needs for this queue, or "". */
  readonly options?: string;
  /** The same as data, for `spell`. */
  readonly flags?: Flags;
  /** The origin's HEAD, the team's branch and the reason, as `openQueue` found them. */
  readonly defaultBranch?: DefaultBranch;
  /** Whether the branch is the default one. */
  readonly isDefault?: boolean;
}

/** The default namespace. */
export const NAMESPACE = "refs/weave";

export interface Snapshot {
  /** The branch's commit, or null if the branch does not exist. */
  readonly tip: Oid | null;
  readonly queueHead: Oid | null;
  readonly doneHead: Oid | null;
  readonly lockHead: Oid | null;
  /** The heads of the lanes, if the queue has ever had `parallel` above 1. */
  readonly lanes?: readonly (Oid | null)[];
  /** Set once an urgent ticket has overtaken another. See early.ts. */
  readonly earlyHead?: Oid;
  /** The results in `early` that `done` does not have yet, oldest first. */
  readonly early?: readonly ResultEntry[];
  /** Set once commits were removed from the branch. See removed.ts. */
  readonly removedHead?: Oid;
  /** Set once a refused ticket was approved, declined or given up. See decisions.ts. */
  readonly decisionsHead?: Oid;
  /** Set once a task was reopened. See claims.ts. */
  readonly claimsHead?: Oid;
  /** Set once a checkpoint of the tasks was written. */
  readonly checkpointHead?: Oid;
  /** The decoded heads. Null for a chain that does not exist or has only its genesis commit. */
  readonly queue: TicketEntry | null;
  readonly done: ResultEntry | null;
  readonly lock: LockEntry | null;
  /** The number of the next ticket to land: one after `done`'s head. */
  readonly next: number;
  /** Tickets without a result: last ticket − last result. */
  readonly unacked: number;
}

/**
 * Opens the queue of `branch` (default: the origin's HEAD, else `main`) and reads its first snapshot. This
 * takes one request if `guess` is right about HEAD.
 */
export async function openQueue(
  origin: Origin,
  options: {
    namespace: string;
    branch: string | null;
    guess?: string | null;
    remote?: string;
    /** A cache of entries that need not be read from the origin. */
    kept?: EntryCache;
    /** Receives the branch's tip as soon as it is listed, so that it can be fetched beside the chains' heads. */
    onTip?: ((tip: Oid) => void) | undefined;
    signal?: AbortSignal;
  },
): Promise<{ queue: Queue; snapshot: Snapshot }> {
  const { namespace, signal } = options;
  const chains = createChainReader(origin, options.kept);
  let branch = options.branch ?? options.guess ?? "main";
  for (let attempt = 0;; attempt++) {
    const names = queueNames(namespace, branch);
    let reading: Promise<unknown> | undefined;
    // `interpret` reads the same heads again, and reports any error.
    const onListed = ({ refs }: RefSnapshot): void => {
      if (refs.has(names.branch)) options.onTip?.(refs.get(names.branch)!);
      reading = readHeads({ names, chains }, refs, signal).catch(() => {});
    };
    const advertised = await origin.refs(names.prefixes, signal, onListed);
    await reading;
    const defaultBranch = defaultBranchIn(advertised);
    const usual = defaultBranch.branch;
    if (options.branch === null && usual !== branch && attempt < 3) {
      branch = usual;
      continue;
    }
    const { remote } = options;
    const queue: Queue = {
      origin,
      names,
      chains,
      format: await origin.objectFormat?.(signal) ?? SHA1,
      options: [
        ...(options.branch !== null && branch !== usual ? ["--branch", shellWord(branch)] : []),
        ...(namespace === NAMESPACE ? [] : ["--namespace", shellWord(namespace)]),
      ].map((word) => ` ${word}`).join(""),
      flags: { namespace, ...(options.branch !== null && branch !== usual && { branch }) },
      ...(remote !== undefined && { remote }),
      defaultBranch,
      isDefault: branch === usual,
    };
    const snapshot = await interpretOrReread(queue, advertised.refs, signal);
    if (snapshot.tip === null && branch.startsWith("-")) {
      // Git refuses such a name too. It is probably a misplaced flag.
      throw new AgentqError(
        "ref-name-invalid",
        `the origin has no branch ${
          JSON.stringify(branch)
        }, and a new branch's name cannot start with a dash`,
      );
    }
    return { queue, snapshot };
  }
}

/** Reads the queue's current state from one ref advertisement. */
export async function readSnapshot(queue: Queue, signal?: AbortSignal): Promise<Snapshot> {
  const { refs } = await queue.origin.refs(queue.names.prefixes, signal);
  return await interpretOrReread(queue, refs, signal);
}

/** Reads a snapshot that has a ticket which the origin once accepted, unless the origin has lost it. */
export async function readSnapshotWith(
  queue: Queue,
  ticket: number,
  signal?: AbortSignal,
): Promise<Snapshot> {
  const read = (): Promise<Snapshot> => readSnapshot(queue, signal);
  const doubtOf = (snapshot: Snapshot): string | null =>
    ticket > numberOf(snapshot.queue) ? `the origin does not list ticket ${ticket}` : null;
  return await readPastLag(queue.origin, await read(), read, doubtOf, signal);
}

/** Servers list refs one by one, so a concurrent push can make the list inconsistent. So can a lagging replica. */
async function interpretOrReread(
  queue: Queue,
  refs: ReadonlyMap<string, Oid>,
  signal?: AbortSignal,
): Promise<Snapshot> {
  type Answer = Snapshot | AgentqError;
  const answerTo = (listed: ReadonlyMap<string, Oid>): Promise<Answer> =>
    interpret(queue, listed, signal).catch((error) =>
      error instanceof AgentqError && error.details?.outOfStep ? error : Promise.reject(error)
    );
  const read = async (): Promise<Answer> =>
    await answerTo((await queue.origin.refs(queue.names.prefixes, signal)).refs);
  const doubtOf = (answer: Answer): string | null =>
    answer instanceof AgentqError ? answer.message : null;
  let answer = await answerTo(refs);
  for (let tries = 0; tries < 3 && answer instanceof AgentqError; tries++) answer = await read();
  answer = await readPastLag(queue.origin, answer, read, doubtOf, signal);
  if (answer instanceof AgentqError) throw answer;
  return answer;
}

async function readHeads(
  { names, chains }: Pick<Queue, "names" | "chains">,
  refs: ReadonlyMap<string, Oid>,
  signal?: AbortSignal,
): Promise<Heads> {
  const [queue, done, lock] = [names.queue, names.done, names.lock].map((ref) => refs.get(ref));
  const lanes = names.lanes.flatMap((ref) => refs.get(ref) ?? []).filter((oid) => !isZeroOid(oid));
  const heads = await chains.readHeads(
    { queue, done, lock },
    signal,
    refs.get(earlyRef(names)),
    lanes,
  );
  // Reject a head that does not continue its chain. The cache makes this a one-time read.
  await Promise.all([
    heads.queue && chains.before("queue", heads.queue, signal),
    heads.done && chains.before("done", heads.done, signal),
  ]);
  return heads;
}

async function interpret(
  queue: Queue,
  refs: ReadonlyMap<string, Oid>,
  signal?: AbortSignal,
): Promise<Snapshot> {
  const { names, chains } = queue;
  assertNoCollision(names, refs);
  assertNoneBroken(queue, refs);
  const queueHead = refs.get(names.queue) ?? null;
  const doneHead = refs.get(names.done) ?? null;
  const lockHead = refs.get(names.lock) ?? null;
  const earlyHead = refs.get(earlyRef(names));
  const heads = await readHeads(queue, refs, signal);
  const unacked = numberOf(heads.queue) - numberOf(heads.done);
  if (unacked < 0) {
    const error = corruptChain(
      "done",
      doneHead!,
      `has a result for ticket ${numberOf(heads.done)}, but the queue ends at ${
        numberOf(heads.queue)
      }`,
    );
    throw new AgentqError("corrupt-chain", error.message, {
      ...(queueHead === null && { hint: `${hiddenHint(names)} ${error.hint}` }),
      details: { ...error.details, outOfStep: true },
    });
  }
  assertConfirmed(queue, heads);
  const lanes = names.lanes.map((ref) => refs.get(ref) ?? null);
  const removedHead = refs.get(removedRef(names));
  const decisionsHead = refs.get(decisionsRef(names));
  const claimsHead = refs.get(claimsRef(names));
  const checkpointHead = refs.get(checkpointRef(names));
  return {
    ...(checkpointHead && { checkpointHead }),
    ...(claimsHead && { claimsHead }),
    ...(removedHead && { removedHead }),
    ...(decisionsHead && { decisionsHead }),
    ...(earlyHead && { earlyHead, early: await readEarly(chains, earlyHead, heads, signal) }),
    tip: refs.get(names.branch) ?? null,
    queueHead,
    doneHead,
    lockHead,
    ...(lanes.some(Boolean) && { lanes }),
    ...heads,
    next: numberOf(heads.done) + 1,
    unacked,
  };
}

async function readEarly(
  chains: ChainReader,
  head: Oid,
  { queue, done }: Pick<Snapshot, "queue" | "done">,
  signal?: AbortSignal,
): Promise<ResultEntry[]> {
  const isWaiting = (ticket: number) => numberOf(done) < ticket && ticket <= numberOf(queue);
  if (!isWaiting(numberOf(queue))) return [];
  const [newest] = await chains.read("done", [head], signal);
  const older = (newest?.message.agentq?.uncopied ?? []).filter(([ticket]) => isWaiting(ticket));
  const results: ResultEntry[] = [];
  for (const entry of [...await chains.read("done", older.map(([, oid]) => oid), signal), newest]) {
    if (!entry || !isWaiting(numberOf(entry))) continue;
    // The ref may be left over from a queue that was deleted and started again.
    const { message } = await chains.find("queue", queue!, numberOf(entry), signal);
    const { candidate, submitter } = entry.message;
    if (message.candidate === candidate && message.submitter === submitter) results.push(entry);
  }
  return results;
}

/** A ref that the origin can't read is listed with the zero id. @throws `repository-corrupt` */
function assertNoneBroken({ names, origin }: Queue, refs: ReadonlyMap<string, Oid>): void {
  const { branch, queue, done, lock } = names;
  const ref = [branch, queue, done, lock].find((name) => isZeroOid(refs.get(name)));
  if (ref === undefined) return;
  throw new AgentqError("repository-corrupt", `The ref ${ref} is broken in ${origin.url}.`, {
    hint:
      "The ref's file in the origin is empty or corrupt, which can happen after a power failure. Write its last commit id into the file. " +
      "To find that id, run git fsck --dangling in the origin, or look in a backup or a clone that fetched the ref.",
    details: { ref },
  });
}

/**
 * Rejects a `done` chain that was deleted or rewound: its tickets would land again, even cancelled ones.
 * @throws `corrupt-chain`
 */
function assertConfirmed(
  { names, remote = "origin" }: Queue,
  { done, lock }: Pick<Snapshot, "done" | "lock">,
): void {
  const confirmed = lock?.message.agentq?.confirmed ?? null;
  if (confirmed === null || numberOf(done) >= confirmed) return;
  const where = done === null ? "is missing" : `ends at ticket ${numberOf(done)}`;
  const all = [names.queue, names.done, names.lock].map(shellWord).join(" ");
  throw new AgentqError(
    "corrupt-chain",
    `${names.done} ${where}, but the lock chain records a result for ticket ${confirmed}`,
    {
      hint: (done === null ? `${hiddenHint(names)} ` : "") +
        "Restore the ref from the origin's reflog, a backup, or a clone that fetched it. If that is not possible, start " +
        `a new queue with git push ${
          shellWord(remote)
        } --delete ${all} and resubmit the commits that have not landed.`,
      details: { chain: "done", ticket: numberOf(done), confirmed, outOfStep: true },
    },
  );
}

/**
 * A warning if the lock chain was deleted after agentq published a result (other clients may not use one), else
 * null. Landing continues, because the lost state cannot be recovered.
 */
export function lockLost({ names }: Queue, { done, lockHead }: Snapshot): string | null {
  if (!done?.message.agentq || lockHead !== null) return null;
  return `${names.lock} was deleted, so any pause or cancellation was lost; run ${
    spell("pause")
  } or ${spell("cancel")} again if needed`;
}

/** The error for a number that no ticket has. */
export function unknownTicket(ticket: number, snapshot: Snapshot): AgentqError {
  const newest = numberOf(snapshot.queue);
  return new AgentqError(
    "ticket-unknown",
    newest < 0
      ? `there is no ticket ${ticket}: nothing was ever submitted to this queue`
      : `there is no ticket ${ticket}: the newest is ${newest}`,
    { details: { ticket, newest } },
  );
}
