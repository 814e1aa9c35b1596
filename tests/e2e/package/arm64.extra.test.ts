/** The linux-arm64 binary, run by qemu's user-mode emulation. It needs Linux 6.7 or newer. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "node:test";
import { git, tempDir } from "../../helpers/git.ts";
import { needs } from "../../helpers/groups.ts";
import { LONG } from "../../helpers/size.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin, pushOutside, tipOf } from "../harness/origin.ts";

// agentq starts its own binary again, so the kernel must know to hand arm64 programs to qemu.
// A user namespace has its own table of such rules, which leaves the machine's table unchanged.
const WITH_QEMU = 'mount -t binfmt_misc none "$0" && printf %s "$1" > "$0/register" && shift && ' +
  'exec "$@"';

test("the arm64 binary merges, checks and lands", { timeout: 900_000 }, async () => {
  needs("namespaces");
  const binary = execFileSync("./compile.sh", ["--target", "linux-arm64"], { encoding: "utf8" })
    .trim();
  const ARM64 = 0xb7;
  assert.equal(readFileSync(binary).readUInt16LE(18), ARM64, "the machine in the ELF header");

  const rule = readFileSync("/usr/lib/binfmt.d/qemu-aarch64.conf", "utf8").trim();
  const namespaces = ["--user", "--map-root-user", "--mount"];
  const emulated = {
    binary: resolve(binary),
    wrapper: ["unshare", ...namespaces, "sh", "-c", WITH_QEMU, tempDir(), rule],
    env: {
      PATH: "/usr/bin:/bin",
      QEMU_LD_PREFIX: "/usr/aarch64-linux-gnu",
      AGENTQ_LEASE_TTL: "120",
      AGENTQ_POLL: "1",
    },
  };
  const origin = makeOrigin({ files: { list: "1\n2\n3\n" } });
  const agent = makeAgent(origin);
  agentCommit(agent, { list: "one\n2\n3\n" });
  pushOutside(origin, { list: "1\n2\nthree\n" });
  const submit = ["submit", "--verify-cmd", "grep one list && grep three list"];
  assert.equal((await runJson(agent, submit, 0, emulated)).landed, tipOf(origin));
  agentCommit(agent, { list: "wrong\n2\n3\n" });
  assert.equal((await runJson(agent, submit, 1, emulated)).reason, "verify command failed");
  git(origin.dir, "fsck", "--strict");
  if (!LONG) return;

  const demo = await runJson(agent, ["demo", "--keep"], 0, emulated);
  assert.equal(demo.good, true);
  const landed = demo.results.filter((result) => result.outcome === "landed");
  assert.ok(landed.length >= 2, JSON.stringify(demo));
  for (const result of landed) {
    git(demo.origin, "merge-base", "--is-ancestor", result.landed, "main");
  }
  git(demo.origin, "fsck", "--strict");
});
