/** Reads and writes a connection on demand, with backpressure and an idle timeout. */
import type { Buffer } from "node:buffer";
import type { Readable, Writable } from "node:stream";
import { AgentqError } from "../../errors.ts";

/** A byte stream whose calls never hang: each ends with data, the end of the stream, a timeout or `destroy`. */
export interface Pipe {
  /** Returns the next bytes, or null at the end of the stream. */
  read(): Promise<Buffer | null>;
  /** Resolves when the bytes have reached the kernel or are queued in a bounded buffer. */
  write(data: Uint8Array): Promise<void>;
  /** The number of bytes received so far. */
  received(): number;
  /** Whether a call is waiting for the peer, under a time limit. */
  isWaiting(): boolean;
  /** True while the connection is open and nothing is unread. */
  usable(): boolean;
  /** Closes the connection. Waiting calls fail with `error`, or see the end of the stream. */
  destroy(error?: Error): void;
}

/** The two directions of a connection. */
export interface Streams {
  /** Only the pipe may listen for data. An earlier listener would take the first bytes. */
  readonly readable: Readable;
  readonly writable: Writable;
  /** The hint for when no byte arrives and the server may not be at fault. */
  readonly unansweredHint?: string;
  /** Closes the connection immediately. */
  destroy(): void;
}

/** In milliseconds. */
export interface PipeLimits {
  /** The time in which a byte must be sent or received. */
  readonly idleMs: number;
  /** Replaces `idleMs` until the first byte arrives. Null means no limit, because a person may be typing a passphrase. */
  readonly firstMs: number | null;
}

/** Reading pauses when this many bytes are unread. */
const HIGH_WATER = 1024 * 1024;
/** A write shows progress only when it completes, so large ones are split. Otherwise a slow link would time out. */
export const PIECE_BYTES = 64 * 1024;

/** @param name the server's name in messages */
export function openPipe(streams: Streams, name: string, { idleMs, firstMs }: PipeLimits): Pipe {
  const { readable, writable } = streams;
  const chunks: Buffer[] = [];
  let queued = 0;
  let received = 0;
  let ended = false;
  let broken = false;
  let full = false;
  let failure: Error | null = null;

  const sleepers: (() => void)[] = [];
  const sleep = () => new Promise<void>((resolve) => sleepers.push(resolve));
  const notify = () => sleepers.splice(0).forEach((wake) => wake());

  // The timer runs only while a call waits.
  let timer: ReturnType<typeof setTimeout> | undefined;
  let waiting = 0;

  function startTimer(): void {
    clearTimeout(timer);
    const isFirst = received === 0;
    const ms = isFirst ? firstMs : idleMs;
    if (waiting === 0 || ms === null) return;
    timer = setTimeout(() => {
      const what = `${isFirst ? "has not answered in" : "has been silent for"} ${ms / 1000} s`;
      const hint = isFirst ? streams.unansweredHint : undefined;
      destroy(new AgentqError("origin-timeout", `${name} ${what}.`, { hint }));
    }, ms);
  }
  async function timed<T>(work: () => Promise<T>): Promise<T> {
    if (waiting++ === 0) startTimer();
    try {
      return await work();
    } finally {
      if (--waiting === 0) clearTimeout(timer);
    }
  }
  function destroy(error?: Error): void {
    failure ??= error ?? null;
    ended = broken = true;
    clearTimeout(timer);
    streams.destroy();
    notify();
  }

  readable.on("data", (chunk: Buffer) => {
    chunks.push(chunk);
    received += chunk.length;
    if ((queued += chunk.length) > HIGH_WATER) readable.pause();
    startTimer();
    notify();
  });
  const onEnd = () => {
    ended = true;
    // A socket whose peer has closed it accepts no more data either.
    broken ||= Object.is(readable, writable);
    notify();
  };
  const onBroken = () => {
    broken = true;
    notify();
  };
  readable.on("end", onEnd).on("close", onEnd).on("error", onEnd);
  writable.on("close", onBroken).on("error", onBroken).on("drain", () => {
    full = false;
    notify();
  });

  return {
    read: () =>
      timed(async () => {
        while (chunks.length === 0) {
          if (failure) throw failure;
          if (ended) return null;
          await sleep();
        }
        const chunk = chunks.shift()!;
        if ((queued -= chunk.length) <= HIGH_WATER / 2) readable.resume();
        return chunk;
      }),
    write: (data) =>
      timed(async () => {
        for (let at = 0; at < data.length && !broken; at += PIECE_BYTES) {
          const piece = data.subarray(at, at + PIECE_BYTES);
          full = !writable.write(piece);
          while (full && !broken) await sleep();
          startTimer();
        }
        if (!broken) return;
        throw failure ?? new AgentqError("origin-unreachable", `${name} closed the connection.`, {
          details: { errno: "EPIPE" },
        });
      }),
    received: () => received,
    isWaiting: () => waiting > 0 && (received > 0 || firstMs !== null),
    usable: () => !ended && !broken && chunks.length === 0 && !readable.destroyed,
    destroy,
  };
}
