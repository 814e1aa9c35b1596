/**
 * Lets a caller with a deadline give up on a silent origin before the transport's own timeouts. Only reads are ended,
 * because the outcome of an interrupted push would be unknown.
 */
import { AgentqError } from "../../errors.ts";

/** Decides whether to give up on a read that has received nothing for so many milliseconds. */
export type SilenceLimit = (silentMs: number) => boolean;

/** A request's total of bytes so far, and whether it waits for the peer and not for our own reader. */
export interface Transfer {
  bytes(): number;
  isWaiting(): boolean;
}

/** Watches the reads of one origin. Once it has given up on one, it opens no further connection. */
export interface SilenceWatch {
  /** Calls `fail` when the limit is reached. Returns a function that ends the watch. */
  during(transfer: Transfer, fail: (error: Error) => void): () => void;
  /** Opens a connection with a signal that also aborts at the limit. @throws `origin-timeout` */
  connecting<T>(
    connect: (signal: AbortSignal) => Promise<T>,
    signal: AbortSignal | undefined,
  ): Promise<T>;
}

/** Counting samples leaves out the time of a blocked event loop. */
const SAMPLE_MS = 250;

/** @param name the server's name in messages */
export function watchSilence(name: string, isTooLong: SilenceLimit): SilenceWatch {
  let failure: AgentqError | undefined;

  function during(transfer: Transfer, fail: (error: Error) => void): () => void {
    let before = transfer.bytes();
    let silentMs = 0;
    const timer = setInterval(() => {
      const isSilent = transfer.bytes() === before && transfer.isWaiting();
      before = transfer.bytes();
      silentMs = isSilent ? silentMs + SAMPLE_MS : 0;
      if (!isSilent || !isTooLong(silentMs)) return;
      const message = `${name} has been silent for ${Math.round(silentMs / 1000)} s.`;
      fail(failure ??= new AgentqError("origin-timeout", message));
    }, SAMPLE_MS);
    return () => clearInterval(timer);
  }

  return {
    during,
    async connecting(connect, signal) {
      if (failure) throw failure;
      const late = new AbortController();
      const stop = during({ bytes: () => 0, isWaiting: () => true }, (error) => late.abort(error));
      try {
        return await connect(signal ? AbortSignal.any([signal, late.signal]) : late.signal);
      } finally {
        stop();
      }
    },
  };
}
