/**
 * The slots of `run` in 0.17, which were clones that one job after another used.
 *
 *   STATE/slots/ORIGIN/N/       a clone
 *   STATE/slots/ORIGIN/N.json   the note of the job that used it last
 *   STATE/slots/ORIGIN/ID.job   the digest of a job that had begun, and was not acknowledged
 */
import * as z from "zod/mini";
import { hash } from "../platform/hash.ts";
import { eventsOfProgress, NO_PROGRESS } from "./job-records.ts";

const noteSchema = z.object({
  id: z.string(),
  digest: z.string(),
  stage: z.enum(["idle", "running", "unfinished", "failed", "finished"]),
  ticket: z.nullable(z.int()),
  base: z.nullable(z.string()),
  repairs: z.int(),
  briefing: z.string(),
});

export interface SlotWork {
  readonly id: string;
  readonly digest: string;
  /** Those with which the job's record begins. */
  readonly events: unknown[];
}

/** The name of the clone that a note describes. Null for any other file. */
export const slotOfNote = (file: string): string | null => /^(\d+)\.json$/.exec(file)?.[1] ?? null;

export const begunFileOf = (id: string): string => `${hash("sha256", id)}.job`;

/** The events of a job that has only that file. */
export const eventsOfBegun = (): unknown[] => eventsOfProgress({ ...NO_PROGRESS, hasBegun: true });

/** Null if the slot keeps no work for a job. */
export function workOfNote(text: string, clone: string): SlotWork | null {
  try {
    const { id, digest, ...note } = noteSchema.parse(JSON.parse(text));
    const isSpoiled = note.stage === "failed";
    const events = eventsOfProgress({ ...NO_PROGRESS, ...note, hasBegun: true, isSpoiled, clone });
    return note.stage === "idle" ? null : { id, digest, events };
  } catch {
    return null;
  }
}
