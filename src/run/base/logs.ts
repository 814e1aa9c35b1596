/** The log of each job, which has the redacted output of all its agent's starts. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { attempt } from "../../errors.ts";
import { namesIn } from "../../git/files.ts";
import { quietly } from "../../platform/quietly.ts";
import { isUnanswered, type JobRecord, recordsIn } from "./records.ts";

/** How long the log, the clone and the record of a job that has ended are kept. */
export const KEPT_MS: number = 7 * 24 * 3600_000;
/** A log that grows beyond this keeps the newer half of it. */
const MAX_LOG_BYTES = 4 * 1024 * 1024;
/** For the logs of one origin and branch together. */
const MAX_TOTAL_BYTES = 256 * 1024 * 1024;
const LAST_WORDS_BYTES = 8192;
const MAX_LAST_WORDS = 1000;

/** It begins each line that is not the agent's. */
const OWN_LINE = "--- agentq: ";

/** The job's other files lie beside its log, and go as logs do. */
export const logPathOf = (
  { directory, id, token }: Record<"directory" | "id" | "token", string>,
  extension = "log",
): string =>
  join(directory, "logs", `${id.replace(/[^\w-]/g, "_").slice(0, 40)}-${token}.${extension}`);

export function tailOf(path: string, bytes: number): string {
  const fd = fs.openSync(path, "r");
  try {
    const buffer = new Uint8Array(bytes);
    const read = fs.readSync(fd, buffer, 0, bytes, Math.max(0, fs.fstatSync(fd).size - bytes));
    return new TextDecoder().decode(buffer.subarray(0, read));
  } finally {
    fs.closeSync(fd);
  }
}

/** Keeps a text beside the log: by default the job's own, so that it can be sent back after a revert. The job does not depend on that. */
export function saveText(
  job: Parameters<typeof logPathOf>[0],
  text: string,
  extension = "txt",
): void {
  quietly(() => {
    fs.mkdirSync(dirname(logPathOf(job)), { recursive: true, mode: 0o700 });
    fs.writeFileSync(logPathOf(job, extension), text, { mode: 0o600 });
  });
}

export interface JobLog {
  write(text: string): void;
  /** Adds a line of our own, with the time. */
  mark(text: string): void;
}

/** @param onError is called once if the log cannot be written, which does not change the job's result */
export function openLog(path: string, onError: (error: unknown) => void): JobLog {
  let hasFailed = false;
  const line = (text: string): string => `${OWN_LINE}${new Date().toISOString()} ${text}\n`;
  function write(text: string): void {
    try {
      fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      fs.appendFileSync(path, text, { mode: 0o600 });
      if (fs.statSync(path).size <= MAX_LOG_BYTES) return;
      fs.writeFileSync(path, line("older output was dropped") + tailOf(path, MAX_LOG_BYTES / 2));
    } catch (error) {
      if (!hasFailed) onError(error);
      hasFailed = true;
    }
  }

  return { write, mark: (text) => write(line(text)) };
}

/** The end of what the agent has printed in its latest start that printed anything. */
export function lastWordsIn(path: string): string | null {
  const parts = (attempt(() => tailOf(path, LAST_WORDS_BYTES)) ?? "")
    .split(new RegExp(`^${OWN_LINE}.*$`, "m"));
  const words = parts.map((part) => part.trim()).findLast((part) => part !== "");
  return words?.slice(-MAX_LAST_WORDS).toWellFormed() ?? null;
}

/** What a job that may still go on has changed. Its clone may be gone. */
const workOf = (record: JobRecord): string[] =>
  record.job.ending === null || isUnanswered(record)
    ? [logPathOf(record, "patch"), logPathOf(record, "diff")]
    : [];

/** Removes the logs that are older than a week, and the oldest ones beyond the total size. It never throws. */
export function pruneLogs(directory: string): void {
  quietly(() => {
    const logs = namesIn(join(directory, "logs")).map((name) => join(directory, "logs", name))
      .map((path) => ({ path, stat: fs.statSync(path) }))
      .sort((a, b) => b.stat.mtimeMs - a.stat.mtimeMs);
    let total = 0;
    let needed: string[] | undefined;
    for (const { path, stat } of logs) {
      total += stat.size;
      if (total <= MAX_TOTAL_BYTES && Date.now() - stat.mtimeMs <= KEPT_MS) continue;
      needed ??= recordsIn([directory]).flatMap(workOf);
      if (!needed.includes(path)) fs.rmSync(path, { force: true });
    }
  });
}
