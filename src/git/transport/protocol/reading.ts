/**
 * Reads refs, single commits and packs from a git server over any transport.
 *
 *   refs         list ── protocol 2: ls-refs with our prefixes │ 0, 1: the advertisement itself
 *   readCommits  wants, depth 1, without trees where the server filters
 *   fetch        wants, haves ▶ a pack, indexed as it arrives
 *   common       haves ▶ those that the server has
 */
import { isAgentqError } from "../../../errors.ts";
import { throwIfAborted } from "../../../platform/clock.ts";
import { readPackObjects } from "../../pack/index-pack.ts";
import type { ObjectFormat, Oid, Origin, RefSnapshot } from "../../types.ts";
import { advertisedFormat, type Advertisement } from "./advertisement.ts";
import type { BehindRefs } from "./behind-refs.ts";
import { isEntry, nearRefs } from "./near-refs.ts";
import { canDeepen, canFilter, canNegotiate, lsRefsRequest, readLsRefs } from "./upload-pack.ts";
import {
  bringsFiles,
  COMMITS_ONLY,
  fetchPack,
  givesAny,
  givesCommits,
  heldByServer,
  offered,
  refusalIn,
  under,
  type UploadWire,
  usableFilter,
} from "./upload-wire.ts";
import { isTemporaryMessage } from "./again.ts";

export interface ReadingOptions {
  /** Commits whose whole history the clone has. */
  readonly localHaves: () => readonly Oid[];
  /** Returns the content of a commit in the clone, or undefined if it cannot be read. */
  readonly localCommit?: (oid: Oid) => Uint8Array | undefined;
}

/** The read operations that a wire provides to an {@link Origin}. */
export interface Reading extends Pick<Origin, "refs" | "readCommits" | "fetch"> {
  objectFormat: NonNullable<Origin["objectFormat"]>;
  offersFilters: NonNullable<Origin["offersFilters"]>;
  fetchesByDepth: NonNullable<Origin["fetchesByDepth"]>;
  filtersCommits: NonNullable<Origin["filtersCommits"]>;
  bringsFiles: NonNullable<Origin["bringsFiles"]>;
  /** Which of the clone's commits, and of `near`, the server has. Empty if it cannot negotiate. */
  common(near: readonly Oid[], signal?: AbortSignal): Promise<Oid[]>;
  /** Whether the server answers `common`. */
  negotiates(signal?: AbortSignal): Promise<boolean>;
}

/** The maximum number of commits in one request, which then has about 100 kB. */
const BATCH = 2048;
/** Chain commits are small, but a hostile one could be huge. */
const MAX_COMMITS_PACK = 128 * 1024 * 1024;
/** The limit for prefetched parents, because other people's commits can have any size. */
const MAX_PREFETCH_PACK = 4 * 1024 * 1024;
/**
 * The maximum number of reads by id after one listing, before protocol 2. It is enough to follow skip lists. Beyond it
 * a search is cheaper, because the server checks each id with a history walk.
 */
const MAX_CHECKED_READS = 16;

/** The reading half of an {@link Origin} over `wire`. */
export function readingOver(wire: UploadWire, options: ReadingOptions): Reading {
  const listed = {
    prefixes: new Set<string>(),
    refs: new Map<string, Oid>(),
    again: async (signal?: AbortSignal): Promise<RefSnapshot["refs"]> =>
      (await list([...listed.prefixes], signal)).refs,
  };
  const near = nearRefs(listed);
  let behind: BehindRefs | undefined;
  let reads = 0;
  let lastCapabilities: Advertisement["capabilities"] | undefined;
  const sendsTrees = () => usableFilter(wire, COMMITS_ONLY) !== COMMITS_ONLY;

  async function list(prefixes: readonly string[], signal?: AbortSignal): Promise<RefSnapshot> {
    const advertisement = await wire.list(signal);
    lastCapabilities = advertisement.capabilities;
    return advertisement.version === 2
      ? await wire.ask(
        "list",
        advertisement,
        (version2) => lsRefsRequest(prefixes, version2.capabilities),
        (reader, { capabilities }) =>
          readLsRefs(reader, wire.name, advertisedFormat(capabilities, wire.name)),
        signal,
      )
      : advertisement.snapshot;
  }

  async function refs(prefixes: readonly string[], signal?: AbortSignal): Promise<RefSnapshot> {
    const snapshot = await list(prefixes, signal);
    reads = 0;
    // Servers may list more than they were asked for.
    const wanted = under(prefixes, snapshot.refs);
    for (const prefix of prefixes) listed.prefixes.add(prefix);
    for (const [name, oid] of wanted) listed.refs.set(name, oid);
    return { refs: wanted, head: snapshot.head };
  }

  /** Reads commits that the server may lack. A refused request is split in half. */
  async function readSome(
    oids: readonly Oid[],
    generations: number,
    found: Map<Oid, Uint8Array>,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    if (oids.length === 0) return;
    const limit = generations > 1 ? MAX_PREFETCH_PACK : MAX_COMMITS_PACK;
    try {
      const options = { signal, from: wire.name, commitsOnly: true };
      const objects = await fetchPack(
        wire,
        "commits",
        () => ({
          wants: oids,
          haves: [],
          depth: sendsTrees() ? 1 : generations,
          filter: COMMITS_ONLY,
        }),
        signal,
        (pack, format) => readPackObjects(pack, limit, { ...options, format }),
      );
      for (const oid of generations > 1 ? objects.keys() : oids) {
        const object = objects.get(oid);
        if (object?.type === "commit") found.set(oid, object.data);
      }
    } catch (error) {
      // The prefetch was too large, broken or refused, so retry without it.
      if (generations > 1 && isAgentqError(error, "server-error", "protocol-error")) {
        const isAboutRequest = error.details?.status === undefined && !isTemporaryMessage(error);
        if (isAboutRequest) return await readSome(oids, 1, found, signal);
      }
      if (refusalIn(error) === null) throw error;
      if (oids.length === 1) return;
      const middle = oids.length >> 1;
      await readSome(oids.slice(0, middle), generations, found, signal);
      await readSome(oids.slice(middle), generations, found, signal);
    }
  }

  async function readCommits(
    oids: readonly Oid[],
    signal?: AbortSignal,
    generations = 1,
  ): Promise<Map<Oid, Uint8Array>> {
    const found = new Map<Oid, Uint8Array>();
    const lacking = () => [...new Set(oids)].filter((oid) => !found.has(oid));
    const takeFrom = (get: (oid: Oid) => Uint8Array | undefined) => {
      for (const oid of lacking()) {
        const content = get(oid);
        if (content) found.set(oid, content);
      }
    };
    if (behind) takeFrom(behind.kept);
    if (lacking().length === 0) return found;
    const tips = await offered(wire, signal);
    const advertisement = await wire.describe(signal);
    // Without a filter, prefetched commits would bring all their files.
    const prefetch = canFilter(advertisement) ? generations : 1;
    const isWalk = !givesAny(advertisement) && tips === null && ++reads > MAX_CHECKED_READS;
    // Without a depth, a commit brings its whole history, which only a search can handle.
    const byName = givesAny(advertisement) || canDeepen(advertisement) && !isWalk;
    const named = byName ? lacking().filter((oid) => tips?.has(oid) ?? true) : [];
    for (let at = 0; at < named.length; at += BATCH) {
      await readSome(named.slice(at, at + BATCH), prefetch, found, signal);
    }
    if (bringsFiles(wire, advertisement)) {
      // With such a server, a lander's fetch also brings the chains, so the clone may have these entries.
      takeFrom((oid) => {
        const content = options.localCommit?.(oid);
        return content && isEntry(content) ? content : undefined;
      });
      for (const [oid, content] of found) near.learn(oid, content);
    }
    if (lacking().length === 0) return found;
    const { behindRefs } = await import("./behind-refs.ts");
    behind ??= behindRefs(wire, listed, near);
    const searched = await behind.search(lacking(), signal);
    takeFrom((oid) => searched.get(oid));
    return found;
  }

  const fetch: Origin["fetch"] = async (wants, into, { haves = [], ...rest } = {}) => {
    throwIfAborted(rest.signal);
    const { fetchObjects } = await import("./fetch-objects.ts");
    await fetchObjects(wire, listed, wants, into, {
      haves: rest.refetch ? haves : [...haves, ...options.localHaves()],
      ...rest,
    });
  };

  async function common(near: readonly Oid[], signal?: AbortSignal): Promise<Oid[]> {
    const haves = [...new Set([...near, ...options.localHaves()])];
    return await heldByServer(wire, haves, signal) ?? [];
  }

  async function objectFormat(signal?: AbortSignal): Promise<ObjectFormat | null> {
    const capabilities = lastCapabilities ?? (await wire.describe(signal)).capabilities;
    return capabilities.size === 0 ? null : advertisedFormat(capabilities, wire.name);
  }

  async function offersFilters(signal?: AbortSignal): Promise<boolean> {
    const server = await wire.describe(signal);
    return server.version === 2 && canFilter(server);
  }

  async function fetchesByDepth(signal?: AbortSignal): Promise<boolean> {
    const server = await wire.describe(signal);
    return givesCommits(wire, server) && canDeepen(server);
  }

  const filtersCommits = async (signal?: AbortSignal) =>
    await offersFilters(signal) && !sendsTrees();

  return {
    refs,
    objectFormat,
    readCommits,
    offersFilters,
    fetchesByDepth,
    filtersCommits,
    bringsFiles: async (signal) => bringsFiles(wire, await wire.offer(signal)),
    fetch,
    common,
    negotiates: async (signal) => canNegotiate(await wire.describe(signal)),
  };
}

/** The values of the advertised refs. */
export interface Tips {
  readonly branches: readonly Oid[];
  readonly tags: readonly Oid[];
  readonly others: readonly Oid[];
}

export function tipsOf(advertisement: Advertisement): Tips {
  const [branches, tags, others]: [Oid[], Oid[], Oid[]] = [[], [], []];
  for (const [name, oid] of advertisement.version === 2 ? [] : advertisement.snapshot.refs) {
    (name.startsWith("refs/heads/") ? branches : name.startsWith("refs/tags/") ? tags : others)
      .push(oid);
  }
  return { branches, tags, others };
}
