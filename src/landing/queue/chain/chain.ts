/**
 * Reads the three chains that hold a queue's state: `queue` (tickets), `done` (results) and `lock`. Start with
 * snapshot.ts, which reads their heads, and push.ts, which appends to them.
 *
 * A chain is a line of commits, each with the previous entry as its first parent. Entries are immutable, so
 * they are cached. Reads check that ticket numbers are consecutive, and that the second parent is a ticket's
 * candidate or a result's landed commit.
 */
import { AgentqError, isAgentqError, orElse } from "../../../errors.ts";
import type { ObjectReader, Oid, Origin } from "../../../git/types.ts";
import { createPrefetchCache, createReadAheadWindow } from "./prefetch-cache.ts";
import type { NewCommit } from "./chain-commit.ts";
import {
  createMemoryCache,
  decodeEntry,
  type Entry,
  type LockEntry,
  MAX_COMMIT_BYTES,
  type ResultEntry,
  type TicketEntry,
} from "./chain-entry.ts";
import { commitRequests } from "./commit-requests.ts";
import type { EntryCache } from "./entry-cache.ts";
import { listedAhead, type Walk } from "./list-prefetch.ts";
import { type ChainName, corruptChain } from "./messages.ts";
import { jumpTowards, NEAR } from "./skip.ts";

export type { Entry, LockEntry, ResultEntry, TicketEntry } from "./chain-entry.ts";

/** The numbered chains: `lock` entries have no numbers. */
export type NumberedChain = "queue" | "done";

export interface ChainReader {
  /** False for an origin on disk, where prefetching saves no round trips. */
  isRemote(): boolean;
  /** Reads the entries at `oids` (null for a genesis commit) and prefetches `generations` of each. */
  read<C extends ChainName>(
    chain: C,
    oids: readonly Oid[],
    signal?: AbortSignal,
    generations?: number,
  ): Promise<(Entry<C> | null)[]>;
  /**
   * Reads the heads of several chains in one round trip, which also brings the result `early` into the cache.
   * @param lanes if a request is needed, it asks for those of these commits that it has not brought before
   */
  readHeads(
    heads: Partial<Record<ChainName, Oid | null>>,
    signal?: AbortSignal,
    early?: Oid,
    lanes?: readonly Oid[],
  ): Promise<Heads>;
  /** The content of a lane's head that came with the chains' heads, or is in the disk cache. */
  lane(oid: Oid): Uint8Array | undefined;
  /** The previous entry, or null at the start. A cache miss fetches at least `generations` entries. */
  before<C extends ChainName>(
    chain: C,
    entry: Entry<C>,
    signal?: AbortSignal,
    generations?: number,
  ): Promise<Entry<C> | null>;
  /** Finds entry `number` at or before `head`, and prefetches a few of the `behind` entries before it. */
  find<C extends NumberedChain>(
    chain: C,
    head: Entry<C>,
    number: number,
    signal?: AbortSignal,
    behind?: number,
  ): Promise<Entry<C>>;
  /** The commits of recently read entries. The origin has them, but a clone may not. */
  readonly commits: { get(oid: Oid): Uint8Array | undefined };
  /** It may also hold the entries of the queue's other refs. */
  readonly diskCache?: EntryCache | undefined;
  /** Puts an entry that this process wrote itself into the cache. */
  remember<C extends ChainName>(chain: C, commit: NewCommit): Promise<Entry<C>>;
}

export interface Heads {
  readonly queue: TicketEntry | null;
  readonly done: ResultEntry | null;
  readonly lock: LockEntry | null;
}

interface Wanted {
  readonly chain: ChainName;
  readonly oid: Oid;
}

/** The read-ahead for another client's entries. It is small because their second parents are fetched too. */
export const FOREIGN_READ_AHEAD = 16;
/** The limit of the memory cache. */
const CACHE_BYTES = 8 * 1024 * 1024;
/** The cache is trimmed to this whenever the heads are read: a lander runs long and needs only new entries. */
const RETAINED_BYTES = 1024 * 1024;

/** Creates a reader for one origin. Entries found in `diskCache` are not requested. */
export function createChainReader(origin: Origin, diskCache?: EntryCache): ChainReader {
  const cache = createMemoryCache(CACHE_BYTES);
  const prefetched = createPrefetchCache(RETAINED_BYTES);
  const parsing = new Set<Promise<unknown>>();
  /** Concurrent walks often need the same entry, and share its decoding. */
  const storing = new Map<string, Promise<void>>();
  let sendsAncestors = true;
  const request = commitRequests(origin, parsing, (sends) => sendsAncestors = sends);
  const windows = {
    queue: createReadAheadWindow(),
    done: createReadAheadWindow(),
    lock: createReadAheadWindow(),
  };
  /** How far the walk that last reached each entry had come. */
  const walks = new WeakMap<object, Walk>();
  let hasWrongList = false;
  let laneHeads = new Map<Oid, Uint8Array | undefined>();

  /** A lane is advisory, so a bad one must not keep the chains from being read. */
  async function requestWithLanes(
    oids: readonly Oid[],
    generations: number,
    signal: AbortSignal | undefined,
  ): Promise<ReadonlyMap<Oid, Uint8Array>> {
    const lanes = [...laneHeads].flatMap(([oid, content]) => content ? [] : [oid]);
    try {
      const contents = await request([...oids, ...lanes], generations, signal);
      for (const oid of lanes.filter((one) => contents.has(one))) {
        laneHeads.set(oid, new Uint8Array(contents.get(oid)!));
      }
      return contents;
    } catch (error) {
      if (lanes.length === 0 || signal?.aborted) throw error;
      if (!isAgentqError(error) || error.retryable || error.details?.status) throw error;
      return await request(oids, generations, signal);
    }
  }

  async function decode({ chain, oid }: Wanted, found: Uint8Array): Promise<void> {
    // The content is copied, because it may be a view of a whole pack.
    const content = new Uint8Array(found);
    const entry = decodeEntry(chain, oid, content);
    parsing.add(entry);
    cache.set(key(chain, oid), await entry.finally(() => parsing.delete(entry)), content);
    diskCache?.put(oid, content);
  }

  function store(one: Wanted, found: Uint8Array): Promise<void> {
    const id = key(one.chain, one.oid);
    const stored = storing.get(id) ?? decode(one, found).finally(() => storing.delete(id));
    storing.set(id, stored);
    return stored;
  }

  /**
   * Loads uncached entries in one round trip, and prefetches `generations` where the origin supports it. An
   * entry that the origin lacks is an error.
   * @returns whether a request was made
   */
  async function load(
    wanted: readonly Wanted[],
    signal?: AbortSignal,
    generations = 1,
    ask = request,
  ): Promise<boolean> {
    const missing: Wanted[] = [];
    for (const one of wanted) {
      if (cache.touch(key(one.chain, one.oid))) continue;
      const content = prefetched.take(one.oid) ?? diskCache?.get(one.oid);
      if (content) await store(one, content);
      else missing.push(one);
    }
    if (missing.length === 0) return false;
    const objects = origin.objects();
    const contents = objects
      ? contentsIn(objects, missing)
      : await ask(missing.map(({ oid }) => oid), generations, signal);
    for (const one of missing) {
      const found = contents.get(one.oid);
      if (!found) throw corruptChain(one.chain, one.oid, "is missing in the origin");
      await store(one, found);
      prefetched.addAncestors(one.oid, contents, generations - 1);
    }
    return true;
  }

  function entryAt<C extends ChainName>(chain: C, oid: Oid): Entry<C> | null {
    const entry = cache.get(key(chain, oid))?.entry;
    if (!entry) throw new AgentqError("internal", `entry ${oid} vanished from the cache`);
    return "genesis" in entry ? null : entry as unknown as Entry<C>;
  }

  async function prefetchListed(
    chain: NumberedChain,
    from: Entry<NumberedChain>,
    walk: Walk,
    signal?: AbortSignal,
  ): Promise<void> {
    const cached = (oid: Oid) => cache.get(key(chain, oid)) && entryAt(chain, oid);
    const parent = from.parents[0]!;
    if (sendsAncestors || hasWrongList || cached(parent) !== undefined || diskCache?.get(parent)) {
      return;
    }
    try {
      await load(listedAhead(from, walk, cached).map((oid) => ({ chain, oid })), signal);
    } catch (error) {
      // The walk reports any real fault when it gets there.
      if (!isAgentqError(error, "corrupt-chain", "chain-unsupported")) throw error;
      hasWrongList = true;
    }
  }

  const reader: ChainReader = {
    isRemote: () => !origin.objects(),
    async read(chain, oids, signal, generations) {
      await load(oids.map((oid) => ({ chain, oid })), signal, generations);
      return oids.map((oid) => entryAt(chain, oid));
    },
    lane: (oid) => laneHeads.get(oid) ?? diskCache?.get(oid),
    async readHeads(heads, signal, early, lanes = []) {
      laneHeads = new Map(lanes.map((oid) => [oid, laneHeads.get(oid)]));
      const given = Object.entries(heads).flatMap(([chain, oid]): Wanted[] =>
        oid ? [{ chain: chain as ChainName, oid }] : []
      );
      if (early) given.push({ chain: "done", oid: early });
      cache.trim(RETAINED_BYTES);
      // Each head will be checked against its parent.
      await load(given, signal, 2, requestWithLanes);
      return {
        queue: heads.queue ? entryAt("queue", heads.queue) : null,
        done: heads.done ? entryAt("done", heads.done) : null,
        lock: heads.lock ? entryAt("lock", heads.lock) : null,
      };
    },
    async before(chain, entry, signal, least = 1) {
      const parent = entry.parents[0];
      if (parent === undefined) {
        if (chain === "lock") return null;
        throw corruptChain(chain, entry.oid, "has no parent but is not a genesis commit");
      }
      const bytes = cache.get(key(chain, entry.oid))?.content.length ?? Infinity;
      const generations = Math.max(least, windows[chain].step(entry.oid, parent, bytes));
      const walk = walks.get(entry) ?? { steps: 0, bytes: 0 };
      if (chain !== "lock") {
        await prefetchListed(chain, entry as Entry<NumberedChain>, walk, signal);
      }
      const found = await load([{ chain, oid: parent }], signal, generations).then(
        (wasRequested) => {
          if (wasRequested) windows[chain].requested(generations);
          return entryAt(chain, parent);
        },
        (error) => {
          if (!isAgentqError(error, "corrupt-chain")) throw error;
          throw corruptChain(chain, entry.oid, `has an invalid parent: ${error.message}`);
        },
      );
      if (chain !== "lock") assertFollows(chain as NumberedChain, entry, found);
      const size = cache.get(key(chain, parent))?.content.length ?? 0;
      if (found) walks.set(found, { steps: walk.steps + 1, bytes: walk.bytes + size });
      return found;
    },
    async find(chain, head, number, signal, behind = 0) {
      const generations = (left: number) => left < NEAR ? left + 1 + Math.min(behind, NEAR) : 1;
      let at = head;
      if (number < 0 || number > numberOf(at)) {
        throw corruptChain(
          chain,
          head.oid,
          `is ticket ${numberOf(at)}, so it does not lead to ticket ${number}`,
        );
      }
      while (numberOf(at) > number) {
        const { skip, block } = at.message.agentq ?? {};
        const jump = jumpTowards([skip, block], numberOf(at), number);
        if (jump === null) {
          // Another client's entries have no skip list, so follow the parents.
          const left = Math.min(numberOf(at) - 1 - number, FOREIGN_READ_AHEAD - 1);
          const previous = await reader.before(chain, at, signal, left + 1);
          if (!previous) {
            throw corruptChain(
              chain,
              at.oid,
              `is the first entry, so ticket ${number} is missing`,
            );
          }
          at = previous;
          continue;
        }
        await load([{ chain, oid: jump.oid }], signal, generations(jump.number - number));
        const landed = entryAt(chain, jump.oid);
        if (!landed || numberOf(landed) !== jump.number) {
          throw corruptChain(
            chain,
            at.oid,
            `wrongly lists ${jump.oid} as ticket ${jump.number}`,
          );
        }
        at = landed;
      }
      return at;
    },
    commits: {
      get: (oid) =>
        (cache.get(key("queue", oid)) ?? cache.get(key("done", oid)) ?? cache.get(key("lock", oid)))
          ?.content,
    },
    diskCache,
    async remember(chain, { oid, content }) {
      const entry = await decodeEntry(chain, oid, content);
      cache.set(key(chain, oid), entry, content);
      diskCache?.put(oid, content);
      return entry as unknown as Entry<typeof chain>;
    },
  };
  return reader;
}

/** Checks that ticket numbers are consecutive from the genesis. */
function assertFollows(chain: NumberedChain, entry: Entry<ChainName>, before: unknown): void {
  const actual = numberOf(before as Entry<NumberedChain> | null);
  const number = numberOf(entry as Entry<NumberedChain>);
  if (actual === number - 1) return;
  throw corruptChain(
    chain,
    entry.oid,
    `is ticket ${number} but follows ${actual < 0 ? "the genesis" : `ticket ${actual}`}`,
  );
}

/** The ticket number of an entry. */
export function numberOf(entry: Entry<NumberedChain> | null): number {
  return entry === null ? -1 : entry.message.ticket;
}

function key(chain: ChainName, oid: Oid): string {
  return `${chain} ${oid}`;
}

/** Reads from an origin on disk. It checks sizes first, so a huge object is never loaded. */
function contentsIn(objects: ObjectReader, wanted: readonly Wanted[]): Map<Oid, Uint8Array> {
  const found = new Map<Oid, Uint8Array>();
  for (const { chain, oid } of wanted) {
    const stat = orElse(null, () => objects.stat(oid), "object-missing");
    if (stat === null) continue;
    const { type, size } = stat;
    if (type !== "commit") throw corruptChain(chain, oid, `is a ${type}, not a commit`);
    if (size > MAX_COMMIT_BYTES) throw corruptChain(chain, oid, `has ${size} bytes`);
    found.set(oid, objects.read(oid).data);
  }
  return found;
}
