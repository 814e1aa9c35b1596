/** A channel is a pair of streams to one git service, over ssh or git://. */
import { Buffer } from "node:buffer";
import type { Readable } from "node:stream";
import type { AgentqError } from "../../../errors.ts";
import type { Streams } from "../pipe.ts";

export type Service = "git-upload-pack" | "git-receive-pack";

/** Whether to offer protocol 2 as git does, force it on a server that drops the offer, or not use it. */
export type Version2 = "offer" | "insist" | "no";

export interface Channel extends Streams {
  /**
   * Explains why the channel ended. It waits briefly for the exit status and last output.
   * @param opened whether the other side began to speak git's protocol
   */
  explain(opened: boolean): Promise<AgentqError>;
  /** The other side's raw stderr. */
  said(): string;
  /** Closes the channel gracefully, or by force if the other side does not finish. */
  finish(): void;
}

/** How long {@link Channel.explain} waits for an exiting program's output. */
export const EXPLAIN_MS = 10_000;

/** Opens a connection to one service of one repository. */
export interface Dial {
  /** Only ssh can force protocol 2 (see {@link Version2}). */
  readonly kind: "ssh" | "git";
  /** The server's name in messages: its URL without secrets. */
  readonly name: string;
  /** @throws `origin-unreachable`, `origin-timeout` or an error specific to the transport */
  open(service: Service, version2: Version2, signal?: AbortSignal): Promise<Channel>;
  /** Closes the resources that connections share. */
  close(): void;
}

/** Collects a stream's output, and returns a function that gives its last `max` bytes as text. */
export function keepTail(readable: Readable, max = 64 * 1024): () => string {
  let kept: Buffer = Buffer.alloc(0);
  readable.on("data", (chunk: Buffer) => {
    kept = Buffer.concat([kept, chunk]);
    if (kept.length > max) kept = Buffer.from(kept.subarray(kept.length - max));
  });
  readable.on("error", () => {});
  return () => kept.toString("utf8");
}
