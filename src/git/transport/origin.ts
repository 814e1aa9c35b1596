/**
 * Opens an origin, the remote repository that holds the queue. Every transport offers the same operations:
 * list refs, read commits, fetch, and push several refs atomically. Each is loaded on first use.
 *
 *   file/      a repository on disk, read and written in this process
 *   http/      smart HTTP, with credentials, proxies and TLS
 *   ssh/       the system's ssh program, or an embedded client
 *   daemon/    git://
 *   stream/    sessions over a connection that stays open, shared by ssh and git://
 *   protocol/  git's wire protocol, retries and rate limits
 */
import { existsSync } from "node:fs";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { type GitConfig, openConfig } from "../config/config.ts";
import { promisorOf } from "../objects/missing-blobs.ts";
import type { RateLimitOptions } from "./protocol/rate-limit.ts";
import {
  parseRemoteUrl,
  redactUrl,
  type Remote,
  type RemoteLocation,
  resolveRemote,
} from "./remote.ts";
import type { Repository } from "../repository/repository.ts";
import type { Dial } from "./stream/channel.ts";
import type { ObjectFormat, Oid, Origin } from "../types.ts";
import { assertSameFormat } from "../objects/object-format.ts";
import { type SilenceLimit, watchSilence } from "./silence.ts";
import { toleratingLag } from "./stale-reads.ts";

export interface OriginOptions {
  /** The clone whose config defines remotes, credentials and URL rewrites, or null outside a clone. */
  readonly repository?: Repository | null;
  /** The config to use without a repository. Default: the user's own. */
  readonly config?: GitConfig;
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Whether `AGENTQ_TOKEN` may go to a rewritten URL. Default: yes, but to promisors only on the origin's server. */
  readonly isTokenFor?: (url: string) => boolean;
  /** The base of relative paths. Default: the work tree or git directory, else the current directory. */
  readonly base?: string;
  readonly timeouts?: OriginTimeouts;
  /** Ends a silent read before those timeouts. The origin then stays unusable. */
  readonly silenceLimit?: SilenceLimit | undefined;
  /** Opens the origin for reading only, which uses the fetch URL instead of the push URL. */
  readonly reading?: boolean;
  /** How long requests wait when the server limits their rate. By default, only short pauses are waited for. */
  readonly rateLimit?: RateLimitOptions;
  /** Receives notices for the user: a wait for a rate limit, or a warning that git would print during a push. */
  readonly note?: (text: string) => void;
}

/** Network timeouts, in milliseconds. */
export interface OriginTimeouts {
  /** The time to connect. Default 30 s. */
  readonly connect?: number;
  /** The time without a byte from the server. Default 120 s. */
  readonly idle?: number;
  /** The time for one request and its response. Default 30 min. */
  readonly total?: number;
  /** The time for a new ref to appear on a lagging replica. Default 10 s. */
  readonly shown?: number;
  /** The time for which an answer that seems out of date is read again. Default 10 s. */
  readonly stale?: number;
}

/** The maximum number of the clone's refs that are sent as `have` lines. More would cost more than they save. */
const MAX_LOCAL_HAVES = 256;

/**
 * Opens an origin by the name of a remote (`origin`) or by url (path, file://, http(s)://, ssh://, user@host:path, git://).
 * Nothing is sent to a server yet.
 *
 * @example
 * ```ts
 * import { openOrigin, openRepository } from "agentq";
 *
 * const origin = await openOrigin("origin", {
 *   repository: openRepository("."),
 *   rateLimit: { waitMs: 600_000 },
 * });
 * const { refs } = await origin.refs(["refs/heads/"]);
 * console.log(refs.get("refs/heads/main"));
 * origin.close();
 * ```
 * @throws `remote-unknown`, `url-unsupported`, `origin-not-found` (paths), `repository-unsupported`, `config-invalid`
 */
export async function openOrigin(
  nameOrUrl: string,
  options: OriginOptions = {},
): Promise<Origin> {
  const origin = await openTransport(nameOrUrl, options);
  const { repository } = options;
  if (!repository) return origin;
  // The token is for the queue. A fork or mirror that is a promisor remote must not get it.
  const isTokenFor = (url: string) =>
    serverOf(url) === serverOf(origin.url) && options.isTokenFor?.(url) !== false;
  const open = (remote: string) => openTransport(remote, { ...options, isTokenFor, reading: true });
  const objectFormat = async (signal?: AbortSignal): Promise<ObjectFormat> =>
    await origin.objectFormat?.(signal) ?? repository.objects.format;
  return {
    ...origin,
    objectFormat,
    async refs(prefixes, signal) {
      const snapshot = await origin.refs(prefixes, signal);
      assertSameFormat(repository.objects.format, await objectFormat(signal), origin.url);
      return snapshot;
    },
    async fetch(wants, into, asked = {}) {
      const filter = into.isPartial ? filterFor(repository, origin.url, options) : undefined;
      await origin.fetch(wants, into, { filter, ...asked });
    },
    async fetchPromised(oids, signal) {
      const { fetchPromised } = await import("./push-lacking.ts");
      await fetchPromised(oids, { repository, open, signal });
    },
    async push(updates, objects, asked = {}) {
      const partial = promisorOf(repository) !== null;
      const push = () =>
        origin.push(updates, objects, { ...asked, partial, shallow: [...repository.shallow] });
      try {
        return await push();
      } catch (error) {
        if (!isAgentqError(error, "object-missing")) throw error;
        const { pushLacking } = await import("./push-lacking.ts");
        return await pushLacking(error, push, { repository, open, signal: asked.signal });
      }
    },
  };
}

/**
 * The clone's filter if `url` is a promisor remote, because git asks no other server for omitted objects. Trees
 * are always fetched, or a merge would request them one by one.
 */
function filterFor(
  { config, workTree, gitDir }: Repository,
  url: string,
  { base = workTree ?? gitDir }: OriginOptions,
): string | undefined {
  for (const name of config.subsections("remote")) {
    const filter = config.get(`remote.${name}.partialCloneFilter`);
    if (!filter || !config.get(`remote.${name}.url`)) continue;
    if (redactUrl(resolveRemote(config, name, base, true).fetchUrl) !== url) continue;
    return /^blob:limit=\d+[kmg]?$/i.test(filter) ? filter : "blob:none";
  }
}

async function openTransport(nameOrUrl: string, options: OriginOptions): Promise<Origin> {
  const env = options.env ?? process.env;
  const repository = options.repository ?? null;
  const config: GitConfig = repository?.config ?? options.config ??
    openConfig({ repository: null, env });
  const base = options.base ?? repository?.workTree ?? repository?.gitDir ?? process.cwd();
  const remote = resolveRemote(config, nameOrUrl, base, options.reading);
  // Reads and pushes must use the same URL, because the compare-and-swap depends on what was read.
  const urlOf = ({ fetchUrl, pushUrl }: Remote): string => options.reading ? fetchUrl : pushUrl;
  const url = urlOf(remote);
  const location = parseRemoteUrl(url, base, env);
  const printable = nameOf(url, location);
  const localHaves = () => repository ? clonesOwnCommits(repository) : [];
  const localCommit = (oid: Oid) => repository ? commitIn(repository, oid) : undefined;
  const shown = options.timeouts?.shown === undefined ? {} : { shownMs: options.timeouts.shown };
  const { connect = 30_000, idle = 120_000, total = 30 * 60_000 } = options.timeouts ?? {};
  const limits = { connectMs: connect, idleMs: idle, totalMs: total };
  const silence = options.silenceLimit && watchSilence(printable, options.silenceLimit);
  const newLimiter = async () =>
    (await import("./protocol/rate-limit.ts")).createRateLimiter(options.rateLimit, options.note);
  const retrying = async (origin: Origin): Promise<Origin> =>
    toleratingLag((await import("./protocol/retrying-origin.ts")).retryingOrigin(origin), {
      lagMs: options.timeouts?.stale,
      note: options.note,
    });
  const streamOrigin = async (dial: Dial, firstMs: number | null = idle) =>
    (await import("./stream/origin.ts")).openStreamOrigin(dial, printable, {
      limits: { ...limits, firstMs, silence, limiter: await newLimiter() },
      ...shown,
      localHaves,
      localCommit,
    });
  switch (location.kind) {
    case "file": {
      refuseNamespace(env, printable);
      if (location.path.includes("\ufffd") && !existsSync(location.path)) {
        throw new AgentqError("path-not-representable", `The path ${printable} is not UTF-8.`, {
          hint: "Rename the origin's directory, or use a symbolic link with a UTF-8 name.",
        });
      }
      const { openFileOrigin } = await import("./file/origin.ts");
      return openFileOrigin(location.path, printable, localHaves, options.note);
    }
    case "http": {
      const { openHttpOrigin } = await import("./http/origin.ts");
      const tokenWithheld = Boolean(env.AGENTQ_TOKEN) && options.isTokenFor?.(printable) === false;
      const origin = openHttpOrigin(location.url, printable, {
        config,
        env: tokenWithheld ? { ...env, AGENTQ_TOKEN: undefined } : env,
        base,
        timeouts: options.timeouts ?? {},
        limiter: await newLimiter(),
        silence,
        remote: remote.name,
        urlIn: (current) => urlOf(resolveRemote(current, nameOrUrl, base, options.reading)),
        ...shown,
        localHaves,
      });
      return retrying(tokenWithheld ? { ...origin, tokenWithheld } : origin);
    }
    case "ssh": {
      const { sshDial } = await import("./ssh/dial.ts");
      const dial = sshDial(location, printable, {
        config,
        env,
        base,
        remote: remote.name,
        connectMs: connect,
      });
      // A person who is asked for a passphrase may take any time.
      return retrying(await streamOrigin(dial, dial.interactive ? null : connect + idle));
    }
    case "git": {
      const { daemonDial } = await import("./daemon/dial.ts");
      return retrying(await streamOrigin(daemonDial(location.url, printable, limits)));
    }
  }
}

function commitIn(repository: Pick<Repository, "objects">, oid: Oid): Uint8Array | undefined {
  try {
    const { type, data } = repository.objects.read(oid);
    return type === "commit" ? data : undefined;
  } catch {
    // The local copy is missing or damaged, so the caller reads the commit from the origin.
    return undefined;
  }
}

/**
 * `GIT_NAMESPACE` redirects git's push and fetch to other refs of a repository on disk. Ignoring it would read
 * and publish the wrong refs.
 */
function refuseNamespace(
  env: Readonly<Record<string, string | undefined>>,
  url: string,
): void {
  if (!env.GIT_NAMESPACE) return;
  throw new AgentqError(
    "config-invalid",
    `GIT_NAMESPACE is set (${
      JSON.stringify(env.GIT_NAMESPACE)
    }), and ${url} is on disk. agentq does not support git namespaces there.`,
    {
      hint:
        "Unset it to use the repository's own refs, or reach the namespace through a server that sets it.",
    },
  );
}

/** An origin's URL as it is printed and stored. Paths are made absolute, so that they are unambiguous. */
function nameOf(url: string, location: RemoteLocation): string {
  return location.kind === "file" && !/^file:/i.test(url) ? location.path : redactUrl(url);
}

/** The `url` that {@link openOrigin} gives an origin, without opening it. */
export function originUrl(repository: Repository, nameOrUrl: string): string {
  const base = repository.workTree ?? repository.gitDir;
  const { pushUrl } = resolveRemote(repository.config, nameOrUrl, base);
  return nameOf(pushUrl, parseRemoteUrl(pushUrl, base, process.env));
}

/** The scheme, host and port of an http(s) URL, or null for any other URL. */
export function serverOf(url: string): string | null {
  return /^https?:/i.test(url) && URL.canParse(url) ? new URL(url).origin : null;
}

/** The commits at the clone's HEAD and branches, whose whole history the clone has. */
function clonesOwnCommits(repository: Repository): Oid[] {
  const oids = new Set<Oid>();
  const head = repository.head().oid;
  if (head) oids.add(head);
  for (const { oid } of repository.refs.list("refs/remotes/", "refs/heads/")) {
    if (oids.size >= MAX_LOCAL_HAVES) break;
    oids.add(oid);
  }
  return [...oids];
}
