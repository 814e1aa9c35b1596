/** Exchanges JSON with a host, under git's proxy, TLS and header settings for the remote. It follows no redirect. */
import { Buffer } from "node:buffer";
import { AgentqError, attempt } from "../../../errors.ts";
import type { GitConfig } from "../../../git/config/config.ts";
import { createHttpClient } from "../../../git/transport/http/client.ts";
import { type ConnectOptions, connector } from "../../../git/transport/http/connect.ts";
import { extraHeaders } from "../../../git/transport/http/extra-headers.ts";
import type { HttpRequest } from "../../../git/transport/http/send.ts";
import { httpSettings } from "../../../git/transport/http/settings.ts";
import { AGENT } from "../../../git/transport/protocol/agent.ts";

const MAX_REPLY_BYTES = 16 * 1024 * 1024;
const MAX_LOG_BYTES = 4 * 1024 * 1024;

export interface Request {
  readonly method: HttpRequest["method"];
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  /** The reply is a log, of which the end is kept. */
  readonly isLog?: boolean;
}

export interface Reply {
  readonly status: number;
  readonly headers: ReadonlyMap<string, string>;
  /** Undefined if the body is not JSON. */
  readonly json: unknown;
  /** The body, for a request with `isLog`. */
  readonly text?: string;
}

export interface Wire {
  send(request: Request, signal: AbortSignal): Promise<Reply>;
  close(): void;
}

/** Fetches a log from the signed address that a host has redirected to. No credential or configured header goes there. */
export function downloadLog(
  url: URL,
  options: ConnectOptions,
  signal: AbortSignal,
): Promise<Reply> {
  const wire = openWire(url, options, false);
  return wire.send({ method: "GET", url: url.href, isLog: true }, signal).finally(wire.close);
}

/** The headers of `http.extraHeader`, by their names in lower case. */
export function configuredHeaders(config: GitConfig, url: URL): Record<string, string> {
  return Object.fromEntries(
    extraHeaders(httpSettings(config, url).all("extraHeader"))
      .flatMap(([name, value]) => value === null ? [] : [[name.toLowerCase(), value]]),
  );
}

export function openWire(home: URL, options: ConnectOptions, hasExtraHeaders = true): Wire {
  const client = createHttpClient({
    connect: connector(home, options, { connectMs: 30_000, idleMs: 120_000 }),
    totalMs: 120_000,
  });
  const configured = hasExtraHeaders ? configuredHeaders(options.config, home) : {};
  // The login decides when to send that header.
  delete configured.authorization;
  return {
    async send({ method, url, headers, body, isLog }, signal) {
      const response = await client.request({
        method,
        url: new URL(url),
        headers: Object.entries({
          "user-agent": AGENT,
          ...configured,
          accept: "application/json",
          "accept-encoding": "gzip",
          ...(body !== undefined && { "content-type": "application/json" }),
          ...headers,
        }),
        body: body === undefined ? undefined : Buffer.from(JSON.stringify(body)),
        repeatable: method === "GET",
        signal,
      });
      const chunks: Buffer[] = [];
      let size = 0;
      let isCut = false;
      for await (const chunk of response.body) {
        chunks.push(chunk);
        size += chunk.length;
        while (isLog && size - chunks[0]!.length >= MAX_LOG_BYTES) {
          size -= chunks.shift()!.length;
          isCut = true;
        }
        if (size > MAX_REPLY_BYTES) {
          throw new AgentqError("host-error", `The reply of ${url} is larger than 16 MiB.`);
        }
      }
      const text = new TextDecoder().decode(Buffer.concat(chunks));
      return {
        status: response.status,
        headers: response.headers,
        json: attempt(() => JSON.parse(text)),
        // Half a line could hold half a secret, which would not be recognized.
        ...(isLog &&
          { text: isCut ? text.replace(/^.*/, "[The start of the log is left out.]") : text }),
      };
    },
    close: () => client.close(),
  };
}
