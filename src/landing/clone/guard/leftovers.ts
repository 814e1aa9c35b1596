/** Recognizes what editing and trying out leave behind: backups, rejected hunks and compiled programs. Paths are byte strings. */
import type { TreeLeaf } from "../../../git/index/tree-leaves.ts";
import { asBuffer } from "../../../git/objects/oid.ts";
import { MODE } from "../../../git/objects/tree.ts";

/** Test data and other projects' code have such files on purpose, as a vendored crate has `Cargo.toml.orig`. */
const KEPT_AS_IT_IS =
  /(?:^|\/)(?:_*(?:tests?|specs?|fixtures?)_*|test[-_]?(?:data|files|suite)|vendor|third[-_]party)\//i;
const BACKUP = /(?:\.bak|\.orig|~|(?:^|\/)\.[^/]+\.sw[op])$/;
/** The first bytes of ELF, of Mach-O with 32 bits, 64 bits or several architectures, and of a program for Windows. */
const NATIVE_PROGRAM = /^(?:7f454c46|c[ef]faedfe|cafebabe0000|4d5a..00)/;

/**
 * What kind of leftover a new file is, or null.
 * @param firstBytes is called only for an executable file
 */
export function leftoverKind(
  { path, mode }: TreeLeaf,
  firstBytes: () => Uint8Array,
): string | null {
  if (KEPT_AS_IT_IS.test(path)) return null;
  if (BACKUP.test(path)) return "a backup file";
  if (path.endsWith(".rej")) return "the rejected part of a patch";
  if (mode !== MODE.executable) return null;
  const start = asBuffer(firstBytes()).toString("hex", 0, 6);
  return NATIVE_PROGRAM.test(start) ? "a compiled program" : null;
}
