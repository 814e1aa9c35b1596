/** The jobs of `agentq run` in `status` and on the report's page. The layer above supplies them. */
import type { DiffDocument } from "../clone/working-copy/schemas.ts";

export interface JobRow {
  readonly id: string;
  readonly queue: string;
  readonly title: string | null;
  /** waiting, working, landing, landed, no change, needs a person, failed or removed. */
  readonly state: string;
  /** It is a dead letter that nobody has retried or pruned. */
  readonly hasFailed: boolean;
  /** It waits for another try, because its agent has failed, as at a usage limit. */
  readonly isHeldUp: boolean;
  /** It belongs to the latest night. */
  readonly isRecent: boolean;
  readonly task: number | null;
  readonly startedAt: number | null;
  readonly endedAt: number | null;
  /** How often its agent has started. */
  readonly runs: number;
  readonly costUsd: number | null;
  readonly reason: string | null;
  /** What a running agent is doing. */
  readonly activity: string | null;
  /** The agent's own words. */
  readonly summary: string | null;
  /** What deserves a look, such as `deleted` and the paths. */
  readonly marks: readonly { readonly words: string; readonly items: readonly string[] }[];
  /** Null if they are not known. The totals include the files beyond the list's limit. */
  readonly changes: {
    readonly fileCount: number;
    readonly added: number;
    readonly removed: number;
    readonly files: DiffDocument["files"];
  } | null;
  /** Reads the redacted, unified diff. It lacks the files whose change is too large to keep. */
  readDiff(): string | null;
  readonly log: string | null;
  /** What its owner can do, such as `Undo it`. */
  readonly actions: readonly { readonly words: string; readonly command: string }[];
  /** It shows the job, with its next step. */
  readonly command: string;
}

export interface Jobs {
  /** Those that need a person come first, then those with marks, and then the others in the order of their starts. */
  readonly rows: readonly JobRow[];
  /** For each queue on which a worker of this machine is busy, how many jobs of the night are in each state. */
  readonly nights: { queue: string; counts: Record<string, number> }[];
}

export const needsPerson = ({ hasFailed, state }: JobRow): boolean =>
  hasFailed || state === "needs a person";
