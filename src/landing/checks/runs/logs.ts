/**
 * The logs of runs: `<state>/runs/logs/<id>.log`. A log holds the output of a run without secrets.
 * Very long output keeps its start and its end, and old logs are removed.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { attempt } from "../../../errors.ts";
import { readAt, withFile } from "../../../git/files.ts";
import { errnoOf, ioError } from "../../../platform/fs/durable.ts";
import { randomBytes } from "../../../platform/hash.ts";
import { quietly } from "../../../platform/quietly.ts";
import { readJson } from "./state-files.ts";

const MIB = 1024 * 1024;
export const LOG_LIMITS = {
  /** Bytes kept from the start of the output, and from its end. */
  head: 8 * MIB,
  tail: MIB,
  /** Limits of all logs in one state directory. */
  count: 200,
  total: 256 * MIB,
  /** The size of the files that failed runs keep beside their logs. See kept-files.ts. */
  kept: 512 * MIB,
  ageMs: 14 * 24 * 3600_000,
} as const;

/** Ids sort by the time at which they were made. */
export const newRunId = (): string =>
  Date.now().toString(16).padStart(12, "0") + randomBytes(4).toString("hex");

export const isRunId = (id: string): boolean => /^[0-9a-f]{20}$/.test(id);

export const logDirectory = (stateDirectory: string): string =>
  join(stateDirectory, "runs", "logs");

export const logPath = (stateDirectory: string, id: string): string =>
  join(logDirectory(stateDirectory), `${id}.log`);

export const keptFolderOf = (log: string): string => `${log}.files`;
export const keptRecordOf = (log: string): string => `${log}.files.json`;
const KEPT_SUFFIX = /\.files(\.json)?$/;

const keptRecord = z.object({ bytes: z.number(), omitted: z.number() });

export const readKeptRecord = (log: string): z.output<typeof keptRecord> | null =>
  readJson(keptRecordOf(log), keptRecord);

/**
 * The log of a run on this machine. Null if there is none, or if `id` is not a run's id.
 * @throws `io-error`
 */
export function readRunLog(stateDirectory: string, id: string): Uint8Array | null {
  if (!isRunId(id)) return null;
  const path = logPath(stateDirectory, id);
  try {
    return fs.readFileSync(path);
  } catch (error) {
    if (errnoOf(error) === "ENOENT" || errnoOf(error) === "ENOTDIR") return null;
    throw ioError("read", path, error);
  }
}

/** Up to `limit` bytes that a log has after `offset`. Empty if it cannot be read. */
export function readLogFrom(path: string, offset: number, limit = MIB): Uint8Array {
  const length = Math.min(limit, (attempt(() => fs.statSync(path).size) ?? 0) - offset);
  if (length <= 0) return new Uint8Array();
  return attempt(() => withFile(path, "r", (fd) => readAt(fd, offset, length))) ?? new Uint8Array();
}

export interface LogWriter {
  /** Takes text that does not end inside a secret. */
  write(text: string): void;
  close(): void;
}

/** Writes a log. A log that cannot be written never changes a verdict, so this does not throw. */
export function openLog(path: string, redact: (text: string) => string): LogWriter {
  let fd: number | undefined;
  let written = 0;
  let omitted = 0;
  let tailBytes = 0;
  const tail: string[] = [];
  // The disk may be full, or the state directory may have been removed.
  const append = (text: string): void =>
    void quietly(() => fs.writeFileSync(fd ??= fs.openSync(path, "a", 0o600), text));
  append("");
  return {
    write(text) {
      const bytes = Buffer.byteLength(text);
      if (written < LOG_LIMITS.head) {
        written += bytes;
        return append(redact(text));
      }
      tail.push(text);
      tailBytes += bytes;
      while (tailBytes > LOG_LIMITS.tail && tail.length > 1) {
        const dropped = Buffer.byteLength(tail.shift()!);
        tailBytes -= dropped;
        omitted += dropped;
      }
    },
    close() {
      if (omitted > 0) append(`\n[agentq: ${omitted} bytes omitted]\n`);
      append(redact(tail.join("")));
      if (fd !== undefined) fs.closeSync(fd);
    },
  };
}

/** Removes the oldest logs that exceed {@link LOG_LIMITS}, leaving room for one more. Kept files go with their log, or before it. */
export function pruneLogs(stateDirectory: string): void {
  const directory = logDirectory(stateDirectory);
  const paths = fs.readdirSync(directory).map((name) => join(directory, name));
  const ofKeptFiles = new Set(paths.filter((path) => KEPT_SUFFIX.test(path)));
  const logs = paths.filter((path) => !ofKeptFiles.has(path)).flatMap((path) => {
    const stat = fs.lstatSync(path, { throwIfNoEntry: false });
    return stat?.isFile() ? [{ path, stat }] : [];
  }).sort((a, b) => b.stat.mtimeMs - a.stat.mtimeMs);
  let [total, keptTotal] = [0, 0];
  for (const [index, { path, stat }] of logs.entries()) {
    total += stat.size;
    const keptBytes = ofKeptFiles.has(keptRecordOf(path)) ? readKeptRecord(path)?.bytes ?? 0 : 0;
    keptTotal += keptBytes;
    const isKept = index + 1 < LOG_LIMITS.count && total <= LOG_LIMITS.total &&
      Date.now() - stat.mtimeMs < LOG_LIMITS.ageMs;
    if (!isKept) fs.rmSync(path, { force: true });
    else if (keptBytes > 0 && keptTotal > LOG_LIMITS.kept) {
      fs.rmSync(keptFolderOf(path), { recursive: true, force: true });
      fs.rmSync(keptRecordOf(path), { force: true });
    }
  }
  for (const path of ofKeptFiles) {
    if (fs.existsSync(path.replace(KEPT_SUFFIX, ""))) continue;
    fs.rmSync(path, { recursive: true, force: true });
  }
}
