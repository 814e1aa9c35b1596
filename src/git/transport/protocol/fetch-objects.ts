/**
 * Fetches into a repository, trying the cheapest way first:
 *
 *   by id, filtered ──▶ by id ──▶ with the listed refs ──▶ with all refs
 *
 * Each is repeated without haves if they may hide a wanted object: a partial clone lacks objects that they
 * reach, and `git gc` may have pruned the history of an unreferenced commit.
 */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { shallowBoundary, UNLIMITED_DEPTH } from "../../history/boundary.ts";
import { enumerate } from "../../history/enumerate.ts";
import { commitInfo } from "../../history/history.ts";
import { fetchedList } from "../../refs/fetched-list.ts";
import { indexPack } from "../../pack/index-pack.ts";
import { tidyPacks } from "../../pack/pack-tidy.ts";
import type { FetchOptions, FetchTarget, Oid } from "../../types.ts";
import { canFilter, type FetchRequest } from "./upload-pack.ts";
import {
  fetchPack,
  givesAny,
  heldByServer,
  type Listed,
  offered,
  refusalIn,
  type Scope,
  scopes,
  type UploadWire,
} from "./upload-wire.ts";

/** The commits that this process last fetched into a repository, for when they can't be recorded there. */
const fetched = new WeakMap<FetchTarget, readonly Oid[]>();
const REMEMBERED = 32;
/** How many commits below the haves are offered if their history may be cut off. */
const MAX_OFFERED = 4096;

/** @throws `object-missing` if every way fails; `details.absent` names an object that the server lacks */
export async function fetchObjects(
  wire: UploadWire,
  listed: Listed,
  wants: readonly Oid[],
  into: FetchTarget,
  { haves: given = [], filter = into.filter, depth, deepen, refetch, keepShallow, signal }:
    FetchOptions,
): Promise<void> {
  const here = (oids: readonly Oid[]) => [...new Set(oids)].filter((oid) => into.has(oid));
  const whole = here(given);
  const missing = [...new Set(wants)].filter((oid) =>
    deepen || !whole.includes(oid) && (refetch || !isWhole(into, oid, whole))
  );
  if (missing.length === 0) return;
  const absent = () => missing.filter((oid) => !into.has(oid));
  const earlier = fetched.get(into) ?? [];
  const record = into.fetched ?? fetchedList(into);
  const recorded = record.list();
  const haves = here([...whole, ...earlier, ...recorded, ...listed.refs.values()]).filter((oid) =>
    deepen || !missing.includes(oid)
  );
  const promisor = into.isPartial === true;
  const shallow = [...into.shallow?.() ?? []];
  if (depth && into.depth) shallow.push(...shallowBoundary(into, haves, MAX_OFFERED));
  /** The boundary commits whose parents are wanted. Their trees are the most like those to come. */
  const children = depth && into.depth
    ? here(shallow).filter((oid) =>
      commitInfo(into, oid).parents.some((one) => missing.includes(one))
    )
    : [];
  haves.unshift(...children.filter((oid) => !haves.includes(oid)));
  let refusal = null as AgentqError | null;

  function remember(sent: readonly Oid[]): void {
    const commits = here(sent.slice(0, REMEMBERED)).filter((oid) =>
      into.stat(oid).type === "commit"
    );
    fetched.set(into, [...commits, ...earlier].slice(0, REMEMBERED));
    record.add(commits, [...listed.refs.values()]);
  }

  async function brings(
    asked: Scope["tips"],
    haves: readonly Oid[],
    { thin = !promisor, filter }: Pick<FetchRequest, "thin" | "filter"> = {},
  ): Promise<boolean> {
    let sent: readonly Oid[] = [];
    try {
      const path = await fetchPack(
        wire,
        depth || shallow.length > 0 ? "shallow" : "objects",
        (used) => ({ wants: sent = asked(used), haves, shallow, depth, thin, filter }),
        signal,
        (pack, format) =>
          indexPack(pack, into.packDirectory, {
            bases: into,
            signal,
            from: wire.name,
            promisor,
            format,
          }),
      );
      if (path !== null) {
        tidyPacks(into.packDirectory, 0, into.format);
        into.refresh();
      }
      remember(sent);
      return absent().length === 0;
    } catch (error) {
      if (thin && isAgentqError(error, "protocol-error") && error.details?.base !== undefined) {
        // A delta's base is missing here. Only objects that refs reach are reliable.
        return await brings(asked, whole, { thin: false, filter });
      }
      refusal = refusalIn(error);
      if (refusal === null) throw error;
      return false;
    }
  }

  const named = await offered(wire, signal);
  // Some servers hang up without a reason when they are asked for an object that they have not listed.
  const mayAskById = named === null || missing.every((oid) => named.has(oid));
  if (refetch) {
    // If that is refused, the caller can still request the blobs by id.
    if (mayAskById) await brings(() => missing, whole, { thin: true });
    if (!depth || mayAskById && refusal === null || givesAny(await wire.describe(signal))) return;
    // This server serves only its refs, and nothing says how far below them the commits are.
    depth = UNLIMITED_DEPTH;
    const [scope] = await scopes(wire, listed, signal);
    if (scope) await brings(scope.tips, whole);
    return;
  }
  const server = await wire.describe(signal);
  const isOld = server.version !== 2;
  // Omit only objects that can be fetched by id later.
  if (filter && givesAny(server) && canFilter(server)) {
    // Only in a thin pack does git leave out the trees of haves that are not parents of what it sends. It would
    // leave out their blobs too, so a request for blobs must not be thin.
    const thin = !promisor || deepen || children.length > 0;
    if (await brings(() => missing, haves, { filter, thin })) return;
    if (refusal === null && haves.length > 0 && await brings(absent, [], { filter })) return;
    // The server may have refused only the filter, so try again without it.
    refusal = null as AgentqError | null;
  }
  let denied: Oid | undefined;
  if (mayAskById) {
    const isShallowClone = into.commonDir !== undefined && shallow.length > 0 && !promisor;
    if (keepShallow && isShallowClone && !depth && absent().length === missing.length) {
      const { fetchAboveBoundary } = await import("./shallow-clone.ts");
      const request = { wants: missing, haves, shallow };
      if (await fetchAboveBoundary(wire, request, into, signal)) return remember(missing);
    }
    if (await brings(() => missing, haves)) return;
    if (refusal === null && haves.length > 0 && await brings(absent, [])) return;
    const said = String(refusal?.details?.remoteOutput);
    denied = missing.find((oid) => said.includes(`not our ref ${oid}`));
    if (denied && isOld) {
      // Before protocol 2, git gives the same error for an object that it has but will not serve.
      const had = await heldByServer(wire, missing, signal) ?? missing;
      denied = missing.find((oid) => !had.includes(oid));
    }
  }
  for (const scope of await scopes(wire, listed, signal)) {
    if (await brings(scope.tips, haves)) return;
    if (haves.length > 0 && (promisor || isOld) && await brings(scope.tips, [])) return;
  }
  const [oid = missing[0]] = absent();
  throw new AgentqError("object-missing", `${wire.name} did not send ${oid}.`, {
    hint: "Check that git fetch works here, and run git fsck in the origin.",
    ...(refusal && { cause: refusal }),
    details: {
      ...(refusal ? { ...refusal.details, wants: missing } : { oid }),
      ...(denied ? { absent: denied } : { isWithheld: true }),
    },
  });
}

/** How many objects `isWhole` checks. Older history was complete when it was fetched. */
const MAX_CHECKED = 20_000;

/**
 * Whether `objects` has `oid` and every object between it and `haves`. Without haves, only `oid` itself is checked,
 * because packs are stored atomically and walking the whole history would be too slow.
 */
function isWhole(objects: FetchTarget, oid: Oid, haves: readonly Oid[]): boolean {
  if (!objects.has(oid)) return false;
  if (haves.length === 0) return true;
  const boundary = objects.commonDir === undefined ? undefined : objects.shallow?.();
  let looked = 0;
  try {
    for (const item of enumerate(objects, [oid], haves, objects, boundary)) {
      // The walk has read the commits and trees, but not the blobs.
      if (item.type === "blob" && !objects.has(item.oid)) return false;
      if (++looked >= MAX_CHECKED) return true;
    }
    return true;
  } catch (error) {
    if (isAgentqError(error, "object-missing")) return false;
    throw error;
  }
}
