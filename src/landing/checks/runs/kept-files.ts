/**
 * Keeps the new files of a failed run, such as a browser test's screenshots, because the next run deletes them.
 *
 *   <id>.log.files/        copies, under their paths in the checkout
 *   <id>.log.files.json    their size; it is written last
 *
 * A file that holds a known secret is left out, but none is redacted. So no report names or quotes them, and they stay on this machine.
 */
import fs from "node:fs";
import { posix } from "node:path";
import { redact } from "../../../git/transport/redaction.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { listNewFiles, type RunCheckout } from "./checkout-state.ts";
import { quietly } from "../../../platform/quietly.ts";
import { keptFolderOf, keptRecordOf, LOG_LIMITS, readKeptRecord } from "./logs.ts";
import type { Check } from "./types.ts";

/** Limits of one run, and of all runs in a state directory. */
export const KEPT_LIMITS = { bytes: 32 * 2 ** 20, count: 1000, total: LOG_LIMITS.kept } as const;

export interface KeptFiles {
  readonly folder: string;
  /** How many files were left out. */
  readonly omitted: number;
}

/** A larger file is searched only for known values. A bundle or a trace often has text that looks like a token. */
const SMALL_BYTES = 64 * 1024;
const PIECE_BYTES = 2 ** 20;

/** Searches overlapping pieces, because redacting a text takes many times its size in memory. */
function holdsSecret(content: Uint8Array, hide: (text: string) => string): boolean {
  for (let start = 0; start < content.length; start += PIECE_BYTES) {
    const piece = content.subarray(start, start + PIECE_BYTES + SMALL_BYTES);
    const text = new TextDecoder().decode(piece);
    if (hide(text) !== text) return true;
  }
  return false;
}

/**
 * Takes first the files that `output` names, and then the newest. It never throws.
 * @param hide redacts the secrets that the run knows
 */
export function keepNewFiles(
  checkout: RunCheckout & { readonly secrets: readonly string[] },
  { cache }: Check,
  log: string,
  output: string,
  hide: (text: string) => string = (text) => text,
): void {
  const folder = keptFolderOf(log);
  const hideKnown = (text: string): string => redact(text, checkout.secrets);
  const isKept = quietly(() => {
    const files = openWorkTree(checkout.path);
    const words = new Set(byteString(output).split(/\.?[\s/:"'`()<>,]/));
    const found = listNewFiles(checkout, cache).flatMap((path) => {
      const stat = files.glance(path);
      const isNamed = words.has(posix.basename(path));
      return stat?.isFile() ? [{ path, isNamed, size: stat.size, time: stat.mtimeMs }] : [];
    }).sort((a, b) => Number(b.isNamed) - Number(a.isNamed) || b.time - a.time);
    if (found.length === 0) return;
    fs.mkdirSync(folder, { mode: 0o700 });
    const copies = openWorkTree(folder);
    let [bytes, count] = [0, 0];
    for (const { path, size } of found) {
      if (count === KEPT_LIMITS.count || bytes + size > KEPT_LIMITS.bytes) continue;
      // A check may have made the file unreadable.
      quietly(() => {
        const content = files.readFile(path);
        if (holdsSecret(content, size <= SMALL_BYTES ? hide : hideKnown)) return;
        copies.createFile(path, content, false);
        bytes += size;
        count++;
      });
    }
    const record = JSON.stringify({ bytes, omitted: found.length - count });
    fs.writeFileSync(keptRecordOf(log), record, { mode: 0o600 });
  });
  if (!isKept) quietly(() => fs.rmSync(folder, { recursive: true, force: true }));
}

/** Null if the run of this log kept none on this machine. */
export function readKeptFiles(log: string): KeptFiles | null {
  const [folder, record] = [keptFolderOf(log), readKeptRecord(log)];
  return record && fs.existsSync(folder) ? { folder, omitted: record.omitted } : null;
}
