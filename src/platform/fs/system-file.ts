import { readFileSync } from "node:fs";

/** Reads a file such as those of /proc. Returns "" if this system lacks it, or denies it to this process. */
export function readSystemFile(path: string, encoding: "latin1" | "utf8" = "latin1"): string {
  try {
    return readFileSync(path, encoding);
  } catch {
    return "";
  }
}
