/**
 * The types that git shares with the layers above: objects, refs, the origin and its compare-and-swap push.
 * Start with repository/repository.ts for a local repository, and transport/origin.ts for a remote one.
 */
import type { Buffer } from "node:buffer";

import type { Input } from "../platform/fs/inputs.ts";

/** An object id in lowercase hex: 40 digits with SHA-1, and 64 with SHA-256. */
export type Oid = string;

/** The hash function of a repository, and what depends on it. */
export interface ObjectFormat {
  readonly name: "sha1" | "sha256";
  /** The length of an id in binary files, and in text. */
  readonly bytes: number;
  readonly digits: number;
  /** The number that stands for this format in a commit-graph. */
  readonly hashVersion: number;
  /** The commit header that holds a signature. */
  readonly signatureHeader: string;
  /** The null id, which stands for a nonexistent old or new value of a ref. */
  readonly zero: Oid;
  readonly emptyTree: Oid;
  readonly emptyBlob: Oid;
}

/** The SHA-1 id of the empty tree, which every chain commit has. */
export const EMPTY_TREE: Oid = "4b825dc642cb6eb9a060e54bf8d69288fbee4904";

export type ObjectType = "commit" | "tree" | "blob" | "tag";

export interface RawObject {
  readonly type: ObjectType;
  /** The content without the loose-object header. Callers must not change it. */
  readonly data: Uint8Array;
  /** Set for a large blob that can be read in pieces. Its `data` is loaded and verified only when it is used. */
  readonly large?: ChunkedBlob;
}

export interface ChunkedBlob {
  readonly oid: Oid;
  readonly size: number;
  /** The file's name, for messages. */
  readonly name: string;
  /** Reads the content from its start. A chunk is valid until the next one is read. */
  chunks(): Iterable<Buffer>;
}

/** Reads objects synchronously. Reading a missing object throws `object-missing` with details.oid. */
export interface ObjectReader {
  /** Default: SHA-1. A reader that wraps another must pass it on. */
  readonly format?: ObjectFormat | undefined;
  read(oid: Oid): RawObject;
  has(oid: Oid): boolean;
  /** The ids for which `has` is false. It is much faster if there are many. */
  lacking?(oids: readonly Oid[]): Oid[];
  /** The type and size in bytes. It inflates only the header. */
  stat(oid: Oid): { type: ObjectType; size: number };
}

/** An {@link ObjectReader} that can also write. */
export interface ObjectDatabase extends ObjectReader {
  /** Stores an object unless it is there already and returns its id. */
  write(type: ObjectType, data: Uint8Array): Oid;
}

/** A repository's refs, from a single advertisement. */
export interface RefSnapshot {
  /** Full ref name to object id. */
  readonly refs: ReadonlyMap<string, Oid>;
  /** The target of the remote's HEAD (`refs/heads/main`), if it is advertised. */
  readonly head: string | null;
}

/** One ref to move. `old` is the exact value that was read earlier, or null if the ref must not exist. */
export interface RefUpdate {
  readonly ref: string;
  readonly old: Oid | null;
  readonly new: Oid;
}

/**
 * The outcome of an atomic push:
 * - `won`: every ref moved.
 * - `lost`: another client moved a ref first. Reread and decide again.
 * - `refused`: a hook, policy or permission rejected it. Do not retry in a loop.
 * - `unknown`: the response was lost. Reread the refs to see whether it was applied.
 */
export type PushOutcome =
  | { readonly status: "won" }
  | { readonly status: "lost"; readonly message: string; readonly refs: readonly string[] }
  | {
    readonly status: "refused";
    readonly message: string;
    /** The output of the server or hook. Escape it before printing. */
    readonly remoteOutput: string;
    readonly refs: readonly { ref: string; reason: string }[];
    /** Set if the server sent only this HTTP status and the refs have not moved. */
    readonly httpStatus?: number;
    /** Set if the server could not store the pack, so that it never considered the refs. */
    readonly unpackFailed?: boolean;
    /** Advice that is more specific than the server's output. */
    readonly hint?: string;
  }
  | { readonly status: "unknown"; readonly message: string; readonly cause?: unknown };

export interface FetchOptions {
  /** In a shallow clone, history that goes around the boundary ends at its fork, which becomes a boundary commit. */
  keepShallow?: boolean;
  /** Commits known to be complete locally, offered to the server as `have`. */
  haves?: readonly Oid[];
  /** The blobs that a server may leave out, as `git fetch --filter` names them. */
  filter?: string | undefined;
  /** Fetches everything between `haves` and the wants, unfiltered, even if the commits are present. */
  refetch?: boolean;
  /** Limits the history. The shallow boundary is not recorded, so use it only for a temporary store or one with a `depth`. */
  depth?: number | undefined;
  /** The wants are commits, whose history is fetched down to `depth` even if they are present themselves. */
  deepen?: boolean;
  signal?: AbortSignal;
}

export interface PushOptions {
  /** Commits whose whole history the origin has. They limit what is sent. */
  remoteHas?: readonly Oid[];
  /** Where a shallow clone's history ends. The push starts there if the server cannot say what it has. */
  shallow?: readonly Oid[];
  /** The objects come from a partial clone. All missing blobs are reported before anything is sent. */
  partial?: boolean;
  /**
   * Only tests whether settings or hooks refuse these refs. If none does, the push is `lost`. Servers have no
   * dry run, so one old value must be wrong to fail the transaction. Any ref whose old value is right must keep it.
   * Over a network, the hooks also get the commits of a new value that differs from the old one.
   */
  dryRun?: boolean;
  /** Each new commit is much like the old value of its ref, so it is sent as a delta if the server allows that. */
  resemblesOld?: boolean;
  /** After a rate limit, the push is not sent again over HTTP. Its caller decides whether it is still needed. */
  isDeferrable?: boolean | undefined;
  signal?: AbortSignal;
  /** Awaited before anything is written. If it throws, the push does not happen. Only origins on disk use it. */
  ready?: () => Promise<void>;
}

/** A lock file left behind in an origin. */
export interface OriginLock {
  readonly path: string;
  /** The locked ref, or null for packed-refs, whose lock does not block updates. */
  readonly ref: string | null;
  /** A sentence that describes the holder. */
  readonly owner: string;
  /** What to do about it. */
  readonly advice: string;
}

/** A remote repository. This is all that `landing/` knows about transports. */
export interface Origin {
  /** True if `AGENTQ_TOKEN` is set but is not meant for this server. */
  readonly tokenWithheld?: boolean;
  readonly kind: "file" | "http" | "ssh" | "git";
  /** The URL without credentials, safe to print. */
  readonly url: string;
  /** The directory, for an origin on disk. */
  readonly directory?: string;
  /**
   * Lists HEAD and the refs that start with one of `prefixes`, in one advertisement. A broken ref may have the
   * zero id.
   * @param onListed may receive the refs early, from a wrapper that has a further request to make before it returns
   */
  refs(
    prefixes: readonly string[],
    signal?: AbortSignal,
    onListed?: (listing: RefSnapshot) => void,
  ): Promise<RefSnapshot>;
  /** Null if the server does not say, as old ones do for an empty repository. After `refs` it needs no request. */
  objectFormat?(signal?: AbortSignal): Promise<ObjectFormat | null>;
  /** The files on which opening this origin and {@link refs} depend. Known only for an origin on disk. */
  inputs?(prefixes: readonly string[]): readonly Input[] | null;
  /** A warning for `doctor` about what a push leaves in this origin, or null. */
  remark?(): { readonly message: string; readonly hint: string } | null;
  /**
   * Removes lock files, on `refs` and elsewhere, whose owners are known to be dead. They would block git too. `push`
   * does this automatically. Never throws.
   */
  tidy?(refs: readonly string[]): Promise<void>;
  /** Syncs what an unfinished push wrote to `ref` in an origin on disk. @throws `commit-uncertain` */
  sync?(ref: string): Promise<void>;
  /**
   * For `doctor`: the lock files on `refs` and packed-refs that persist although no owner is known to be running. Only
   * the file transport can see them. If it finds one, it waits briefly to see whether the lock is released.
   */
  leftLocks?(refs: readonly string[], signal?: AbortSignal): Promise<readonly OriginLock[]>;
  /**
   * Reads raw commits without their history or trees. Commits that the origin lacks are omitted. With
   * `generations` above 1, the result may include ancestors that arrive in the same response.
   */
  readCommits(
    oids: readonly Oid[],
    signal?: AbortSignal,
    generations?: number,
  ): Promise<Map<Oid, Uint8Array>>;
  /** Whether the server advertises filters in protocol 2. It may still reject any filter. */
  offersFilters?(signal?: AbortSignal): Promise<boolean>;
  /** Whether the server sends any commit by its id, with as many generations as a fetch asks for. */
  fetchesByDepth?(signal?: AbortSignal): Promise<boolean>;
  /** Whether `readCommits` can get several generations at once without their trees. */
  filtersCommits?(signal?: AbortSignal): Promise<boolean>;
  /** For `doctor`: whether `readCommits` also downloads files for commits that no ref names. */
  bringsFiles?(signal?: AbortSignal): Promise<boolean>;
  /**
   * The boundary commits of a shallow origin. A server lists them only to clients that may push, and is not
   * asked again after a push.
   */
  shallow?(signal?: AbortSignal): Promise<readonly Oid[]>;
  /**
   * The user name and password that the HTTP server accepts for a push, or null if none is used. With `fresh`, the
   * server is asked again, which replaces an expired token.
   */
  login?(signal?: AbortSignal, options?: { readonly fresh?: boolean }): Promise<Login | null>;
  /**
   * Makes a push's opening request beside the reads, once the server has answered the first of them, and resolves then.
   * The push reports that request's error. Only HTTP has this method.
   */
  expectPush?(signal: AbortSignal): Promise<void>;
  /**
   * Calls `hasCaughtUp` until it is true, for as long as a replica may lag. `doubt` says what seems out of date, and one
   * that has lasted is not waited for again. An origin on disk lacks this method.
   */
  waitForReplica?(
    doubt: string,
    hasCaughtUp: () => Promise<boolean>,
    signal?: AbortSignal,
  ): Promise<void>;
  /** Direct access to the objects of an origin on disk, else null. */
  objects(): ObjectReader | null;
  /** Fetches `wants` and everything they reach that `into` lacks. */
  fetch(wants: readonly Oid[], into: FetchTarget, options?: FetchOptions): Promise<void>;
  /** Fetches objects that the partial clone omitted, from its promisor remotes. */
  fetchPromised?(oids: readonly Oid[], signal?: AbortSignal): Promise<void>;
  /** Applies all updates if every ref has its expected old value, and otherwise none (compare-and-swap). */
  push(
    updates: readonly RefUpdate[],
    objects: ObjectReader,
    options?: PushOptions,
  ): Promise<PushOutcome>;
  /** Milliseconds since the last pause for a rate limit ended. It is 0 during a pause, and `Infinity` before any. */
  sinceRateLimit?(): number;
  /** Closes the packs of an origin on disk; the next read opens them again. */
  closeFiles?(): void;
  close(): void;
}

/** Where fetched objects go: a repository's object database. */
export interface FetchTarget extends ObjectDatabase {
  /** The directory new packs are moved into, `…/objects/pack`. */
  readonly packDirectory: string;
  /** Makes packs that appeared in `packDirectory` readable. */
  refresh(): void;
  /** True in a partial clone, where fetched objects may refer to missing ones. */
  readonly isPartial?: boolean;
  /** The boundary commits of a shallow clone. */
  shallow?(): ReadonlySet<Oid>;
  /** The directory of the `shallow` file, if a fetch may add boundary commits to it. */
  readonly commonDir?: string | undefined;
  /** Set in agentq's private repository, which records fetched tips in refs. */
  fetched?: FetchedTips;
  /** The fetch filter of a private repository that agentq itself made partial. */
  filter?: string;
  /** Set in a private repository that lacks old commits: how many generations to fetch at first. */
  depth?: number;
  /** Set in a private repository: the objects of the caller's clone, which can be copied instead of fetched. */
  nearby?: FetchTarget | undefined;
}

/** A record of fetched commits whose whole history is on disk. It persists across processes. */
export interface FetchedTips {
  list(): Oid[];
  /** @param current the values of the origin's refs, which are never evicted */
  add(commits: readonly Oid[], current: readonly Oid[]): void;
}

/** HTTP credentials, and the only server to which they may be sent. */
export interface Login {
  readonly server: URL;
  readonly username: string;
  readonly password: string;
  /** True if a credential helper or askpass program supplied the login. It may supply a different one per path. */
  readonly isHelped?: boolean;
}
