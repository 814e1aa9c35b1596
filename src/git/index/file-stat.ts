/**
 * The stat data that the index stores for each file. A file with unchanged stat data is assumed to have
 * unchanged content, unless it was modified in the same instant as the index ("racily clean").
 */
import type { Buffer } from "node:buffer";
import fs, { type BigIntStats, type Stats } from "node:fs";
import { withFile } from "../files.ts";

/** The stat fields of an index entry, each truncated to 32 bits as the format requires. */
export interface StatData {
  readonly ctimeSec: number;
  readonly ctimeNsec: number;
  readonly mtimeSec: number;
  readonly mtimeNsec: number;
  readonly dev: number;
  readonly ino: number;
  readonly uid: number;
  readonly gid: number;
  readonly size: number;
}

/** A file system timestamp. */
export interface Timestamp {
  readonly sec: number;
  readonly nsec: number;
}

/** Stat data that forces the file to be read. Git writes it for an entry whose file has not been examined. */
export const UNKNOWN_STAT: StatData = {
  ctimeSec: 0,
  ctimeNsec: 0,
  mtimeSec: 0,
  mtimeNsec: 0,
  dev: 0,
  ino: 0,
  uid: 0,
  gid: 0,
  size: 0,
};

const BILLION = 1_000_000_000n;

export function statData(stat: BigIntStats): StatData {
  return {
    ctimeSec: Number(stat.ctimeNs / BILLION) >>> 0,
    ctimeNsec: Number(stat.ctimeNs % BILLION),
    mtimeSec: Number(stat.mtimeNs / BILLION) >>> 0,
    mtimeNsec: Number(stat.mtimeNs % BILLION),
    dev: low32(stat.dev),
    ino: low32(stat.ino),
    uid: low32(stat.uid),
    gid: low32(stat.gid),
    size: low32(stat.size),
  };
}

function low32(value: bigint | undefined): number {
  return value === undefined ? 0 : Number(BigInt.asUintN(32, value));
}

/** Reads an index file, with the mtime against which its entries may be racily clean. */
export function readWithTime(path: string): { data: Buffer; timestamp: Timestamp } {
  return withFile(path, "r", (fd) => {
    const { mtimeNs } = fs.fstatSync(fd, { bigint: true });
    const timestamp = { sec: Number(mtimeNs / BILLION), nsec: Number(mtimeNs % BILLION) };
    return { data: fs.readFileSync(fd), timestamp };
  });
}

/** An entry has this many bytes of stat fields, then its id and two bytes of flags. */
export const STAT_BYTES = 40;

/** The stat fields of the entry at byte `at`. */
export function readStat(data: Buffer, at: number): StatData {
  return {
    ctimeSec: data.readUInt32BE(at),
    ctimeNsec: data.readUInt32BE(at + 4),
    mtimeSec: data.readUInt32BE(at + 8),
    mtimeNsec: data.readUInt32BE(at + 12),
    dev: data.readUInt32BE(at + 16),
    ino: data.readUInt32BE(at + 20),
    uid: data.readUInt32BE(at + 28),
    gid: data.readUInt32BE(at + 32),
    size: data.readUInt32BE(at + 36),
  };
}

/** Reverses {@link readStat}. It leaves a gap for the mode. */
export function writeStat(data: Buffer, at: number, stat: StatData): void {
  data.writeUInt32BE(stat.ctimeSec, at);
  data.writeUInt32BE(stat.ctimeNsec, at + 4);
  data.writeUInt32BE(stat.mtimeSec, at + 8);
  data.writeUInt32BE(stat.mtimeNsec, at + 12);
  data.writeUInt32BE(stat.dev, at + 16);
  data.writeUInt32BE(stat.ino, at + 20);
  data.writeUInt32BE(stat.uid, at + 28);
  data.writeUInt32BE(stat.gid, at + 32);
  data.writeUInt32BE(stat.size, at + 36);
}

/** Which stat fields are compared. */
export interface StatTrust {
  /** core.trustctime (default true). */
  readonly ctime: boolean;
  /** False for core.checkStat=minimal: only size and whole seconds of mtime count. */
  readonly full: boolean;
}

export const FULL_TRUST: StatTrust = { ctime: true, full: true };

/**
 * Whether a file's stat data matches the entry's. The device is not compared, because it can change between mounts.
 * Nanoseconds are compared if the entry has them. Being stricter than git costs only an extra file read.
 */
export function isStatOf(entry: StatData, stat: BigIntStats, trust: StatTrust): boolean {
  if (low32(stat.size) !== entry.size) return false;
  if (!trust.full) return isMoment(stat.mtimeNs, entry.mtimeSec, 0);
  return isMoment(stat.mtimeNs, entry.mtimeSec, entry.mtimeNsec) &&
    (!trust.ctime || isMoment(stat.ctimeNs, entry.ctimeSec, entry.ctimeNsec)) &&
    low32(stat.ino) === entry.ino && low32(stat.uid) === entry.uid && low32(stat.gid) === entry.gid;
}

/** Whether a file has the entry's modification time, and its size unless the entry is marked to be read again. */
export function hasSizeAndTime(entry: StatData, stat: BigIntStats): boolean {
  return (entry.size === 0 || low32(stat.size) === entry.size) &&
    isMoment(stat.mtimeNs, entry.mtimeSec, entry.mtimeNsec);
}

/** Whether all fields match. Times are compared to the microsecond, the precision of a millisecond float. */
export function isPlainlySame(entry: StatData, stat: Stats): boolean {
  const modified = stat.mtimeMs - (entry.mtimeSec * 1e3 + entry.mtimeNsec / 1e6);
  const changed = stat.ctimeMs - (entry.ctimeSec * 1e3 + entry.ctimeNsec / 1e6);
  return stat.size === entry.size && stat.ino >>> 0 === entry.ino && stat.uid === entry.uid &&
    stat.gid === entry.gid && Math.abs(modified) < 1e-3 && Math.abs(changed) < 1e-3;
}

/** Whether `ns` since the epoch equals `sec` and `nsec`. If `nsec` is 0, only the seconds are compared. */
function isMoment(ns: bigint, sec: number, nsec: number): boolean {
  if (nsec === 0) return Number(ns / BILLION) >>> 0 === sec;
  // Avoid a bigint division: compare the low 32 bits exactly, and the higher bits as floats.
  return Number(BigInt.asUintN(32, ns)) === (Math.imul(sec, 1_000_000_000) + nsec) >>> 0 &&
    Math.abs(Number(ns) - (sec * 1e9 + nsec)) < 2 ** 31;
}

/**
 * Whether an entry is racily clean: its mtime is not before the index's, so the file may have changed without new stat
 * data. If either timestamp has no fractional part, only seconds are compared.
 */
export function isRacy(entry: StatData, index: Timestamp | null): boolean {
  if (index === null) return true;
  if (entry.mtimeSec !== index.sec) return entry.mtimeSec > index.sec;
  return entry.mtimeNsec === 0 || index.nsec === 0 || entry.mtimeNsec >= index.nsec;
}
