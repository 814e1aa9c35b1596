/** Hands the work in the slots of an earlier release to its jobs. migrations/slots.ts has the format. */
import fs from "node:fs";
import { basename, join } from "node:path";
import { namesIn, readText } from "../../git/files.ts";
import { begunFileOf, slotOfNote, type SlotWork, workOfNote } from "../../migrations/slots.ts";
import { inClone, protectClone } from "../clone/clones.ts";
import type { JobRecord } from "./records.ts";
import type { Source } from "../clone/source.ts";

const slotsOf = ({ state, directory }: Source): string => join(state, "slots", basename(directory));

/** The slots that keep work which no record has taken over. */
export function keptSlots(source: Source): (SlotWork & { readonly clone: string })[] {
  const slots = slotsOf(source);
  return namesIn(slots).flatMap((file) => {
    const name = slotOfNote(file);
    if (name === null || !fs.existsSync(join(slots, name, ".git"))) return [];
    const work = workOfNote(readText(join(slots, file)) ?? "");
    return work === null ? [] : { ...work, clone: join(slots, name) };
  });
}

/** The fields with which the job's record begins. */
export function progressInSlots(source: Source, id: string, digest: string): Partial<JobRecord> {
  const slot = keptSlots(source).find((one) => one.id === id && one.digest === digest);
  if (slot !== undefined) return { ...slot.progress, clone: slot.clone };
  return { hasBegun: readText(join(slotsOf(source), begunFileOf(id))) === digest };
}

/** Call it once the record is stored. The clone stays where it is, because saved submissions name its path. */
export function takeOverSlot(source: Source, { id, clone, token }: JobRecord): void {
  fs.rmSync(join(slotsOf(source), begunFileOf(id)), { force: true });
  if (clone === null || !fs.existsSync(`${clone}.json`)) return;
  const [branch = "main"] = inClone(clone, ({ config }) => config.subsections("branch"));
  protectClone(source, clone, [branch], token);
  fs.rmSync(`${clone}.json`);
}
