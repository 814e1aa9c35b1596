/**
 * Requests a pack from a server, within what that server allows.
 *
 * In protocol 2, git serves any object by id. In older protocols it serves only the tips of refs (over HTTP,
 * also reachable commits), unless configured otherwise. Other servers may refuse in any protocol. An object
 * that cannot be fetched by id is fetched with the refs that reach it.
 */
import { type AgentqError, isAgentqError } from "../../../errors.ts";
import type { PktReader } from "../pkt-line.ts";
import type { ObjectFormat, Oid } from "../../types.ts";
import { advertisedFormat, type Advertisement, listedBy } from "./advertisement.ts";
import {
  canFilter,
  canNegotiate,
  type FetchRequest,
  fetchRequest,
  negotiationRequest,
  readFetch,
  readNegotiation,
} from "./upload-pack.ts";
import { isTemporaryMessage } from "./again.ts";
import { scanPack } from "../../pack/index-pack.ts";
import type { OnObject } from "../../pack/pack-resolve.ts";

/** The kind of a request to git-upload-pack. Only some may follow others on one connection. */
export type Asking = "list" | "commits" | "objects" | "shallow";

/** One server's git-upload-pack. */
export interface UploadWire {
  /** The server's name in messages. */
  readonly name: string;
  /** Whether a new server process handles each request, as over HTTP. */
  readonly isStateless?: boolean;
  /** The server's capabilities, possibly cached. */
  describe(signal?: AbortSignal): Promise<Advertisement>;
  /** An advertisement for listing refs. If it contains the refs, it is fresh. */
  list(signal?: AbortSignal): Promise<Advertisement>;
  /** The advertisement whose refs the next request may want. */
  offer(signal?: AbortSignal): Promise<Advertisement>;
  /**
   * Sends one request and reads the whole response. `request` and `read` get the advertisement of the
   * connection in use, usually `known`. Both may be called again on another connection.
   */
  ask<T>(
    asking: Asking,
    known: Advertisement,
    request: (advertisement: Advertisement) => Uint8Array,
    read: (reader: PktReader, advertisement: Advertisement) => Promise<T>,
    signal?: AbortSignal,
  ): Promise<T>;
}

/** The refs that have been listed so far. Nearly every object that is wanted later is reachable from them. */
export interface Listed {
  readonly prefixes: ReadonlySet<string>;
  /** The last seen value of each ref. */
  readonly refs: ReadonlyMap<string, Oid>;
  /** Lists the refs again, with HEAD. */
  again(signal?: AbortSignal): Promise<ReadonlyMap<string, Oid>>;
}

/** A set of the server's refs to fetch: the listed refs, or all of them. */
export interface Scope {
  readonly isAll: boolean;
  readonly head: Oid | undefined;
  /** The refs' values on the connection in use. Refs move, and a server serves only what it advertised there. */
  tips(used: Advertisement): Oid[];
}

/** Whether the server advertises that it serves more than the tips of refs. */
export const givesAny = ({ version, capabilities }: Advertisement) =>
  version === 2 || capabilities.has("allow-reachable-sha1-in-want");

/** Whether older commits can only be fetched with their files: protocol 0 over a stream, with git's defaults. */
export const bringsFiles = (wire: UploadWire, server: Advertisement) =>
  !wire.isStateless && !givesAny(server) && !canFilter(server);

/** Over HTTP, git serves reachable commits without advertising that, because a ref may move between two requests. */
export const givesCommits = (wire: UploadWire, server: Advertisement): boolean =>
  givesAny(server) ||
  wire.isStateless === true && server.capabilities.get("agent")?.startsWith("git/") === true;

/** The ids that may be requested, or null for any. */
export async function offered(wire: UploadWire, signal?: AbortSignal): Promise<Set<Oid> | null> {
  if (givesCommits(wire, await wire.describe(signal))) return null;
  const advertisement = await wire.offer(signal);
  return givesAny(advertisement) ? null : new Set(listedBy(advertisement)!.values());
}

/** Where to search: the listed refs, then all refs if the server does not serve by id. */
export async function scopes(
  wire: UploadWire,
  listed: Listed,
  signal?: AbortSignal,
): Promise<Scope[]> {
  const advertisement = await (wire.isStateless ? wire.offer(signal) : wire.describe(signal));
  const known = listedBy(advertisement) ?? await listed.again(signal);
  return (givesAny(advertisement) ? [false] : [false, true]).flatMap((isAll) => {
    const prefixes = isAll ? [""] : [...listed.prefixes];
    const tips = (used: Advertisement) => [
      ...new Set(under(prefixes, listedBy(used) ?? known).values()),
    ];
    return tips(advertisement).length === 0 ? [] : [{ isAll, head: known.get("HEAD"), tips }];
  });
}

/** The refs whose names begin with one of `prefixes`. */
export function under(
  prefixes: readonly string[],
  refs: ReadonlyMap<string, Oid>,
): Map<string, Oid> {
  return new Map([...refs].filter(([name]) => prefixes.some((prefix) => name.startsWith(prefix))));
}

/** Returns `error` if the server refused to send a pack (it lacks the object or will not serve it), otherwise null. */
export function refusalIn(error: unknown): AgentqError | null {
  if (!isAgentqError(error, "server-error") || isTemporaryMessage(error)) return null;
  return error.details?.status === undefined ? error : null;
}

/** Which of `haves` the server has, or null if it does not support negotiation. */
export async function heldByServer(
  wire: UploadWire,
  haves: readonly Oid[],
  signal?: AbortSignal,
): Promise<Oid[] | null> {
  const advertisement = await wire.describe(signal);
  if (!canNegotiate(advertisement)) return null;
  if (haves.length === 0) return [];
  const wanted = (one: Advertisement) =>
    one.version === 2 ? "" : [...one.snapshot.refs.values()][0];
  if (wanted(advertisement) === undefined) return null;
  return await wire.ask(
    "objects",
    advertisement,
    (used) => negotiationRequest(used, wanted(used) ?? "", haves),
    (reader, { version }) => readNegotiation(version, reader, wire.name),
    signal,
  );
}

/** Fetches a pack and passes it to `take`. If the server rejects the filter, the fetch retries with a weaker one. */
export async function fetchPack<T>(
  wire: UploadWire,
  kind: Exclude<Asking, "list">,
  request: (used: Advertisement) => FetchRequest,
  signal: AbortSignal | undefined,
  take: (pack: AsyncIterable<Uint8Array>, format: ObjectFormat) => Promise<T>,
): Promise<T> {
  for (;;) {
    let filter: string | undefined;
    try {
      return await wire.ask(
        kind,
        await wire.describe(signal),
        (used) => {
          const asked = request(used);
          filter = usableFilter(wire, asked.filter);
          return fetchRequest(used, { ...asked, filter });
        },
        (reader, { version, capabilities }) =>
          take(
            readFetch(version, reader, capabilities, wire.name),
            advertisedFormat(capabilities, wire.name),
          ),
        signal,
      );
    } catch (error) {
      const refusal = refusalIn(error);
      if (!filter || !refusal || !noteRejected(wire, filter, refusal)) throw error;
    }
  }
}

/** Fetches only commits, as far as the server allows that, and passes each to `take` without storing it. */
export function scanCommits(
  wire: UploadWire,
  request: (used: Advertisement) => FetchRequest,
  signal: AbortSignal | undefined,
  take: OnObject,
): Promise<void> {
  return fetchPack(
    wire,
    "commits",
    (used) => ({ ...request(used), filter: COMMITS_ONLY, thin: false }),
    signal,
    (pack, format) => scanPack(pack, { format, signal, from: wire.name, commitsOnly: true }, take),
  );
}

export const COMMITS_ONLY = "tree:0";
/** `blob:limit=0` leaves out the same as `blob:none`, but is allowed separately. */
const FALLBACK = new Map([[COMMITS_ONLY, "blob:none"], ["blob:none", "blob:limit=0"]]);

/** A server that offers filtering may still reject single filters (`uploadpackfilter.*`). */
const rejected = new WeakMap<UploadWire, Set<string>>();

/** `filter`, or the first of its fallbacks that the server has not rejected, if any. */
export function usableFilter(wire: UploadWire, filter: string | undefined): string | undefined {
  while (filter && rejected.get(wire)?.has(filter)) filter = FALLBACK.get(filter);
  return filter;
}

/** Whether `refusal` is about the filter, which is then not used again. */
function noteRejected(wire: UploadWire, filter: string, refusal: AgentqError): boolean {
  if (!/filter/i.test(String(refusal.details?.remoteOutput))) return false;
  rejected.set(wire, (rejected.get(wire) ?? new Set<string>()).add(filter));
  return true;
}
