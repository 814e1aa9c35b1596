/**
 * Groups of tests that not every machine can run. Such a test calls {@link needs} in its body. `npm test`
 * then names the group as not run, and `npm test -- --all-groups` counts the test as failed.
 */
import { spawnSync } from "node:child_process";
import { tempDir } from "./git.ts";

/** The commits of the released versions that tests build from history. */
export const RELEASED_COMMITS = {
  "0.1.0": "cefbad562b81dd9a07f5935325030b6970600198",
  "0.2.0": "78513e750d88d5c1129c1e4d455697d1afcdc14b",
  "0.3.0": "9dc396b4aa8edc1b698dab4d00cb551f16a26525",
  "0.4.0": "03c3b74efe766a70a4fa308c0f1508900fa438ad",
  "0.5.0": "5c02e3f71dddf2fbc84d2a6ac24e09e26bf8cfe1",
  "0.6.0": "ea6c07346adf6048139df00c2b9e1b5f75b639f7",
  "0.7.0": "feb4602301934ef59120c1d40ffed96deac8d5de",
  "0.8.0": "defb6e5c2479b0547d078c535079be4f75f9bd50",
  "0.9.0": "405dcfdd64b97f6b2fe463d464a11df79791d50f",
  "0.10.0": "ae181677b6c452e0228f202f8483ffd1cc05eab9",
  "0.11.0": "4b0fbb640865950f726d351caed806ec99d105d5",
  "0.12.0": "565d6ed56dc22b8e6f6a4674c869108a9d1bc071",
  "0.13.0": "8806f79ddf88d20c47304e1aeeb11e5ed30c5864",
  "0.14.0": "8d2f3b3d271aa9ed69bac86a68e11a91ae281139",
  "0.15.0": "87be869b3047cdf70f4128c80d2f6c260f99e24b",
  "0.16.0": "900d919001090d60a62919e73fdcabc28d720b35",
  "0.17.0": "accb48b0a693e30d6cf0ec527999f7f24aa5490c",
  "0.18.0": "4ae564fa62e1d56f25d6fca2c52617172bc6b403",
  "0.19.0": "c00252f26642f8d602565e2f88a8a80f031bb384",
};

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
  history: {
    reason: "this checkout lacks the commits of the released versions",
    probe: `git cat-file -e ${RELEASED_COMMITS["0.1.0"]}:package.json`,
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
