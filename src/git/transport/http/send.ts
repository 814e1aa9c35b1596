/** Sends a request over HTTP/1.1: its head, then its body by length or in chunks. */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../../errors.ts";
import type { Pipe } from "../pipe.ts";
import { socketError } from "./socket-error.ts";

export interface HttpRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH";
  readonly url: URL;
  /** The headers, in the order in which they are sent. A name may be repeated. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** Bytes of known length, or chunks to send as they come, regenerated for each attempt. */
  readonly body?: Uint8Array | (() => Iterable<Uint8Array>);
  /** Whether the request is safe to send twice. */
  readonly repeatable: boolean;
  readonly signal?: AbortSignal;
  /** Called right before the last bytes of the body are handed to the socket. */
  readonly onSent?: () => void;
}

/** Whether the text has characters that are invalid in a header. */
export const hasControl = (text: string) => /[\x00-\x08\x0a-\x1f\x7f]/.test(text);

/**
 * Sends `request`. It stops with an error once `answered` reports a response that ends the upload.
 * @param proxied headers for a proxy, which receives the absolute URL, or null if there is no such proxy
 * @param onSent called just before the last bytes are written
 */
export async function send(
  connection: Pipe,
  request: HttpRequest,
  proxied: Record<string, string> | null,
  answered: () => boolean,
  onSent: () => void,
): Promise<void> {
  const { url, body } = request;
  const target = proxied ? `${url.origin}${url.pathname}${url.search}` : url.pathname + url.search;
  const whole = body === undefined || body instanceof Uint8Array;
  // A configured Host replaces ours, as in git.
  const named = request.headers.some(([name]) => name.toLowerCase() === "host");
  const headers: (readonly [string, string])[] = [
    ...(named ? [] : [["Host", url.host] as const]),
    ...Object.entries(proxied ?? {}),
    ...request.headers,
  ];
  if (body instanceof Uint8Array) headers.push(["Content-Length", String(body.length)]);
  else if (body !== undefined) headers.push(["Transfer-Encoding", "chunked"]);
  let text = `${request.method} ${target} HTTP/1.1\r\n`;
  for (const [name, value] of headers) {
    // A line break would begin another header. Settings are checked where they are read.
    if (hasControl(name + value)) {
      throw new AgentqError("config-invalid", `The header ${JSON.stringify(name)} is malformed.`);
    }
    text += `${name}: ${value}\r\n`;
  }
  const head = Buffer.from(text + "\r\n", "utf8");
  if (whole) {
    onSent();
    await connection.write(body ? Buffer.concat([head, body]) : head);
    return;
  }
  await connection.write(head);
  let waiting: Uint8Array[] = [];
  let size = 0;
  const flush = async (last: boolean) => {
    const chunks: Uint8Array[] = size > 0
      ? [Buffer.from(`${size.toString(16)}\r\n`), ...waiting, Buffer.from("\r\n")]
      : [];
    if (last) {
      chunks.push(Buffer.from("0\r\n\r\n"));
      onSent();
    }
    waiting = [];
    size = 0;
    await connection.write(Buffer.concat(chunks));
  };
  for (const chunk of body()) {
    if (answered()) throw socketError({ code: "EPIPE" }, url.host);
    waiting.push(chunk);
    if ((size += chunk.length) >= 64 * 1024) await flush(false);
  }
  await flush(true);
}
