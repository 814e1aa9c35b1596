/**
 * Finds an object among a repository's packs, loose files and alternates.
 *
 *   the pack that answered last → own packs, the newest first → own loose file → the same in each alternate
 *     → not found: pack directories are listed again, once, since another git may have repacked
 *     → a pack was removed during the search: list again and restart
 *     → a damaged copy: the next copy, and the damage is only reported when there is none
 */
import { readdirSync, statSync } from "node:fs";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { readAlternates } from "./alternates.ts";
import type { BoundedCache } from "./bounded-cache.ts";
import { openPack, type Pack } from "../pack/pack.ts";
import { FileVanished, type SlicePool } from "../pack/pack-windows.ts";
import type { ObjectFormat, Oid } from "../types.ts";
import { cannot, codeOf } from "../files.ts";

/** With more packs than this, the loose file is checked first, because one lookup is cheaper than many. */
const FEW_PACKS = 8;

export interface ObjectSources {
  /** The repository's own object directory, followed by the alternates. */
  directories(): string[];
  /**
   * Finds an object and calls the packed or loose visitor. Returns null if it is not found. After a miss, the pack
   * directories are rescanned. `changedOnly` limits that to those that appear changed, for lookups that usually miss.
   */
  find<T>(oid: Oid, visit: Visitors<T>, changedOnly: boolean): T | null;
  /** Like {@link find}, but does not rescan after a miss. */
  search<T>(oid: Oid, visit: Visitors<T>): T | null;
  /** Visits every pack and object directory. It starts over if a pack disappears in the meantime. */
  collect(pack: (pack: Pack) => void, directory: (path: string) => void): void;
  /** Lists the pack directories again. Returns true if a new pack was found. */
  rescan(changedOnly: boolean): boolean;
}

export interface Visitors<T> {
  packed(pack: Pack, offset: number): T;
  /** Returns null if the directory does not contain the object. */
  loose(directory: string): T | null;
}

interface Source {
  readonly directory: string;
  packs: Pack[] | null;
  /** Modification time of the pack directory when it was listed. */
  listed: bigint;
}

/** Visits an object in a pack or among a directory's loose files. A damaged copy is noted, and counts as absent. */
function lookIn<T>(
  place: Pack | string,
  oid: Oid,
  visit: Visitors<T>,
  damage: unknown[],
): T | null {
  try {
    if (typeof place === "string") return visit.loose(place);
    const offset = place.index().find(oid);
    return offset < 0 ? null : visit.packed(place, offset);
  } catch (error) {
    if (!isAgentqError(error, "repository-corrupt")) throw error;
    damage.push(error);
    return null;
  }
}

export function openObjectSources(
  objectsDir: string,
  pool: SlicePool,
  bases: BoundedCache,
  borrowed: string | undefined,
  format: ObjectFormat,
): ObjectSources {
  const own: Source = { directory: objectsDir, packs: null, listed: -1n };
  let alternates: Source[] | null = null;
  let recent: Pack | null = null;

  const changedAt = (source: Source): bigint =>
    statSync(`${source.directory}/pack`, { bigint: true, throwIfNoEntry: false })?.mtimeNs ?? -1n;

  /** Lists the packs, reusing those already open. Returns true if a new pack was found. */
  function list(source: Source): boolean {
    const directory = `${source.directory}/pack`;
    source.listed = changedAt(source);
    let names: string[] = [];
    try {
      names = readdirSync(directory);
    } catch (cause) {
      if (codeOf(cause) !== "ENOENT") throw cannot(`list ${directory}`, cause);
    }
    const known = new Map((source.packs ?? []).map((pack) => [pack.path, pack]));
    const all = new Set(names);
    const packs: { pack: Pack; time: number }[] = [];
    let added = false;
    for (const name of names) {
      if (!name.endsWith(".idx")) continue;
      const packName = name.replace(/idx$/, "pack");
      if (!all.has(packName)) continue;
      const path = `${directory}/${packName}`;
      const open = known.get(path);
      added ||= !open;
      // Sort the newest packs first, because most lookups are for recent objects.
      const time = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
      packs.push({ pack: open ?? openPack(path, pool, bases, format), time });
      known.delete(path);
    }
    for (const gone of known.values()) {
      gone.close();
      if (gone === recent) recent = null;
    }
    source.packs = packs.sort((a, b) => b.time - a.time).map(({ pack }) => pack);
    return added;
  }

  function packsOf(source: Source): Pack[] {
    if (source.packs === null) list(source);
    return source.packs!;
  }

  function* sources(): Iterable<Source> {
    yield own;
    alternates ??= readAlternates(objectsDir, borrowed)
      .map((directory) => ({ directory, packs: null, listed: -1n }));
    yield* alternates;
  }

  function rescan(changedOnly: boolean): boolean {
    let added = false;
    for (const source of sources()) {
      if (changedOnly && source.packs !== null) {
        const time = changedAt(source);
        // A recent mtime is unreliable: the directory may have changed again within the same timestamp tick.
        const young = Math.abs(Date.now() - Number(time / 1_000_000n)) < 10_000;
        if (time === source.listed && !young) continue;
      }
      if (list(source)) added = true;
    }
    return added;
  }

  /** Runs `work`. If a pack disappears meanwhile, rescans the pack directories and runs it again. */
  function retrying<T>(work: () => T): T {
    for (let attempt = 0;; attempt++) {
      try {
        return work();
      } catch (error) {
        if (!(error instanceof FileVanished)) throw error;
        if (attempt >= 8) {
          throw new AgentqError("io-error", `${error.path} keeps vanishing.`, {
            hint: "Another process keeps repacking that repository. Try again later.",
            retryable: true,
          });
        }
        recent = null;
        rescan(false);
      }
    }
  }

  function searchOnce<T>(oid: Oid, visit: Visitors<T>): T | null {
    const damage: unknown[] = [];
    let found = recent && lookIn(recent, oid, visit, damage);
    if (found !== null) return found;
    for (const source of sources()) {
      const looseFirst = packsOf(source).length > FEW_PACKS;
      if (looseFirst) found = lookIn(source.directory, oid, visit, damage);
      if (found !== null) return found;
      for (const pack of packsOf(source)) {
        if (pack === recent) continue;
        found = lookIn(pack, oid, visit, damage);
        if (found === null) continue;
        recent = pack;
        return found;
      }
      if (!looseFirst) found = lookIn(source.directory, oid, visit, damage);
      if (found !== null) return found;
    }
    if (damage.length > 0) throw damage[0];
    return null;
  }

  const search = <T>(oid: Oid, visit: Visitors<T>): T | null =>
    retrying(() => searchOnce(oid, visit));

  return {
    directories: () => [...sources()].map((source) => source.directory),
    search,
    find(oid, visit, changedOnly) {
      const found = search(oid, visit);
      if (found !== null) return found;
      return rescan(changedOnly) ? search(oid, visit) : null;
    },
    collect(pack, directory) {
      retrying(() => {
        for (const source of sources()) {
          for (const each of packsOf(source)) pack(each);
          directory(source.directory);
        }
      });
    },
    rescan,
  };
}
