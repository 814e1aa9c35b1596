/** Finds commits that a server will not serve by id, by fetching its refs at increasing depths. */
import { createBoundedCache } from "../../objects/bounded-cache.ts";
import type { Oid, RawObject } from "../../types.ts";
import type { Advertisement } from "./advertisement.ts";
import type { NearRefs } from "./near-refs.ts";
import { canDeepen, type FetchRequest } from "./upload-pack.ts";
import { bringsFiles, type Listed, scanCommits, scopes, type UploadWire } from "./upload-wire.ts";

/** The fetch depths that are tried before the whole history is requested. */
const DEPTHS = [64, 512, 4096, 32_768];
/** The cache size. With it, a walk along a chain needs one search instead of one for each step. */
const CACHE_BYTES = 32 * 1024 * 1024;

export interface BehindRefs {
  /** A commit cached by an earlier search. */
  kept(oid: Oid): Uint8Array | undefined;
  /** Returns the commits among `oids` that are reachable from refs. A failed fetch throws instead of omitting them. */
  search(oids: readonly Oid[], signal?: AbortSignal): Promise<Map<Oid, Uint8Array>>;
}

export function behindRefs(wire: UploadWire, listed: Listed, near: NearRefs): BehindRefs {
  const kept = createBoundedCache(CACHE_BYTES).part<Uint8Array, Oid>();
  return {
    kept: (oid) => kept.get(oid),
    async search(oids, signal) {
      const wanted = new Set(oids);
      const found = new Map<Oid, Uint8Array>();
      let beyond = 0;
      let isNear = false;
      const take = (oid: Oid, { data }: RawObject) => {
        if (isNear) near.learn(oid, data);
        // A walk continues near the commits found, so the rest of a long history must not evict them.
        if (found.size === wanted.size && (beyond += data.length) > CACHE_BYTES / 4) return;
        // Copy the data, because it may be a view into a much larger buffer.
        const content = new Uint8Array(data);
        kept.set(oid, content, content.length);
        if (wanted.has(oid)) found.set(oid, content);
      };
      async function brings(request: (used: Advertisement) => FetchRequest): Promise<boolean> {
        await scanCommits(wire, request, signal, take);
        return found.size === wanted.size;
      }
      const server = await wire.describe(signal);
      const isCostly = bringsFiles(wire, server);
      const depths = [...canDeepen(server) ? DEPTHS : [], undefined];
      for (const { isAll, head, tips } of await scopes(wire, listed, signal)) {
        // Claiming to have HEAD keeps the project's files out of the pack, even without a filter.
        const haves = isAll || head === undefined ? [] : [head];
        isNear = !isAll && depths.length > 1 && isCostly;
        for (const look of isNear ? near.looks() : []) {
          const finds = await brings((used) => {
            const narrow = look(used);
            return { ...narrow, haves: [...haves, ...narrow.haves] };
          });
          if (finds) return found;
        }
        isNear = false;
        for (const depth of depths) {
          if (await brings((used) => ({ wants: tips(used), haves, depth }))) return found;
        }
      }
      return found;
    },
  };
}
