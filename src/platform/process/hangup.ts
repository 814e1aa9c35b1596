/** SIGHUP handling: closing the terminal ends a run as SIGTERM does, and releases what the run holds. */
import { readSystemFile } from "../fs/system-file.ts";
import { IS_MACOS } from "../libc.ts";
import { isSignalIgnored } from "../macos.ts";

const SIGHUP = 1;

/**
 * Whether SIGHUP would terminate this process, as opposed to being ignored under nohup. Returns false if that is
 * unknown, so that the signal keeps its inherited handling.
 */
export function isHangupDeadly(): boolean {
  if (IS_MACOS) return isSignalIgnored(SIGHUP) === false;
  const ignored = /^SigIgn:\s*([0-9a-f]+)$/m.exec(readSystemFile("/proc/self/status"));
  // Signal 1 is the lowest bit.
  return ignored !== null && (parseInt(ignored[1]!.slice(-1), 16) & 1) === 0;
}
