/** Hands the work in the slots of an earlier release to its jobs. migrations/slots.ts has the format. */
import fs from "node:fs";
import { basename, join } from "node:path";
import { namesIn, readText } from "../../git/files.ts";
import {
  begunFileOf,
  eventsOfBegun,
  slotOfNote,
  type SlotWork,
  workOfNote,
} from "../../migrations/slots.ts";
import { protectClone } from "../clone/clones.ts";
import type { HeldRecord } from "../base/records.ts";
import type { Source } from "../base/source.ts";

const slotsOf = ({ state, directory }: Source): string => join(state, "slots", basename(directory));

/** The slots that keep work which no record has taken over. */
export function keptSlots(source: Source): (SlotWork & { readonly clone: string })[] {
  const slots = slotsOf(source);
  return namesIn(slots).flatMap((file) => {
    const name = slotOfNote(file);
    if (name === null || !fs.existsSync(join(slots, name, ".git"))) return [];
    const work = workOfNote(readText(join(slots, file)) ?? "", join(slots, name));
    return work === null ? [] : { ...work, clone: join(slots, name) };
  });
}

/** The events with which the job's record begins. */
export function eventsInSlots(source: Source, id: string, digest: string): unknown[] {
  const slot = keptSlots(source).find((one) => one.id === id && one.digest === digest);
  if (slot !== undefined) return slot.events;
  return readText(join(slotsOf(source), begunFileOf(id))) === digest ? eventsOfBegun() : [];
}

/** Call it once the record is stored. The clone stays where it is, because saved submissions name its path. */
export function takeOverSlot(source: Source, { id, token, job: { clone } }: HeldRecord): void {
  fs.rmSync(join(slotsOf(source), begunFileOf(id)), { force: true });
  if (clone === null || !fs.existsSync(`${clone}.json`)) return;
  protectClone(source, clone, { id, token });
  fs.rmSync(`${clone}.json`);
}
