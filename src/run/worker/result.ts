/** Hands the run's summary to its caller, and only then records that its jobs were reported. */
import { quietly } from "../../platform/quietly.ts";
import { amend } from "../base/records.ts";
import type { Run } from "../base/run.ts";
import type { RunDocument } from "../rules/document.ts";
import { summarize } from "../show/summary.ts";

export async function reportResult(run: Run): Promise<RunDocument> {
  const { document, others, ended } = await summarize(run);
  await run.options.onResult?.(document, others);
  for (const { record, isNamed } of ended) {
    const { id, queue, job: { ending, isReported, clone } } = record;
    if (ending === null || isReported || !isNamed && ending.kind !== "removed") continue;
    if (!isNamed) {
      const kept = clone === null ? "" : `. Its clone is ${clone}`;
      const text = `job ${id} was removed from ${queue}${kept}`;
      run.options.onProgress?.({ kind: "warn", id, text });
    }
    quietly(() => amend(record, [{ type: "reported" }]));
  }
  return document;
}
