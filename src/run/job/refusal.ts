/** Records why a job's ticket was refused, so that no display needs the origin for it. */
import * as z from "zod/mini";
import { failureNames } from "../../landing/checks/runs/failure-names.ts";
import { REASONS, splitReport } from "../../landing/client/commands/presentation.ts";
import type { ResultDocument } from "../../landing/client/commands/schemas.ts";
import type { Task } from "../rules/task.ts";
import type { Delivery } from "./delivery.ts";

const checked = z.object({ verify: z.object({ cmd: z.string() }) });

const MAX_LINES = 4;
const MAX_LINE = 300;

/** The first lines that name a failed test or file, or else the last ones. */
function tellingLines(output: readonly string[]): string[] {
  const named = output.filter((line) => failureNames([line]).length > 0).map((line) => line.trim());
  return named.length > 0
    ? [...new Set(named)].slice(0, MAX_LINES - 1)
    : output.slice(1 - MAX_LINES);
}

/** A check's output ends with the line that names its command. Any other report begins with its cause. */
export function failureOf(result: ResultDocument): string {
  const lines = splitReport(result).body.split("\n").filter((line) => line.trim() !== "");
  const command = checked.safeParse(result).data?.verify.cmd.trim().split("\n", 1)[0];
  const end = command ? lines.findLastIndex((line) => line.includes(command)) + 1 : 0;
  const kept = end > 0
    ? [...tellingLines(lines.slice(0, end - 1)), lines[end - 1]!]
    : lines.slice(0, MAX_LINES);
  return kept.map((line) => line.slice(0, MAX_LINE).toWellFormed()).join("\n");
}

export async function noteRefusal(
  { place }: Delivery,
  result: ResultDocument | null,
  { ended }: Task,
): Promise<void> {
  const request = result?.reason === REASONS.approval ? ended?.reason : null;
  const failure = request ?? (result === null ? "" : failureOf(result));
  if (failure !== "") await place.note({ type: "refused", failure });
}
