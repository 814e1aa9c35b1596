/**
 * A small HTTP/1.1 client over the runtime's sockets.
 *
 * It does not use `node:http`, whose parser rejects a repeated Content-Length header under both Bun and Deno,
 * even with `insecureHTTPParser`. Some proxies send one, and git accepts it. The test is "bare line feeds,
 * repeated headers and the coding none are read" in tests/git/transport-http/lax-answers.test.ts.
 *
 *   request:  head ─▶ body, by length or chunked │ an early response stops the upload, unless it is from git
 *   response: 1xx skipped ─▶ head ─▶ body: by length, chunked, or to the end of the connection
 *
 * A connection is reused after its response is fully read. Servers and proxies may close an idle connection at
 * any time, so the request is then sent on a new one:
 *
 *   a read ─▶ idle connection ── closed before any response byte ──▶ new connection
 *   a push ─▶ idle connection, if it was used twice and is still open ── else ──▶ new connection
 */
import type { Buffer } from "node:buffer";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { abortReason, throwIfAborted } from "../../../platform/clock.ts";
import { bodyOf, decoded, type Head, readHead } from "./response.ts";
import { type HttpRequest, send } from "./send.ts";
import type { Pipe } from "../pipe.ts";
import { socketError, withCertificateHint } from "./socket-error.ts";

export interface HttpResponse {
  readonly status: number;
  readonly headers: ReadonlyMap<string, string>;
  /** The request carried proxy credentials. */
  readonly proxyLogin?: boolean;
  /** The decoded body. The caller must read it to the end or close it. */
  readonly body: AsyncGenerator<Buffer, void, undefined>;
}

export interface HttpClient {
  request(request: HttpRequest): Promise<HttpResponse>;
  /** Ends the idle connections now, and each of the others after its response. */
  close(): void;
}

export interface ClientOptions {
  /** Opens a connection to a URL's server. */
  readonly connect: (
    url: URL,
    signal?: AbortSignal,
  ) => Promise<Opened>;
  /** The time for one request and its response. */
  readonly totalMs: number;
}

/** A server is unlikely to have closed a connection that has been idle for less than this. */
const REUSE_MS = 4000;

export interface Opened {
  readonly connection: Pipe;
  /** The headers for a proxy that receives absolute URLs. Null for a direct or tunnelled connection. */
  readonly proxied: Record<string, string> | null;
  /** Receives each response's status. If it throws, the request fails. */
  readonly onStatus?: (status: number, signal?: AbortSignal) => Promise<void> | undefined;
}

interface Held extends Opened {
  /** How many requests the connection has served. */
  readonly served: number;
}

export function createHttpClient(options: ClientOptions): HttpClient {
  const idle = new Map<string, Held & { until: number }>();
  /** Servers that closed a keep-alive connection before its second use. */
  const closesEarly = new Set<string>();
  let isClosed = false;

  /** Records that an idle connection was closed. */
  function closed({ origin }: URL, { served }: Held): void {
    if (served === 1) closesEarly.add(origin);
  }

  async function acquire({ url, repeatable, signal }: HttpRequest): Promise<Held> {
    const known = idle.get(url.origin);
    idle.delete(url.origin);
    if (known) {
      // Yield to the event loop, so that a pending close is noticed.
      if (!repeatable) await later(null);
      const young = performance.now() < known.until;
      const usable = known.connection.usable();
      if (usable && young && (repeatable || known.served > 1)) return known;
      if (!usable && young) closed(url, known);
      known.connection.destroy();
    }
    return { ...await options.connect(url, signal), served: 0 };
  }

  async function attempt(request: HttpRequest): Promise<HttpResponse | "stale"> {
    throwIfAborted(request.signal);
    const where = request.url.host;
    const held = await acquire(request);
    const { connection, proxied, served } = held;
    const onAbort = () => connection.destroy(abortReason(request.signal!));
    request.signal?.addEventListener("abort", onAbort, { once: true });
    const timer = setTimeout(() => {
      const seconds = options.totalMs / 1000;
      connection.destroy(
        new AgentqError("origin-timeout", `${where} took longer than ${seconds} s to answer.`),
      );
    }, options.totalMs);
    const receivedBefore = connection.received();
    let handedOver = false;
    let keepMs = REUSE_MS;
    let finished = false;
    const finish = (reusable: boolean) => {
      if (finished) return;
      finished = true;
      clearTimeout(timer);
      request.signal?.removeEventListener("abort", onAbort);
      const { origin } = request.url;
      if (reusable && !isClosed && connection.usable() && !closesEarly.has(origin)) {
        const until = performance.now() + keepMs;
        // Simultaneous requests each have a connection, and only one is kept.
        idle.get(origin)?.connection.destroy();
        idle.set(origin, { ...held, served: served + 1, until });
      } else connection.destroy();
    };
    try {
      throwIfAborted(request.signal);
      connection.begin();
      let answered = false;
      const sending = send(connection, request, proxied, () => answered, () => {
        handedOver = true;
        request.onSent?.();
      });
      sending.catch((error) => {
        // An early response (413, 401) interrupts the upload, but must still be read. After a local failure no response
        // will come, so close the connection.
        if (!isCut(error)) connection.destroy(error);
      });
      const head = await readHead(connection, where);
      answered = head === null || !isGitReading(head);
      if (head === null) throw socketError({ code: "ECONNRESET" }, where);
      const complete = await Promise.race([sending.then(() => true, () => false), later(false)]);
      const keep = complete && head.version === "1.1" &&
        !/\bclose\b/i.test(head.headers.get("connection") ?? "");
      // Use half of the server's keep-alive timeout, because its timer started before ours.
      const waits = /\btimeout=(\d{1,6})/i.exec(head.headers.get("keep-alive") ?? "")?.[1];
      if (waits !== undefined) keepMs = Math.min(REUSE_MS, Number(waits) * 500);
      // tinyproxy sends 401 instead of 407. Blaming the origin would erase a good credential.
      const isFromProxy = proxied && head.status === 401 &&
        /^tinyproxy\b/.test(head.headers.get("server") ?? "");
      const status = isFromProxy ? 407 : head.status;
      await held.onStatus?.(status, request.signal);
      const raw = bodyOf(connection, head, where, (reusable) => finish(reusable && keep));
      return {
        status,
        headers: head.headers,
        proxyLogin: proxied?.["Proxy-Authorization"] !== undefined,
        body: decoded(raw, head, where),
      };
    } catch (error) {
      const heard = connection.received() > receivedBefore;
      const stale = served > 0 && !heard && isCut(error);
      finish(false);
      if (!stale) {
        const isNew = served === 0 && !heard && request.url.protocol === "https:";
        throw isNew && isAgentqError(error, "origin-unreachable")
          ? withCertificateHint(error)
          : error;
      }
      closed(request.url, held);
      if (!request.repeatable && handedOver) throw error;
      return "stale";
    }
  }

  return {
    async request(request) {
      for (;;) {
        // The next connection is new, unless another request has returned one to the pool meanwhile.
        const response = await attempt(request);
        if (response !== "stale") return response;
      }
    },
    close() {
      isClosed = true;
      for (const { connection } of idle.values()) connection.destroy();
      idle.clear();
    },
  };
}

/** git-http-backend sends this response head before it reads the request, and some web servers relay it at once. */
const isGitReading = ({ status, headers }: Head) =>
  status === 200 && /^application\/x-git-[\w-]+-result\b/i.test(headers.get("content-type") ?? "");

/** Whether the peer closed the connection. Over TLS, that can be reported as an alert. */
const isCut = (error: unknown) => isAgentqError(error, "origin-unreachable", "tls-error");

const later = <T>(value: T) => new Promise<T>((resolve) => setTimeout(() => resolve(value)));
