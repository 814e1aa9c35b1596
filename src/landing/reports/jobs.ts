/** The jobs of `agentq run` in `status` and on the report's page. The layer above supplies them. */
import type { Markup } from "./html.ts";

export interface ProblemJob {
  readonly id: string;
  readonly queue: string;
  readonly title: string | null;
  /** In words, for the problem's message. */
  readonly state: string;
  /** It is a dead letter. Otherwise it waits for another try, as at a usage limit. */
  readonly hasFailed: boolean;
  readonly task: number | null;
  readonly reason: string | null;
  /** It shows the job, with its next step. */
  readonly command: string;
}

export interface Jobs {
  /** The most urgent come first. */
  readonly problems: readonly ProblemJob[];
  readonly needsPerson: boolean;
  /** For each queue on which a worker of this machine is busy, how many jobs of the night are in each state. */
  readonly nights: { queue: string; counts: Record<string, number> }[];
  /** Renders the top of the page, given the bytes that the rest leaves. */
  section(bytes: number): Markup | null;
}
