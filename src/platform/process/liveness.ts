/**
 * Liveness files: proof that a process is dead, for processes that cannot see its pid because they run
 * in another container on the same kernel and share a volume with it.
 *
 * The owner holds a flock on the file (`flock.ts`) and writes its mark, `id:device:inode`, into anything
 * that it leaves for others. A process that finds a mark and can lock that same file has proved that
 * the owner exited or gave up what the mark stands for:
 *
 *   create file ▶ lock ▶ leave marked things ▶ remove them ▶ remove file ▶ unlock
 *
 * A stopped process keeps its lock. A killed process loses it when its last thread exits. Child
 * processes do not inherit the file, although one that is just starting may hold it for a moment.
 *
 * Only local file systems are trusted. Over a network, FUSE, 9p or virtiofs, one file can be two to the
 * kernel, so no liveness file is created or believed there. The device and inode expose an overlay or
 * a copy of the directory. A missing file proves nothing.
 */
import fs from "node:fs";
import { randomBytes } from "../hash.ts";
import { createLocked, type LockedFile, lockShared } from "../fs/flock.ts";
import { quietly } from "../quietly.ts";
import type { Liveness } from "./host.ts";
import { kernelFileSystem } from "../fs/this-kernel.ts";

export const LIFE_MARK = /^[0-9a-f]{16}:\d{1,20}:\d{1,20}$/;

/** This process's liveness file. */
export interface Life {
  readonly mark: string;
  /** All lines passed to `note`. */
  readonly noted: readonly string[];
  /** Appends lines to the file, for the process that cleans up after this one. Never throws. */
  note(lines: readonly string[]): void;
  /** Removes the file. Call it when nothing carries the mark any more. */
  end(): void;
  /** Unlocks the file but keeps it, so that others can clean up what carries the mark. Does nothing after `end`. */
  abandon(): void;
}

const PREFIX = "agentq-life-";
const FILE = /^agentq-life-([0-9a-f]{16})$/;

/**
 * Creates and locks a liveness file in `directory`.
 * @param share maps the file's initial permissions to the final ones. Any process that needs the proof must be able to
 *   read the file.
 * @returns null if the file would prove nothing or cannot be created. The caller then continues without one.
 */
export function showLife(directory: string, share: (mode: number) => number): Life | null {
  if (!isOfThisKernel(directory)) return null;
  for (let attempt = 0; attempt < 3; attempt++) {
    const id = randomBytes(8).toString("hex");
    const path = `${directory}/${PREFIX}${id}`;
    const file = createLocked(path);
    if (file === null) continue;
    try {
      file.share(share);
      // This throws if another process's cleanup removed the file before it was locked.
      const stat = fs.lstatSync(path, { bigint: true });
      return lifeOf(path, `${id}:${stat.dev}:${stat.ino}`, file);
    } catch {
      file.close();
      remove(path);
    }
  }
  return null;
}

function lifeOf(path: string, mark: string, file: LockedFile): Life {
  let open = true;
  const close = () => {
    if (open) file.close();
    open = false;
  };
  const noted: string[] = [];
  return {
    mark,
    noted,
    note(lines) {
      noted.push(...lines);
      // The disk may be full. A leftover that is not noted is still found by the next process that it blocks.
      quietly(() => file.append(lines.map((line) => `${line}\n`).join("")));
    },
    end() {
      if (open) remove(path);
      close();
    },
    abandon: close,
  };
}

/** Checks the liveness file with this mark in `directory`. Only `gone` proves that its owner has exited. */
export function askLife(directory: string, mark: string): Liveness {
  const [id, dev, ino] = mark.split(":");
  const path = `${directory}/${PREFIX}${id}`;
  try {
    const stat = fs.lstatSync(path, { bigint: true });
    if (!stat.isFile() || `${stat.dev}` !== dev || `${stat.ino}` !== ino) return "unknown";
    if (!isOfThisKernel(path)) return "unknown";
  } catch {
    return "unknown";
  }
  const locked = lockShared(path);
  if (locked === null) return "unknown";
  if (locked === "held") return "alive";
  locked.close();
  return "gone";
}

/** A liveness file whose owner has exited. It stays locked until `leave`, which the caller must call. */
export interface EndedLife {
  readonly mark: string;
  /** The complete lines that the owner noted. They are untrusted input. */
  readonly notes: readonly string[];
  /** Removes the file. After that, the owner of anything that carries its mark cannot be proven dead. */
  forget(): void;
  leave(): void;
}

/** The maximum number of files to check in one call, including those of live processes. */
const MAX_ASKED = 8;
const MAX_NOTES = 65_536;

/** Returns a sample of the liveness files in `directory` whose owners have exited. @throws errors from readdir */
export function endedLives(directory: string): EndedLife[] {
  const names = fs.readdirSync(directory).filter((name) => FILE.test(name));
  if (names.length === 0 || !isOfThisKernel(directory)) return [];
  const from = Math.floor(Math.random() * names.length);
  const some = [...names.slice(from), ...names.slice(0, from)].slice(0, MAX_ASKED);
  return some.flatMap((name) => {
    const ended = endedLife(`${directory}/${name}`, FILE.exec(name)![1]!);
    return ended === null ? [] : [ended];
  });
}

function endedLife(path: string, id: string): EndedLife | null {
  let locked: { close(): void } | null = null;
  try {
    const before = fs.lstatSync(path, { bigint: true });
    const asked = before.isFile() ? lockShared(path) : null;
    if (asked === null || asked === "held") return null;
    locked = asked;
    const { dev, ino, size } = fs.lstatSync(path, { bigint: true });
    // Drop an incomplete last line, which was being written when the owner died.
    const notes = size > MAX_NOTES ? [] : fs.readFileSync(path, "utf8").split("\n").slice(0, -1);
    return {
      mark: `${id}:${dev}:${ino}`,
      notes,
      forget: () => remove(path),
      leave: () => asked.close(),
    };
  } catch {
    locked?.close();
    return null;
  }
}

function isOfThisKernel(path: string): boolean {
  return kernelFileSystem(path) !== null;
}

/** A file that stays is removed by a later cleanup. */
const remove = (path: string): void => void quietly(() => fs.unlinkSync(path));
