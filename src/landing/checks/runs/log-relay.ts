/**
 * Passes on what runs in other processes write to their logs. A check can write megabytes at once, so the relay
 * yields between pieces. Otherwise the lander could not renew its lock meanwhile.
 */
import { pacer } from "../../../git/repository/pacer.ts";
import { readLogFrom } from "./logs.ts";

const PIECE_BYTES = 64 * 1024;

export interface FollowedLog {
  readonly path: string;
  /** Names the tickets of the run. */
  readonly label: string;
  /** How many bytes have been passed on. */
  offset: number;
}

export interface LogRelay {
  /** Starts to pass on the new output in `log`. A small amount is passed on before this returns. */
  pass(log: FollowedLog): void;
  /** Resolves when the output of all calls of `pass` has been passed on. @throws what `onOutput` throws */
  drained(): Promise<void>;
}

export function createLogRelay(
  onOutput: ((chunk: Uint8Array, label: string) => void) | undefined,
): LogRelay {
  const due = new Set<FollowedLog>();
  let draining: Promise<void> = Promise.resolve();

  /** Finishes one log before the next, because a piece may end inside a line. */
  async function drain(): Promise<void> {
    const pace = pacer();
    try {
      for (const log of due) {
        while (passPiece(log)) {
          const pause = pace();
          if (pause) await pause;
        }
        due.delete(log);
      }
    } finally {
      due.clear();
    }
  }

  /** Returns false at the end of the log. */
  function passPiece(log: FollowedLog): boolean {
    const piece = readLogFrom(log.path, log.offset, PIECE_BYTES);
    if (piece.length === 0) return false;
    log.offset += piece.length;
    onOutput?.(piece, log.label);
    return true;
  }

  return {
    pass(log) {
      if (onOutput === undefined) return;
      const isIdle = due.size === 0;
      due.add(log);
      if (!isIdle) return;
      draining = drain();
      // The error is for the caller of `drained`.
      draining.catch(() => {});
    },
    async drained() {
      const awaited = draining;
      try {
        await awaited;
      } finally {
        // An error is reported once.
        if (draining === awaited) draining = Promise.resolve();
      }
    },
  };
}
