/** How `run` starts an agent program, and learns what has happened. */
import type { Outcome, Report } from "../rules/events.ts";

export type OnOutput = (chunk: Uint8Array, from: "stdout" | "stderr") => void;

/** One start of the program. */
export interface Session {
  readonly argv: readonly string[];
  /** Receives the program's output. */
  readonly read: OnOutput;
  /** @param exit what the exit status says */
  end(exit: Outcome): Report;
}

export interface Adapter {
  /** @param show receives the text for the job's log */
  begin(show: OnOutput): Session;
}

/** A plain command reports nothing but its exit status, so rules/limit.ts has to guess its usage limits. */
export const plainCommand = (argv: readonly string[]): Adapter => ({
  begin: (show) => ({ argv, read: show, end: (outcome) => ({ outcome }) }),
});
