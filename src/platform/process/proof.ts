/**
 * The rule by which the holder of a lock is proved dead: the store's, a ref's, the index's, a checkout's or a run's.
 *
 * The holder keeps a kernel lock on a file, and the kernel releases it when the holder exits. That needs no pid, no
 * boot id and no /proc, so it works across containers and inside sandboxes. The pid decides only if there is no kernel
 * lock to test: under Node, on a network file system, or for a holder of an earlier release that took none.
 */
import { IS_MACOS } from "../libc.ts";
import {
  type HostProbe,
  hostProbe,
  isProcessAlive,
  type Liveness,
  type ProcessIdentity,
} from "./host.ts";

/**
 * The boot to which a kernel lock is tied, or "" for none. Sandboxes on macOS hide the boot id, and a process must
 * reach the same verdict inside and outside of one.
 */
export const bootOfLock = (bootId: string | null): string => IS_MACOS ? "" : bootId ?? "";

/**
 * @param testLock tests the holder's kernel lock. It must answer `unknown` unless the holder recorded that it locked
 *   this very file, and both processes see the file on a local file system, which only one kernel has mounted.
 */
export function livenessOfHolder(
  holder: ProcessIdentity,
  testLock: () => Liveness,
  probe: HostProbe = hostProbe(),
): Liveness {
  const [theirs, ours] = [bootOfLock(holder.bootId), bootOfLock(probe.bootId())];
  if (theirs !== "" && ours !== "" && theirs !== ours) return "unknown";
  const byLock = testLock();
  return byLock === "unknown" ? isProcessAlive(holder, probe) : byLock;
}
