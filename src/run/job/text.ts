/** Reads a job's text at the start of a delivery, and keeps its record up to date. */
import { join } from "node:path";
import fs from "node:fs";
import { readJob } from "../base/job-text.ts";
import { saveText } from "../base/logs.ts";
import { nameOfList } from "../base/options.ts";
import { wordingOf } from "../base/wording.ts";
import { writeHooks } from "../clone/hooks.ts";
import { FROM_LIST } from "../rules/letters.ts";
import { type Delivery, textOf } from "./delivery.ts";
import { readDependencies } from "./parents.ts";

function noteWording({ run, record, parts, item }: Delivery): void {
  if (item === null) return;
  const digest = wordingOf(item);
  const { wording, clone } = record.job;
  if (digest === wording) return;
  const isChange = digest !== (wording ?? wordingOf(parts.item!));
  record.update({}, { type: "worded", digest, isChange });
  // The hooks put the digests into the agent's own commits.
  const gitDir = join(clone ?? "", ".git");
  if (clone !== null && fs.existsSync(gitDir)) writeHooks(gitDir, run.source, record);
}

/** Returns the ids that its `After:` lines name. @throws {PermanentFailure} if the text has no title */
export async function readText(delivery: Delivery): Promise<readonly string[]> {
  const { run, record, landing, signal, item, parts } = delivery;
  const { id } = record;
  const isNew = !record.job.hasBegun && run.waiting.waitOf(record) === undefined;
  const text = textOf(delivery);
  const after = await readDependencies(run, landing, { id, text, isNew }, signal);
  for (const warning of after.warnings) delivery.tell("warn", warning);
  const { title } = readJob(id, text, after.lines);
  const listed = item === null ? undefined : run.listed.get(id);
  const list = listed ? nameOfList(run.options.list!) : record.list;
  if (record.title !== title || record.list !== list) {
    record.update({ title, list, plainTitle: listed?.plainTitle });
  }
  noteWording(delivery);
  saveText(record, item === null ? text : item + FROM_LIST + parts.notes);
  return after.keys;
}
