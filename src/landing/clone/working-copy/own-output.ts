/**
 * Keeps agentq's logs out of commits (see output-records.ts), and the file that this command is still writing to.
 */
import fs, { type BigIntStats } from "node:fs";
import { attempt } from "../../../errors.ts";
import { newEntry } from "../../../git/checkout/checkout-plan.ts";
import { UNKNOWN_STAT } from "../../../git/index/file-stat.ts";
import type { IndexEntry } from "../../../git/index/index-format.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { contentOf, type OutputRecord } from "./output-records.ts";

interface OutputOptions {
  readonly records: ReadonlyMap<string, OutputRecord>;
  readonly named?: readonly string[];
  /** Leave out this command's files too. */
  readonly cautious?: boolean | undefined;
  /** The tracked files are about to be replaced, so their entries must describe them. */
  readonly discards?: boolean;
}

export interface OutputFile {
  readonly path: string;
  /** Whether this process writes to it. */
  readonly isCurrent: boolean;
}

const inodeOf = ({ dev, ino }: BigIntStats): string => `${dev}:${ino}`;

/** The inodes of stdout and stderr, if they are regular files. */
function outputInodes(): string[] {
  return [1, 2].flatMap((descriptor) => {
    // The descriptor may be closed.
    const stat = attempt(() => fs.fstatSync(descriptor, { bigint: true }));
    return stat?.isFile() ? [inodeOf(stat)] : [];
  });
}

/**
 * @param indexed the entries of the index
 * @param staged the entries that describe the work tree
 * @returns also the new files that stay in although they hold a report, as `mixed`
 * @throws `io-error`
 */
export function withoutOwnOutput(
  workTree: string,
  indexed: readonly IndexEntry[],
  staged: readonly IndexEntry[],
  { records, named = [], cautious, discards }: OutputOptions,
): { entries: readonly IndexEntry[]; outputs: OutputFile[]; mixed: string[] } {
  const current = cautious ? outputInodes() : [];
  const outputs: OutputFile[] = [];
  const mixed: string[] = [];
  if (current.length + records.size === 0) {
    return { entries: staged, outputs, mixed };
  }
  const files = openWorkTree(workTree);
  const tracked = new Map(indexed.map((entry) => [entry.path, entry]));
  const entries = staged.flatMap((entry) => {
    const { path } = entry;
    const old = tracked.get(path);
    const stat = old?.oid === entry.oid || named.includes(path) ? null : files.lstat(path);
    if (stat === null) return entry;
    const isCurrent = current.includes(inodeOf(stat));
    const record = records.get(path);
    const content = record && !old ? contentOf(files, path, record) : null;
    // A tracked file may hold edits too, unless the shell has just emptied it.
    const staysOut = old
      ? isCurrent && stat.size === 0n && old.stage === 0 && !discards
      : isCurrent || content === "log";
    if (!staysOut) {
      if (content === "mixed") mixed.push(path);
      return entry;
    }
    outputs.push({ path, isCurrent });
    return old ? newEntry(old, UNKNOWN_STAT) : [];
  });
  return { entries, outputs, mixed };
}
