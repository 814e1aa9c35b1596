/**
 * Keeps what a queue's ledger was made from, and what `status` shows of it, in the state directory. A file starts
 * with a hash of this version and its content, so one that is torn or from another version is only a miss.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { readText } from "../../../../git/files.ts";
import { makeBelow } from "../../../../platform/fs/make-below.ts";
import { hash } from "../../../../platform/hash.ts";
import { VERSION } from "../../../../platform/version.ts";
import type { Queue } from "../../../queue/chain/snapshot.ts";

export interface LedgerFile<T> {
  read(): T | null;
  /** It never fails. */
  write(value: T): void;
}

const checksum = (text: string): string => hash("sha256", VERSION + text);

export function ledgerFile<T>(
  state: string | null,
  { origin, names }: Queue,
  kind: string,
): LedgerFile<T> {
  if (state === null) return { read: () => null, write() {} };
  const path = join(
    state,
    "entries",
    `${hash("sha256", `${origin.url} ${names.queue}`).slice(0, 16)}-${kind}`,
  );
  return {
    read() {
      const [sum, text = ""] = readText(path)?.split("\n") ?? [];
      return sum === checksum(text) ? JSON.parse(text) : null;
    },
    write(value) {
      const text = JSON.stringify(value);
      try {
        makeBelow(null, dirname(path), 0o700);
        fs.writeFileSync(path, `${checksum(text)}\n${text}`, { mode: 0o600 });
      } catch {
        // The next call reads the origin again.
      }
    },
  };
}
