/** Reads and validates the process's umask. */
import { AgentqError } from "../../errors.ts";
import { readSystemFile } from "./system-file.ts";

let known = false;

/**
 * Throws `mode-unsupported` if the umask removes any of the owner's permissions, which would make new files unusable.
 * Call it before creating anything in `path`. After one success, later calls do nothing.
 */
export function assertUsableUmask(path: string): void {
  if (known) return;
  const umask = currentUmask();
  if (umask !== null && (umask & 0o700) !== 0) {
    const shown = umask.toString(8).padStart(4, "0");
    throw new AgentqError(
      "mode-unsupported",
      `nothing was changed in ${path}: the umask ${shown} removes the owner's own ` +
        "permissions, so new files would be unusable",
      {
        hint: "Set a umask that keeps the owner's permissions, such as umask 077, then run the " +
          "command again.",
        details: { path, umask: shown },
      },
    );
  }
  known = true;
}

let withheld: number | undefined;

/** Applies the umask to `mode`. If the umask is unknown, keeps only the owner's permissions. */
export const modeOfNew = (mode: number): number => mode & ~(withheld ??= currentUmask() ?? 0o077);

/** Returns null if the umask cannot be determined. */
function currentUmask(): number | null {
  if (process.platform === "win32") return null;
  // Reading it with umask(2) changes it briefly, which would affect files that other threads create.
  const status = readSystemFile("/proc/self/status");
  const found = /^Umask:\s*([0-7]+)$/m.exec(status);
  if (found !== null) return parseInt(found[1]!, 8);
  try {
    return process.umask();
  } catch {
    return null;
  }
}
