/**
 * The objects that a lander works with: the clone's, those of a local origin, and new objects from landings that are
 * not on disk yet.
 *
 * Merges read from all three and are pushed from memory. Objects are written to the clone only for a checkout, or when
 * they take too much memory.
 *
 * A store with a `depth` gets only the newest commits. A walk that passes their end throws `object-missing`, and is
 * repeated with more of them. So it never takes that end for the start of history, and answers as in a full clone.
 */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { parseCommit, parseCommitLinks } from "../../../git/objects/commit.ts";
import { commitInfo, type CommitReader } from "../../../git/history/history.ts";
import type { ObjectStore } from "../../../git/objects/odb.ts";
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import { storeTree } from "../../../git/objects/tree-store.ts";
import type { ObjectReader, Oid, Origin, RawObject } from "../../../git/types.ts";
import type { NewObject } from "../../../merge/overlay.ts";

type Wanted = "commits" | "objects";

export interface WorkingObjects extends CommitReader {
  /** Adds new objects, which stay in memory for as long as possible. */
  keep(objects: readonly NewObject[]): void;
  /**
   * Makes sure that `oids`, and all they reach, can be read, fetching what is missing down to the store's `depth`.
   * @param kind the default is "commits". A wrong kind costs another request.
   */
  ensure(oids: readonly Oid[], signal?: AbortSignal, kind?: Wanted): Promise<void>;
  /**
   * Puts `oids`, their history and all of `tree` on disk, for a checkout. The history may run through
   * several commits that exist only in memory.
   */
  ensureOnDisk(oids: readonly Oid[], tree: Oid, signal?: AbortSignal): Promise<void>;
  /**
   * Runs `work`, and whenever it fails on a missing object, fetches the object and runs it again. This covers partial
   * clones and objects that only the origin has.
   */
  withLazyFetch<T>(work: () => T | Promise<T>, signal?: AbortSignal): Promise<T>;
}

/** How much may be kept in memory before it is written to the clone. */
const KEPT_BYTES = 16 * 1024 * 1024;
/** A depth must fit into a signed 32-bit integer. */
const MAX_DEPTH = 2 ** 30;

/** @param nearby the clone's objects if `store` is a private repository's; blobs are copied from them if possible */
export function createWorkingObjects(
  origin: Origin,
  store: ObjectStore,
  nearby: ObjectReader | undefined = store.nearby,
): WorkingObjects {
  const direct = origin.objects() as CommitReader | null;
  const kept = new Map<Oid, RawObject>();
  let keptBytes = 0;
  /** Commits that were written early to free memory. Their parents may not be on disk yet. */
  const spilled = new Set<Oid>();

  /** Try a local origin first. It is complete, whereas a clone may lack blobs or history. */
  const sources: CommitReader[] = direct ? [direct, store] : [store];

  function first<T>(oid: Oid, ask: (source: CommitReader) => T): T {
    for (const source of sources) {
      try {
        return ask(source);
      } catch (error) {
        if (!isAgentqError(error, "object-missing")) throw error;
      }
    }
    throw new AgentqError("object-missing", `object ${oid} is missing here and in the origin`, {
      details: { oid },
    });
  }

  /** Splits the history of `heads` into the commits that were made here and the existing commits they are based on. */
  function madeHistory(heads: readonly Oid[]): { made: Oid[]; others: Oid[] } {
    const seen = new Set(heads);
    const isMade = (oid: Oid) => kept.has(oid) || spilled.has(oid);
    for (const oid of seen) {
      if (isMade(oid)) objects.commitInfo!(oid).parents.forEach((parent) => seen.add(parent));
    }
    return { made: [...seen].filter(isMade), others: [...seen].filter((oid) => !isMade(oid)) };
  }

  async function fetch(
    oids: readonly Oid[],
    kind: Wanted,
    signal?: AbortSignal,
    depth = store.depth,
  ): Promise<void> {
    if (oids.length > 0 && nearby && store.isPartial) {
      const { copyBlobs } = await import("../../../git/objects/copy-blobs.ts");
      oids = await copyBlobs(nearby, oids, store, signal);
    }
    if (oids.length === 0) return;
    const options = { ...signal && { signal }, ...depth && { depth } };
    const isPrivate = store.depth !== undefined || store.fetched !== undefined;
    if (!direct && depth && store.isPartial && kind === "commits") {
      await (await import("./seed.ts")).seedFromClone(store, signal);
      return await origin.fetch(oids, store, { ...options, deepen: true });
    }
    if (direct || !isPrivate || store.isPartial) return await origin.fetch(oids, store, options);
    await (await import("./fetch-once.ts")).fetchOnce(origin, oids, store, options);
  }

  /** Writes individual objects to the store, copying them from memory or a local origin if possible, else fetching. */
  async function supply(oids: readonly Oid[], signal?: AbortSignal, depth?: number): Promise<void> {
    const here = direct ? oids.filter((oid) => objects.has(oid)) : [];
    store.batch(() => {
      for (const oid of here) {
        const object = objects.read(oid);
        if (object.large) store.writeChunked(object.large);
        else store.write(object.type, object.data);
      }
    });
    await fetch(oids.filter((oid) => !here.includes(oid)), "objects", signal, depth);
  }

  const objects: WorkingObjects = {
    format: store.format,
    has: (oid) => kept.has(oid) || sources.some((source) => source.has(oid)),
    read: (oid) => kept.get(oid) ?? first(oid, (source) => source.read(oid)),
    stat(oid) {
      const own = kept.get(oid);
      return own
        ? { type: own.type, size: own.data.length }
        : first(oid, (source) => source.stat(oid));
    },
    commitInfo(oid) {
      const own = kept.get(oid);
      if (!own) return first(oid, (source) => commitInfo(source, oid));
      const { parents, time } = parseCommitLinks(own.data, oid);
      return { parents, time, generation: Infinity };
    },
    keep(made) {
      for (const { oid, type, data } of made) {
        if (kept.has(oid)) continue;
        kept.set(oid, { type, data });
        keptBytes += data.length;
      }
      if (keptBytes <= KEPT_BYTES) return;
      store.batch(() => {
        for (const { type, data } of kept.values()) store.write(type, data);
      });
      for (const [oid, { type }] of kept) if (type === "commit") spilled.add(oid);
      kept.clear();
      keptBytes = 0;
    },
    async ensure(oids, signal, kind = "commits") {
      if (direct) return;
      await fetch(oids.filter((oid) => !objects.has(oid)), kind, signal);
    },
    async ensureOnDisk(oids, tree, signal) {
      const { made, others } = madeHistory(oids);
      await fetch(others.filter((oid) => !store.has(oid)), "commits", signal);
      // A merge may consist of objects that the origin has already, from a lander that died after sending
      // them. So trees are walked instead of trusting `kept`. Everything becomes one pack, synced once.
      const write = () =>
        store.batch(() => {
          storeTree(store, objects, tree);
          for (const oid of made) {
            const { data } = objects.read(oid);
            storeTree(store, objects, parseCommit(data, oid).tree);
            store.write("commit", data);
          }
        });
      await withLazyFetch(write, (absent) => supply(absent, signal));
      for (const oid of made) spilled.delete(oid);
      for (const [oid, { data }] of kept) {
        if (store.has(oid) && kept.delete(oid)) keptBytes -= data.length;
      }
    },
    withLazyFetch(work, signal) {
      let { depth } = store;
      return withLazyFetch(work, async (oids) => {
        await supply(oids, signal, depth);
        // Doubling keeps the number of requests small, however far a walk goes.
        if (depth && store.stat(oids[0]!).type === "commit") depth = Math.min(2 * depth, MAX_DEPTH);
      });
    },
  };
  return objects;
}

/** A reader that looks in `made` first, and then in `behind`. */
export function inFront(made: readonly NewObject[], behind: ObjectReader): ObjectReader {
  const own = new Map(made.map((object) => [object.oid, object]));
  return {
    format: behind.format,
    has: (oid) => own.has(oid) || behind.has(oid),
    read: (oid) => own.get(oid) ?? behind.read(oid),
    stat(oid) {
      const object = own.get(oid);
      return object ? { type: object.type, size: object.data.length } : behind.stat(oid);
    },
  };
}
