/**
 * Records which files of a work tree have received agentq's output, and what they held then.
 *
 *   named like a log      is a log while it begins with the recorded bytes, whatever else a script writes to it
 *   any other name        is a log while it holds nothing but reports on the queue, because notes and saved schemas are work
 *
 * Until the command exits, only the log's beginning is known.
 * Each path has a file of its own in the git directory, so commands need no lock.
 */
import fs from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { isAgentqError } from "../../../errors.ts";
import { discoverRepository } from "../../../git/repository/discovery.ts";
import { openWorkTree, type WorkTree } from "../../../git/worktree/work-tree.ts";
import { errnoOf } from "../../../platform/fs/durable.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { hash } from "../../../platform/hash.ts";

const DIRECTORY = "agentq-outputs";
/** How much of a file is compared. */
const MAX_BYTES = 1 << 20;
/** The content's length, `+` if it may grow, `~` if it is mixed, its digest, and the path as a byte string. */
const RECORD = /^(\d{1,15})(\+?)(~?) ([0-9a-f]{64}) (.+)$/s;
const LOG_NAME = /\.(?:log|out|patch|diff)$/i;

/** A report is about the queue or the work for it. A document, such as a schema, may be saved as part of a project. */
export type OutputKind = "report" | "document";

export interface OutputRecord {
  readonly length: number;
  readonly digest: string;
  /** The command is still running, or was killed. */
  readonly mayGrow: boolean;
  /** The file is not named like a log, and held other text before the command began. */
  readonly isMixed: boolean;
}

/** Updates the record of each file that this process writes to, by its absolute path. */
const tracked = new Map<string, (mayGrow: boolean) => void>();

/** Records a file now, and again when the process exits. `path` is a byte string. */
export function trackOutput(gitDir: string, workTree: string, path: string): void {
  const key = `${workTree}/${path}`;
  if (tracked.has(key)) return;
  const isMixed = !LOG_NAME.test(path) && !isEmptyOrLog(gitDir, openWorkTree(workTree), path);
  const inodeNow = () => openWorkTree(workTree).glance(path)?.ino;
  const inode = inodeNow();
  const update = (mayGrow: boolean): void =>
    ifPossible(() => {
      if (inodeNow() !== inode) return;
      writeRecord(gitDir, openWorkTree(workTree), path, { mayGrow, isMixed });
    });
  if (tracked.size === 0) process.on("exit", () => updateOutputRecords({ mayGrow: false }));
  tracked.set(key, update);
  update(true);
}

function isEmptyOrLog(gitDir: string, files: WorkTree, path: string): boolean {
  if (files.lstat(path)?.size === 0n) return true;
  const record = readOutputRecords(gitDir).get(path);
  return record !== undefined && contentOf(files, path, record) === "log";
}

export function updateOutputRecords({ mayGrow } = { mayGrow: true }): void {
  for (const update of tracked.values()) update(mayGrow);
}

/** Tracks the regular file behind a descriptor, if it is in a work tree of this user. */
export function trackDescriptor(descriptor: number, kind: OutputKind): void {
  ifPossible(() => {
    const file = pathOf(descriptor);
    if (file === undefined || kind === "document" && !LOG_NAME.test(file)) return;
    const { gitDir, dotGitParent: workTree } = discoverRepository(dirname(file));
    if (!workTree || fs.statSync(gitDir).uid !== process.geteuid?.()) return;
    trackOutput(gitDir, workTree, byteString(relative(workTree, file)));
  });
}

/** Without /proc, only a file in the current directory is found. */
function pathOf(descriptor: number): string | undefined {
  const { dev, ino } = fs.fstatSync(descriptor, { bigint: true });
  const link = `/proc/self/fd/${descriptor}`;
  const candidates = fs.existsSync(link)
    ? [fs.readlinkSync(link)]
    : fs.readdirSync(".").map((name) => join(process.cwd(), name));
  return candidates.find((path) => {
    const stat = fs.lstatSync(path, { bigint: true, throwIfNoEntry: false });
    return stat?.dev === dev && stat.ino === ino;
  });
}

/** The records by path. One that is damaged or unreadable is skipped. */
export function readOutputRecords(gitDir: string): Map<string, OutputRecord> {
  const records = new Map<string, OutputRecord>();
  ifPossible(() => {
    for (const name of fs.readdirSync(join(gitDir, DIRECTORY))) {
      ifPossible(() => {
        const text = fs.readFileSync(join(gitDir, DIRECTORY, name), "latin1");
        const [, length, plus, tilde, digest, path] = RECORD.exec(text) ?? [];
        if (path === undefined || basename(recordFile(gitDir, path)) !== name) return;
        records.set(path, {
          length: Number(length),
          digest: digest!,
          mayGrow: plus === "+",
          isMixed: tilde === "~",
        });
      });
    }
  });
  return records;
}

/**
 * What a recorded file holds now. `mixed` is a report beside other text.
 * @throws `io-error`
 */
export function contentOf(
  files: WorkTree,
  path: string,
  record: OutputRecord,
): "log" | "mixed" | "rewritten" {
  const stat = files.lstat(path);
  if (!stat?.isFile()) return "rewritten";
  // Every file begins with no bytes, so an empty output must still be empty.
  if (hash("sha256", readStart(files, path, record.length || 1)) !== record.digest) {
    return "rewritten";
  }
  if (LOG_NAME.test(path)) return "log";
  const hasGrown = !record.mayGrow && Number(stat.size) !== record.length;
  return record.isMixed || hasGrown ? "mixed" : "log";
}

export function forgetDeletedOutputs(gitDir: string, files: WorkTree): void {
  for (const path of readOutputRecords(gitDir).keys()) {
    if (files.glance(path) === null) ifPossible(() => fs.unlinkSync(recordFile(gitDir, path)));
  }
}

const recordFile = (gitDir: string, path: string): string =>
  join(gitDir, DIRECTORY, hash("sha256", path));

function readStart(files: WorkTree, path: string, length: number): Uint8Array {
  const buffer = new Uint8Array(Math.min(length, MAX_BYTES));
  return buffer.subarray(0, files.readAt(path, buffer, 0));
}

function writeRecord(
  gitDir: string,
  files: WorkTree,
  path: string,
  { mayGrow, isMixed }: Pick<OutputRecord, "mayGrow" | "isMixed">,
): void {
  const length = Number(files.lstat(path)?.size ?? 0);
  const digest = hash("sha256", readStart(files, path, length));
  const file = recordFile(gitDir, path);
  const part = `${file}.${process.pid}`;
  // This must not bring back the git directory of a removed worktree.
  ifPossible(() => fs.mkdirSync(dirname(file)));
  const marks = `${mayGrow ? "+" : ""}${isMixed ? "~" : ""}`;
  fs.writeFileSync(part, `${length}${marks} ${digest} ${path}`, "latin1");
  fs.renameSync(part, file);
}

/** No command fails for the sake of a record, as outside a clone or with a read-only git directory. */
function ifPossible(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!isAgentqError(error) && !errnoOf(error)) throw error;
  }
}
