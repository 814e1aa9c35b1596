/**
 * The slots of `run` in 0.17, which were clones that one job after another used.
 *
 *   STATE/slots/ORIGIN/N/       a clone
 *   STATE/slots/ORIGIN/N.json   the note of the job that used it last
 *   STATE/slots/ORIGIN/ID.job   the digest of a job that had begun, and was not acknowledged
 */
import * as z from "zod/mini";
import { hash } from "../platform/hash.ts";

const noteSchema = z.object({
  id: z.string(),
  digest: z.string(),
  stage: z.enum(["idle", "running", "unfinished", "failed", "finished"]),
  ticket: z.nullable(z.int()),
  base: z.nullable(z.string()),
  repairs: z.int(),
  briefing: z.string(),
});
type Note = z.infer<typeof noteSchema>;

export interface SlotWork {
  readonly id: string;
  readonly digest: string;
  /** The fields of the job's record. */
  readonly progress: Omit<Note, "id" | "digest"> & { hasBegun: true; isSpoiled: boolean };
}

/** The name of the clone that a note describes. Null for any other file. */
export const slotOfNote = (file: string): string | null => /^(\d+)\.json$/.exec(file)?.[1] ?? null;

export const begunFileOf = (id: string): string => `${hash("sha256", id)}.job`;

/** Null if the slot keeps no work for a job. */
export function workOfNote(text: string): SlotWork | null {
  try {
    const { id, digest, ...note } = noteSchema.parse(JSON.parse(text));
    const progress = { ...note, hasBegun: true as const, isSpoiled: note.stage === "failed" };
    return note.stage === "idle" ? null : { id, digest, progress };
  } catch {
    return null;
  }
}
