/**
 * Detects a rate limit in a response with HTTP 200. GitLab and GitHub shed load that way: a read gets an `ERR` packet, and
 * a push gets a report that nothing was unpacked. Either comes first, so the rest of a good response is still streamed.
 */
import type { Buffer } from "node:buffer";
import { type PktReader, pktReader, pktText } from "../pkt-line.ts";
import { isRateLimit, temporaryRefusal } from "../protocol/rate-limit.ts";
import { redact } from "../redaction.ts";
import type { HttpResponse } from "./client.ts";

/** An `ERR` packet, a fatal side band, or the first line of a report, which may be inside side band 1. */
const MESSAGE = /^(?:ERR |\x03|(?:\x01[0-9a-f]{4})?unpack )(.*)/;

async function firstMessage(reader: PktReader): Promise<string | undefined> {
  const next = async (): Promise<string> => pktText(await reader.packet() ?? { kind: "flush" });
  let text = await next();
  if (text.startsWith("# service=")) text = await next() || await next();
  return MESSAGE.exec(text)?.[1];
}

/** Returns the response with its whole body. @throws a rate limit, or the error of reading the first packet */
export async function unlessShed(response: HttpResponse, name: string): Promise<HttpResponse> {
  const { status, headers, body } = response;
  if (status !== 200 || !/^application\/x-git-/i.test(headers.get("content-type") ?? "")) {
    return response;
  }
  const seen: Buffer[] = [];
  async function* recorded(): AsyncGenerator<Buffer, void, undefined> {
    for (let next = await body.next(); !next.done; next = await body.next()) {
      seen.push(next.value);
      yield next.value;
    }
  }
  async function* replayed(): AsyncGenerator<Buffer, void, undefined> {
    try {
      yield* seen;
      yield* body;
    } finally {
      await body.return();
    }
  }
  try {
    const remoteOutput = redact(await firstMessage(pktReader(recorded(), name)) ?? "").trim();
    const refusal = temporaryRefusal(name, [remoteOutput], { remoteOutput });
    if (isRateLimit(refusal)) throw refusal;
  } catch (error) {
    await body.return();
    throw error;
  }
  return { ...response, body: replayed() };
}
