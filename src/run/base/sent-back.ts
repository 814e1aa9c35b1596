/** A job whose landing was reverted can be sent back to its agent. */
import fs from "node:fs";
import type { Task } from "../rules/task.ts";
import { logPathOf } from "./logs.ts";
import type { JobRecord } from "./records.ts";

/** Whether `queue failed retry` would do that, which takes the text that this machine has kept. */
export function canBeSentBack(
  task: Task | null | undefined,
  record: JobRecord | undefined,
): boolean {
  return task?.state === "reverted" && record !== undefined &&
    fs.existsSync(logPathOf(record, "txt"));
}
