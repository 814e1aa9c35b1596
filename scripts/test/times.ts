/**
 * The CPU time of each test file, by which the costliest start first, and machines divide the work.
 *
 *   a test run ──▶ a log in node_modules/.cache ── `bun scripts/test/times.ts` ──▶ times.json, which is committed
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod/mini";

const ROOT = join(import.meta.dirname!, "../..");
const SAVED = "scripts/test/times.json";
const LOG = "node_modules/.cache/test-times.log";

/** Seconds by the path of the file. */
export type Times = Readonly<Record<string, number>>;

/** The CPU time of a file that has none recorded. It is about the mean. */
const ASSUMED_SECONDS = 6;

export const secondsOf = (file: string, times: Times): number => times[file] ?? ASSUMED_SECONDS;

/** The committed times, which are the same on every machine. */
export function readSavedTimes(root: string = ROOT): Times {
  const text = readFileSync(join(root, SAVED), "utf8");
  return z.record(z.string(), z.number()).parse(JSON.parse(text));
}

/** Appends to the log, because several runners may share a checkout. */
export function recordTime(file: string, seconds: number, root: string = ROOT): void {
  const log = join(root, LOG);
  mkdirSync(dirname(log), { recursive: true });
  appendFileSync(log, `${Math.ceil(seconds)} ${file}\n`);
}

/** The newest time that this checkout has recorded for each file, or else the committed one. */
export function readTimes(root: string = ROOT): Times {
  const times = { ...readSavedTimes(root) };
  const log = existsSync(join(root, LOG)) ? readFileSync(join(root, LOG), "utf8") : "";
  for (const [, seconds, file] of log.matchAll(/^(\d+) (.+)$/gm)) times[file!] = Number(seconds);
  return times;
}

/** Updates times.json from the log, and drops the files that no longer exist. */
export function saveTimes(root: string = ROOT): void {
  const times = readTimes(root);
  const files = Object.keys(times).filter((file) => existsSync(join(root, file))).sort();
  writeFileSync(join(root, SAVED), `${JSON.stringify(times, files, 2)}\n`);
}

if (import.meta.main) saveTimes();
