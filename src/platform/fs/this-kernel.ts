/** Identifies the file systems whose locks are visible to every process on this kernel, in any container. */
import { statfsSync } from "node:fs";
import { IS_LINUX, IS_MACOS } from "../libc.ts";
import { fileSystemName } from "../macos.ts";

/** The statfs types of ext4, XFS, btrfs, f2fs, tmpfs and overlayfs. */
export const LINUX_LOCAL = new Set([
  0xef53,
  0x58465342,
  0x9123683e,
  0xf2f52010,
  0x01021994,
  0x794c7630,
]);
const ZFS = 0x2fc12fc1;
/** macOS numbers its file systems as it loads them, so these stable numbers stand for their names. */
const MACOS_LOCAL = new Map([["apfs", 0x61706673], ["hfs", 0x686673]]);

/**
 * Returns the file system type of `path`, or null if it is not local. Over a network, FUSE, 9p or virtiofs, the kernel
 * may see one file as two, so a lock on one does not apply to the other. The same holds for a file that is accessed
 * both through an overlay and directly, which callers detect because the types differ.
 */
export function kernelFileSystem(path: string): number | null {
  try {
    if (IS_MACOS) return MACOS_LOCAL.get(fileSystemName(path) ?? "") ?? null;
    if (!IS_LINUX) return null;
    const type = statfsSync(path).type >>> 0;
    return LINUX_LOCAL.has(type) || type === ZFS ? type : null;
  } catch {
    return null;
  }
}
