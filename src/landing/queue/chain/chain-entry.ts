/** Decodes and validates chain entries, and caches them in memory. */
import type { Oid } from "../../../git/types.ts";
import { parseChainCommit } from "./chain-commit.ts";
import {
  type ChainName,
  corruptChain,
  decodeMessage,
  type Genesis,
  MAX_MESSAGE_BYTES,
  type MessageOf,
} from "./messages.ts";

/** One entry of a chain. */
export interface Entry<C extends ChainName> {
  readonly oid: Oid;
  readonly parents: readonly Oid[];
  /** The committer time in seconds, by the writer's clock. */
  readonly seconds: number;
  readonly message: MessageOf[C];
}

export type TicketEntry = Entry<"queue">;
export type ResultEntry = Entry<"done">;
export type LockEntry = Entry<"lock">;

/** The parentless first commit of a chain. */
export interface GenesisEntry {
  readonly oid: Oid;
  readonly genesis: true;
}

/** The largest message plus room for the commit headers. */
export const MAX_COMMIT_BYTES = MAX_MESSAGE_BYTES + 4096;

/** Decodes and validates an entry's commit. @throws `corrupt-chain` */
export async function decodeEntry(
  chain: ChainName,
  oid: Oid,
  content: Uint8Array,
): Promise<Entry<ChainName> | GenesisEntry> {
  if (content.length > MAX_COMMIT_BYTES) {
    throw corruptChain(chain, oid, `has ${content.length} bytes, which is over the size limit`);
  }
  const commit = await parseChainCommit(chain, oid, content);
  const message = decodeMessage(chain, oid, commit.message);
  if (isGenesis(message)) {
    if (commit.parents.length > 0) {
      throw corruptChain(chain, oid, "is a genesis commit but has parents");
    }
    return { oid, genesis: true };
  }
  const second = commit.parents[1];
  if (message.kind === "ticket" && second !== message.candidate) {
    const parent = second === undefined ? "no second parent" : `the second parent ${second}`;
    throw corruptChain(chain, oid, `names the candidate ${message.candidate} but has ${parent}`);
  }
  if (message.kind === "result" && (message.landed ?? undefined) !== second) {
    const landed = message.landed ? `says that ${message.landed}` : "says that nothing";
    const parent = second === undefined ? "no second parent" : `the second parent ${second}`;
    throw corruptChain(chain, oid, `${landed} was landed but has ${parent}`);
  }
  if (message.kind === "result" && (message.reason === "landed") !== (second !== undefined)) {
    throw corruptChain(
      chain,
      oid,
      `has the reason ${JSON.stringify(message.reason)} but landed ${second ?? "nothing"}`,
    );
  }

  return { oid, parents: commit.parents, seconds: commit.seconds, message };
}

function isGenesis(message: Genesis | MessageOf[ChainName]): message is Genesis {
  return message.kind === "genesis";
}

export interface CachedEntry {
  readonly entry: Entry<ChainName> | GenesisEntry;
  readonly content: Uint8Array;
}

/** An LRU cache of decoded entries. */
export interface MemoryCache {
  /** If the entry is cached, marks it as recently used and returns true. */
  touch(key: string): boolean;
  get(key: string): CachedEntry | undefined;
  set(key: string, entry: CachedEntry["entry"], content: Uint8Array): void;
  /** Evicts the oldest entries beyond `limit` bytes. */
  trim(limit: number): void;
}

/** Keeps the most recently used entries within `limit` bytes, and always the last few. */
export function createMemoryCache(limit: number): MemoryCache {
  const entries = new Map<string, CachedEntry>();
  let total = 0;
  const trim = (limit: number) => {
    for (const [oldest, cached] of entries) {
      if (total <= limit || entries.size <= 256) break;
      entries.delete(oldest);
      total -= cached.content.length;
    }
  };
  return {
    trim,
    touch(key) {
      const known = entries.get(key);
      if (known === undefined) return false;
      entries.delete(key);
      entries.set(key, known);
      return true;
    },
    get: (key) => entries.get(key),
    set(key, entry, content) {
      total += content.length - (entries.get(key)?.content.length ?? 0);
      entries.delete(key);
      entries.set(key, { entry, content });
      trim(limit);
    },
  };
}
