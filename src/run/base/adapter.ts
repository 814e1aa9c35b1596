/** How `run` starts an agent program, and learns what has happened. */
import type { Outcome, Report } from "../rules/events.ts";
import type { Job } from "../rules/fold.ts";

export type OnOutput = (chunk: Uint8Array, from: "stdout" | "stderr") => void;
export type Environment = Readonly<Record<string, string | undefined>>;

/** What an adapter gets for one start. */
export interface Start {
  readonly job: Pick<Job, "tip" | "round" | "pause" | "stop">;
  readonly clone: string;
  readonly env: Environment;
  /** The commands of the required checks. */
  readonly checks: readonly string[];
  /** The paths that the clone has got from the caller's. */
  readonly localFiles: readonly string[];
  /** Receives the text for the job's log. */
  readonly show: OnOutput;
  /** The end of what was shown, after redaction. */
  shown(): string;
  redact(text: string): string;
}

/** One start of the program. */
export interface Session {
  readonly argv: readonly string[];
  readonly env?: Environment | undefined;
  /** Receives the program's output. */
  readonly read: OnOutput;
  /**
   * @param exit what the exit status alone says
   * @param status null if the program was killed
   */
  end(exit: Outcome, status: number | null): Promise<Report>;
}

export interface Adapter {
  /** Returns a report if the program must not start. */
  begin(start: Start): Session | Report;
}

/** A plain command reports nothing but its exit status, so rules/limit.ts has to guess its usage limits. */
export const plainCommand = (argv: readonly string[]): Adapter => ({
  begin: ({ show, shown }) => ({
    ...{ argv, read: show },
    // A failure has the output in its reason.
    end: (outcome) =>
      Promise.resolve({ outcome, ...!("reason" in outcome) && { summary: shown() } }),
  }),
});
