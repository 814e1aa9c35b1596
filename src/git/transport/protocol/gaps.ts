/**
 * Fetches refs whose history lacks a commit, from a server that serves only its refs.
 *
 * Git dies when its walk meets the missing commit, which looks like a broken connection. So this finds the
 * deepest fetch that works and asks whether the server has the next parents. Only that proves a gap. Later
 * fetches declare the commit above the gap shallow, and git stops there.
 */
import { isAgentqError } from "../../../errors.ts";
import { parseCommitLinks } from "../../objects/commit.ts";
import type { Oid, RawObject } from "../../types.ts";
import { shallowBy } from "./advertisement.ts";
import { canDeepen } from "./upload-pack.ts";
import { givesAny, heldByServer, scanCommits, type Scope, type UploadWire } from "./upload-wire.ts";
import { isTemporaryMessage } from "./again.ts";

/** A commit whose parent `absent` is missing on the server. */
export interface Gap {
  readonly commit: Oid;
  readonly parents: readonly Oid[];
  readonly absent: Oid;
}

const known = new WeakMap<UploadWire, readonly Gap[]>();

const mayBeGap = (error: unknown) =>
  isAgentqError(error, "origin-unreachable", "protocol-error", "server-error") &&
  !isTemporaryMessage(error);

/** Runs a fetch of `scope`, and retries once if it failed because of a new gap. Other failures are rethrown. */
export async function aroundGaps<T>(
  wire: UploadWire,
  scope: Scope,
  signal: AbortSignal | undefined,
  fetch: (gaps: readonly Gap[]) => Promise<T>,
): Promise<T> {
  // The origin may have been repaired since.
  const gaps = await confirmed(wire, known.get(wire) ?? [], signal);
  known.set(wire, gaps);
  try {
    return await fetch(gaps);
  } catch (error) {
    if (wire.isStateless || !mayBeGap(error)) throw error;
    const found = (await nearestGaps(wire, scope, signal))
      .filter(({ commit }) => !gaps.some((gap) => gap.commit === commit));
    if (found.length === 0) throw error;
    known.set(wire, [...gaps, ...found]);
    return await fetch([...gaps, ...found]);
  }
}

/** The gaps that the server still has. Each is checked separately, because a server may skip ACKs for a list. */
async function confirmed(wire: UploadWire, gaps: readonly Gap[], signal?: AbortSignal) {
  const found: Gap[] = [];
  for (const gap of gaps) {
    if ((await heldByServer(wire, [gap.absent], signal))?.length === 0) found.push(gap);
  }
  return found;
}

async function nearestGaps(wire: UploadWire, scope: Scope, signal?: AbortSignal): Promise<Gap[]> {
  const server = await wire.describe(signal);
  if (givesAny(server) || !canDeepen(server)) return [];
  let [works, fails, count] = [0, Infinity, 0];
  while (works + 1 < fails) {
    const depth = fails === Infinity ? 2 * works || 1 : (works + fails) >> 1;
    const commits = await parentsWithin(wire, scope, depth, signal);
    if (commits === null) {
      fails = depth;
      continue;
    }
    if (commits.size === count) break;
    [works, count] = [depth, commits.size];
    const edges = [...commits].filter(([commit]) => !shallowBy(server).includes(commit))
      .flatMap(([commit, parents]) =>
        parents.filter((oid) => !commits.has(oid)).map((absent) => ({ commit, parents, absent }))
      );
    const held = await heldByServer(wire, edges.map(({ absent }) => absent), signal);
    if (held === null) break;
    const gaps = await confirmed(
      wire,
      edges.filter(({ absent }) => !held.includes(absent)),
      signal,
    );
    if (gaps.length > 0) return gaps;
  }
  return [];
}

/** The parents of each commit down to `depth`, or null if that fetch fails. */
async function parentsWithin(
  wire: UploadWire,
  { head, tips }: Scope,
  depth: number,
  signal?: AbortSignal,
): Promise<Map<Oid, readonly Oid[]> | null> {
  const commits = new Map<Oid, readonly Oid[]>();
  const take = (oid: Oid, { data }: RawObject) =>
    commits.set(oid, parseCommitLinks(data, oid).parents);
  const haves = head === undefined ? [] : [head];
  try {
    await scanCommits(wire, (used) => ({ wants: tips(used), haves, depth }), signal, take);
    return commits;
  } catch (error) {
    if (mayBeGap(error)) return null;
    throw error;
  }
}
