/** Recognizes a call that is made for a job of `run`, by `run` itself or by the job's agent. */
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import type { ConfigEntry } from "../../../git/config/config-file.ts";
import { readText, realPathOrNull } from "../../../git/files.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { writingTo } from "../../../platform/fs/durable.ts";

/** `run` opens a job's clone with this in memory. It is not stored, so a person's call in that clone lacks it. */
export const CALL_OF_RUN: ConfigEntry = { key: "agentq.callOfRun", value: "true" };

/** The agent's call counts in the job's clone and its linked worktrees, but not in any other repository. */
export function isJobsCall({ config, commonDir }: Repository): boolean {
  if (config.get(CALL_OF_RUN.key) !== null) return true;
  const clone = process.env.AGENTQ_JOB_CLONE;
  return !!clone && realPathOrNull(join(clone, ".git")) === realPathOrNull(commonDir);
}

const REPLACED_FILE = "agentq-replaces";

/** Lets a new task of this clone take the key of the task `number`, which has landed or was cancelled. */
export function markReplacement(clone: string, number: number): void {
  const path = join(clone, ".git", REPLACED_FILE);
  writingTo(path, () => fs.writeFileSync(path, String(number)));
}

export const replacesTask = ({ commonDir }: Repository, number: number): boolean =>
  readText(join(commonDir, REPLACED_FILE)) === String(number);
