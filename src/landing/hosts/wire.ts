/** Exchanges JSON with a host, under git's proxy, TLS and header settings for the remote. It follows no redirect. */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../errors.ts";
import { createHttpClient } from "../../git/transport/http/client.ts";
import { type ConnectOptions, connector } from "../../git/transport/http/connect.ts";
import { extraHeaders } from "../../git/transport/http/extra-headers.ts";
import type { HttpRequest } from "../../git/transport/http/send.ts";
import { httpSettings } from "../../git/transport/http/settings.ts";
import { AGENT } from "../../git/transport/protocol/agent.ts";

const MAX_REPLY_BYTES = 16 * 1024 * 1024;

export interface Request {
  readonly method: HttpRequest["method"];
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
}

export interface Reply {
  readonly status: number;
  readonly headers: ReadonlyMap<string, string>;
  /** Undefined if the body is not JSON. */
  readonly json: unknown;
}

export interface Wire {
  /** The Authorization of `http.extraHeader`, which `send` does not add by itself. */
  readonly authorization: string | null;
  send(request: Request, signal: AbortSignal): Promise<Reply>;
  close(): void;
}

export function openWire(home: URL, options: ConnectOptions): Wire {
  const client = createHttpClient({
    connect: connector(home, options, { connectMs: 30_000, idleMs: 120_000 }),
    totalMs: 120_000,
  });
  const { authorization = null, ...configured } = Object.fromEntries(
    extraHeaders(httpSettings(options.config, home).all("extraHeader"))
      .flatMap(([name, value]) => value === null ? [] : [[name.toLowerCase(), value]]),
  );
  return {
    authorization,
    async send({ method, url, headers, body }, signal) {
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
      for await (const chunk of response.body) {
        if ((size += chunk.length) > MAX_REPLY_BYTES) {
          throw new AgentqError("host-error", `The reply of ${url} is larger than 16 MiB.`);
        }
        chunks.push(chunk);
      }
      return { status: response.status, headers: response.headers, json: parse(chunks) };
    },
    close: () => client.close(),
  };
}

function parse(chunks: readonly Buffer[]): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(Buffer.concat(chunks)));
  } catch {
    return undefined;
  }
}
