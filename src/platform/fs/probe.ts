/** Tests which features this machine and a directory's file system support. */
import {
  chmodSync,
  closeSync,
  fsyncSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  realpathSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { errnoOf } from "./durable.ts";
import { unescaped } from "./mount.ts";
import { readSystemFile } from "./system-file.ts";

/** The result of one test. A failure includes the errno or a message. */
export type Probe = { readonly able: true } | { readonly able: false; readonly why: string };

export interface DirectoryProbe {
  /** Whether a file can be created in the directory. If not, the other tests are skipped. */
  readonly writable: Probe;
  readonly hardlinks: Probe;
  readonly directorySync: Probe;
  /** Whether the file system preserves permission bits. */
  readonly modes: Probe;
  /** A network file system's type, or null. */
  readonly network: string | null;
}

const ABLE: Probe = { able: true };
const unable = (error: unknown): Probe => ({
  able: false,
  why: errnoOf(error) ?? (error instanceof Error ? error.message : String(error)),
});

function attempt(work: () => void): Probe {
  try {
    work();
    return ABLE;
  } catch (error) {
    return unable(error);
  }
}

/** Tests the features that a state directory needs, in a temporary directory below `dir`. */
export function probeDirectory(dir: string): DirectoryProbe {
  const untried: Probe = { able: false, why: "not tested because the directory is not writable" };
  const network = networkFileSystem(dir);
  let temp: string;
  try {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    temp = mkdtempSync(join(dir, ".probe-"));
  } catch (error) {
    return {
      writable: unable(error),
      hardlinks: untried,
      directorySync: untried,
      modes: untried,
      network,
    };
  }
  try {
    const file = join(temp, "file");
    return {
      writable: attempt(() => writeFileSync(file, "x", { mode: 0o600 })),
      hardlinks: attempt(() => linkSync(file, join(temp, "link"))),
      directorySync: attempt(() => {
        const fd = openSync(temp, "r");
        try {
          fsyncSync(fd);
        } finally {
          closeSync(fd);
        }
      }),
      modes: attempt(() => {
        chmodSync(file, 0o600);
        const kept = lstatSync(file).mode & 0o777;
        if (kept !== 0o600) {
          throw new Error(`a file created with mode 600 has mode ${kept.toString(8)}`);
        }
      }),
      network,
    };
  } finally {
    rmSync(temp, { recursive: true, force: true });
  }
}

/** Whether a directory with a file in it can be made in `dir`; nothing is left behind. */
export function probeWriting(dir: string): Probe {
  return attempt(() => {
    const temp = mkdtempSync(join(dir, ".probe-"));
    try {
      writeFileSync(join(temp, "file"), "x");
    } finally {
      rmSync(temp, { recursive: true, force: true });
    }
  });
}

/** Returns the free bytes available to this user in `dir`, or null if the file system does not report them. */
export function freeBytes(dir: string): number | null {
  try {
    const { blocks, bavail, bsize } = statfsSync(dir, { bigint: true });
    return blocks > 0 ? Number(bavail * bsize) : null;
  } catch {
    return null;
  }
}

const NETWORK_TYPES = /^(nfs\d?|cifs|smb\d?|smbfs|9p|afs|ceph|glusterfs|lustre|fuse\.sshfs|davfs)$/;

/**
 * Returns the file system type of `dir` (or of its nearest existing parent) if it is a network file system. Linux only.
 * `mounts` has the format of /proc/self/mounts.
 */
export function networkFileSystem(dir: string, mounts = readMounts()): string | null {
  const { type } = mountAt(dir, mounts);
  return NETWORK_TYPES.test(type) ? type : null;
}

/** Whether the existing directory `dir` is on a `noexec` mount. Linux only. */
export function isNoexec(dir: string): boolean {
  try {
    return mountAt(realpathSync(dir), readMounts()).options.split(",").includes("noexec");
  } catch {
    return false;
  }
}

function mountAt(dir: string, mounts: string): { type: string; options: string } {
  let best = { point: "", type: "", options: "" };
  for (const line of mounts.split("\n")) {
    const [, rawPoint, type, options = ""] = line.split(" ");
    if (!rawPoint || !type) continue;
    const point = unescaped(rawPoint);
    const inside = point === "/" || dir === point || dir.startsWith(`${point}/`);
    if (inside && point.length >= best.point.length) best = { point, type, options };
  }
  return best;
}

const readMounts = (): string => readSystemFile("/proc/self/mounts", "utf8");

/** Describes the runtime for display, such as `bun 1.4.5, linux x64`. */
export function runtimeName(): string {
  const versions = process.versions as Record<string, string | undefined>;
  const name = versions.bun
    ? `bun ${versions.bun}`
    : versions.deno
    ? `deno ${versions.deno}`
    : "node";
  return `${name}, ${process.platform} ${process.arch}`;
}

/** How many more files fit below `dir`; null where that is unknown or has no limit. */
export function freeInodes(dir: string): number | null {
  try {
    const { files, ffree } = statfsSync(dir, { bigint: true });
    return files > 0 && ffree >= 0 ? Number(ffree) : null;
  } catch {
    return null;
  }
}
