/** Inspects this process's mounts. Another container may see different files at the same path. */
import { statSync } from "node:fs";
import { hash } from "../hash.ts";
import { readSystemFile } from "./system-file.ts";

/**
 * Returns a hash that identifies the mount that contains `path`, which need not exist. It covers the mount's root,
 * source and overlay options (proc_pid_mountinfo(5)), but no numbers that change at boot. Containers have different
 * root mounts, but a shared volume has the same hash in all. Returns undefined if mountinfo is unavailable.
 */
export function mountView(path: string): string | undefined {
  const mounts = readSystemFile("/proc/self/mountinfo", "utf8");
  let found: { point: string; view: string } | null = null;
  for (const line of mounts.split("\n")) {
    const [mount, rest] = line.split(" - ");
    const [, , , root, point] = mount!.split(" ").map(unescaped);
    if (rest === undefined || point === undefined) continue;
    const under = point === "/" || path === point || path.startsWith(`${point}/`);
    // The last mount at a mount point hides the earlier ones.
    if (!under || (found !== null && point.length < found.point.length)) continue;
    // Options such as ro and noatime do not affect the content, but an overlay's options name its layers.
    const [type, source, options] = rest.split(" ");
    const made = type === "overlay" ? options : "";
    found = { point, view: [root, point, type, source, made].join("\n") };
  }
  return found === null ? undefined : hash("sha1", found.view);
}

/** Returns all mount points as byte strings, or none if mountinfo is unavailable. */
export function mountPoints(): string[] {
  return readSystemFile("/proc/self/mountinfo").split("\n").filter((line) => line !== "")
    .map((line) => unescaped(line.split(" ")[4] ?? ""));
}

/** Decodes the octal escapes that mountinfo uses for whitespace and backslashes. */
export const unescaped = (text: string): string =>
  text.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));

/** Identifies a directory by its device and inode. Returns undefined if it does not exist. */
export function directoryId(path: string): string | undefined {
  try {
    const { dev, ino } = statSync(path, { bigint: true });
    return `${dev}:${ino}`;
  } catch {
    return undefined;
  }
}
