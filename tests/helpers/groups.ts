/**
 * Groups of tests that not every machine can run. Such a test calls {@link needs} in its body. `npm test`
 * then names the group as not run, and `npm test -- --all-groups` counts the test as failed.
 */
import { spawnSync } from "node:child_process";
import { tempDir } from "./git.ts";
import { LAST_RELEASE } from "./release-commits.ts";

const MOUNT = 'mount -t tmpfs none "$0" && umount "$0"';

const GROUPS = {
  namespaces: {
    reason: "this machine does not allow unshare",
    probe: 'unshare -Urpfnu --mount-proc mount -t tmpfs none "$0"',
  },
  mounts: {
    reason: "this user may not mount file systems",
    probe: MOUNT,
  },
  fuse: {
    reason: "this user may not use FUSE on a loop device",
    probe: `test -w /dev/fuse && test -w "$(losetup -f)" && ${MOUNT}`,
  },
  users: {
    reason: "this user may not act as another one",
    probe: 'chown 54321 "$0" && setpriv --bounding-set=-all --inh-caps=-all true',
  },
  history: {
    reason: "this checkout lacks the commit of the last release",
    probe: `git cat-file -e ${LAST_RELEASE.commit}:package.json`,
  },
};

const available = new Map<string, boolean>();

/** @throws an error that scripts/test/jobs.ts recognizes, if this machine cannot run the group */
export function needs(group: keyof typeof GROUPS): void {
  const { reason, probe } = GROUPS[group];
  if (!available.has(group)) {
    const { status } = spawnSync("sh", ["-c", probe, tempDir()], { cwd: import.meta.dirname });
    available.set(group, status === 0);
  }
  if (!available.get(group)) throw new Error(`Cannot run the group ${group} (${reason})`);
}
