/** The linux-arm64 binary, run by qemu's user-mode emulation. It needs Linux 6.7 or newer. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import process from "node:process";
import { test } from "node:test";
import { git, tempDir } from "../../helpers/git.ts";
import { needs } from "../../helpers/groups.ts";

// The demo starts its own binary again, so the kernel must know to hand arm64 programs to qemu.
// A user namespace has its own table of such rules, which leaves the machine's table unchanged.
const WITH_QEMU = 'mount -t binfmt_misc none "$0" && printf %s "$1" > "$0/register" && shift && ' +
  'exec "$@"';

test("the arm64 binary runs the demo", { timeout: 900_000 }, () => {
  needs("namespaces");
  const binary = execFileSync("./compile.sh", ["--target", "linux-arm64"], { encoding: "utf8" })
    .trim();
  const ARM64 = 0xb7;
  assert.equal(readFileSync(binary).readUInt16LE(18), ARM64, "the machine in the ELF header");

  const rule = readFileSync("/usr/lib/binfmt.d/qemu-aarch64.conf", "utf8").trim();
  const namespaces = ["--user", "--map-root-user", "--mount"];
  const run = spawnSync(
    "unshare",
    [...namespaces, "sh", "-c", WITH_QEMU, tempDir(), rule, binary, "demo", "--keep", "--json"],
    {
      env: {
        PATH: process.env.PATH,
        HOME: tempDir(),
        TMPDIR: tempDir(),
        QEMU_LD_PREFIX: "/usr/aarch64-linux-gnu",
      },
      encoding: "utf8",
      timeout: 800_000,
    },
  );
  assert.equal(run.status, 0, run.stdout + run.stderr);
  const demo = JSON.parse(run.stdout);
  assert.equal(demo.good, true);
  const landed = demo.results.filter((result) => result.outcome === "landed");
  assert.ok(landed.length >= 2, run.stdout);
  for (const result of landed) {
    git(demo.origin, "merge-base", "--is-ancestor", result.landed, "main");
  }
  git(demo.origin, "fsck", "--strict");
});
