/** Checks trees as git's fsck does. It has its own parser, because `parseTree` rejects what fsck only reports. */
import { asBuffer } from "../objects/oid.ts";
import { isSymlinkMode, isTreeMode } from "../objects/tree.ts";
import type { ObjectFormat, Oid } from "../types.ts";
import {
  type DotFile,
  GITATTRIBUTES,
  GITIGNORE,
  GITMODULES,
  isDotFile,
  isDotGit,
  isNtfsDotFile,
  isNtfsDotGit,
  MAILMAP,
} from "./dotgit.ts";
import type { MessageId, Report } from "./messages.ts";
import { SHA1 } from "../objects/object-format.ts";

export interface RawEntry {
  readonly mode: number;
  /** A byte string. */
  readonly name: string;
  readonly oid: Oid;
  readonly zeroPadded: boolean;
}

/** Objects that are checked as special files because of their name in a tree. */
export interface SpecialFiles {
  readonly gitmodules: Set<Oid>;
  readonly gitattributes: Set<Oid>;
}

const MODES = [0o100644, 0o100755, 0o120000, 0o040000, 0o160000];
/** Since version 2.43, git refuses longer names. */
const LONGEST_NAME = 4096;

/** The files that git reads from a tree, the fault if one is a symbolic link, and the check of its content. */
const DOT_FILES: readonly { file: DotFile; asLink: MessageId; content?: keyof SpecialFiles }[] = [
  { file: GITMODULES, asLink: "gitmodulesSymlink", content: "gitmodules" },
  { file: GITATTRIBUTES, asLink: "gitattributesSymlink", content: "gitattributes" },
  { file: GITIGNORE, asLink: "gitignoreSymlink" },
  { file: MAILMAP, asLink: "mailmapSymlink" },
];

/** Every spelling of a special name has a leading dot, a tilde, a backslash or a character outside ASCII. */
const MAY_BE_SPECIAL = /^\.|[~\\\x80-\xff]/;

/** The raw entries, or null if the tree is malformed. */
export function rawEntries(content: Uint8Array, { bytes }: ObjectFormat = SHA1): RawEntry[] | null {
  const data = asBuffer(content);
  const entries: RawEntry[] = [];
  for (let at = 0; at < data.length;) {
    const space = data.indexOf(32, at);
    const nul = space < 0 ? -1 : data.indexOf(0, space);
    const mode = data.toString("latin1", at, Math.max(space, at));
    // Git also treats an empty name as a parse error.
    if (nul <= space + 1 || nul + 1 + bytes > data.length || !/^[0-7]+$/.test(mode)) return null;
    const name = data.toString("latin1", space + 1, nul);
    const oid = data.toString("hex", nul + 1, nul + 1 + bytes);
    entries.push({ mode: parseInt(mode, 8), name, oid, zeroPadded: mode.startsWith("0") });
    at = nul + 1 + bytes;
  }
  return entries;
}

/** Collects a tree's special files and reports its faults. @throws `Fault` from `report` */
export function checkTree(
  content: Uint8Array,
  report: Report,
  special: SpecialFiles,
  format: ObjectFormat = SHA1,
): void {
  const entries = rawEntries(content, format);
  if (entries === null) return report("badTree", "entries that can't be read");
  const faults = new Map<MessageId, string>();
  for (const entry of entries) {
    const { mode, name, oid } = entry;
    if (/^0+$/.test(oid)) faults.set("nullSha1", "an entry without an object");
    if (name.includes("/")) faults.set("fullPathname", "a name with a slash");
    if (entry.zeroPadded) faults.set("zeroPaddedFilemode", "a mode that begins with 0");
    if (name.length > LONGEST_NAME) faults.set("largePathname", "a name that is too long");
    // Git allows 0100664 only when it is not strict, and a receiver is strict.
    if (!MODES.includes(mode)) faults.set("badFilemode", "an unknown mode");
    if (name === ".") faults.set("hasDot", "the name .");
    if (name === "..") faults.set("hasDotdot", "the name ..");
    if (!MAY_BE_SPECIAL.test(name)) continue;
    if (standsForDotGit(name)) faults.set("hasDotgit", "a name that stands for .git");
    for (const { file, asLink, content } of DOT_FILES) {
      if (!standsFor(name, file)) continue;
      if (isSymlinkMode(mode)) faults.set(asLink, `a symbolic link as .${file.name}`);
      else if (content) special[content].add(oid);
    }
  }
  checkOrder(entries, faults);
  for (const [id, what] of faults) report(id, what);
}

/** On Windows a backslash separates directories, so another name begins after each one. */
const afterBackslashes = (name: string): string[] =>
  Array.from(name.matchAll(/\\/g), ({ index }) => name.slice(index + 1));

const standsForDotGit = (name: string): boolean =>
  isDotGit(name) || afterBackslashes(name).some(isNtfsDotGit);

const standsFor = (name: string, file: DotFile): boolean =>
  isDotFile(name, file) || afterBackslashes(name).some((rest) => isNtfsDotFile(rest, file));

/** Names must be distinct, and ascend bytewise when each directory's name is read with a slash after it. */
function checkOrder(entries: readonly RawEntry[], faults: Map<MessageId, string>): void {
  if (new Set(entries.map(({ name }) => name)).size < entries.length) {
    faults.set("duplicateEntries", "two entries with the same name");
  }
  const keys = entries.map(({ mode, name }) => isTreeMode(mode) ? `${name}/` : name);
  if (keys.some((key, i) => i > 0 && key < keys[i - 1]!)) {
    faults.set("treeNotSorted", "entries that are out of order");
  }
}
