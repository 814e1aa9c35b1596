/**
 * Android and a sandbox on macOS, simulated on Linux. agentq is built from a copy of its source in which
 * `process.platform` and the paths of the system differ, so it runs the code that it would run there. Bun and the
 * kernel remain those of Linux.
 */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import fs from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { setTimeout as pause } from "node:timers/promises";
import { tempDir, write } from "../../helpers/git.ts";
import { needs } from "../../helpers/groups.ts";
import { linkDenyingFilter } from "../../helpers/seccomp.ts";

const ROOT = resolve(import.meta.dirname, "../../..");
const here = (name: string) => join(import.meta.dirname, name);

function build(replacements: Record<string, string>): string {
  const copy = tempDir();
  const unused = new Set(Object.keys(replacements));
  for (const top of ["src", "cli"]) {
    for (const name of fs.readdirSync(join(ROOT, top), { recursive: true })) {
      if (!fs.statSync(join(ROOT, top, name)).isFile()) continue;
      let text = fs.readFileSync(join(ROOT, top, name), "utf8");
      for (const [from, to] of Object.entries(replacements)) {
        if (text.includes(from)) unused.delete(from);
        text = text.replaceAll(from, to);
      }
      write(copy, join(top, name), text);
    }
  }
  assert.deepEqual([...unused], [], "the simulation replaces text that the source no longer has");
  for (const name of ["node_modules", "package.json"]) {
    fs.symlinkSync(join(ROOT, name), join(copy, name));
  }
  const flags = "--compile --minify --bytecode --splitting --format=esm " +
    "--compile-jit-policy=128 --external cpu-features";
  const entries = [
    "cli/main.ts",
    "src/git/checkout/checkout-thread.ts",
    "src/git/worktree/edits-thread.ts",
  ];
  const args = ["build", ...flags.split(" "), ...entries, "--outfile", "agentq"];
  execFileSync(join(ROOT, "node_modules/.bin/bun"), args, { cwd: copy });
  return join(copy, "agentq");
}

/** A binary without /proc, `sysctl` and `ps`, and therefore without a boot id or start times. */
export function macBinary(): string {
  const library = join(tempDir(), "libSystem.so");
  execFileSync("cc", ["-shared", "-fPIC", "-o", library, here("libsystem.c")]);
  return build({
    "process.platform": '"darwin"',
    "/usr/lib/libSystem.B.dylib": library,
    "/proc/": "/nonexistent/",
    "/usr/sbin/sysctl": "/bin/false",
    "/bin/ps": "/nonexistent/ps",
  });
}

const LOADERS = { x64: "/lib64/ld-linux-x86-64.so.2", arm64: "/lib/ld-linux-aarch64.so.1" };

/** A binary without hard links, /proc/uptime, pid namespaces and /bin/sh, which starts through the dynamic loader. */
export function androidBinary(): string {
  const program = build({
    "process.platform": '"android"',
    '["libc.so"]': '["libc.so.6"]',
    "/proc/uptime": "/nonexistent/uptime",
    "/proc/self/ns/pid": "/proc/self/ns/nonexistent",
    '"/bin/sh"': '"/nonexistent/sh"',
  });
  const launcher = join(tempDir(), "agentq");
  execFileSync("cc", [
    `-DPROGRAM="${program}"`,
    `-DLOADER="${LOADERS[process.arch]}"`,
    `-DFILTER=${linkDenyingFilter("EACCES").join()}`,
    ...["-o", launcher, here("termux-exec.c")],
  ]);
  return launcher;
}

/** Runs `body` with the root of an empty disk that ignores case and Unicode form. */
export async function withMacDisk(body: (root: string) => Promise<void>): Promise<void> {
  needs("fuse");
  const [backing, root] = [tempDir(), tempDir()];
  const server = spawn("/usr/bin/python3", [here("apfs.py"), backing, root], { stdio: "inherit" });
  while (fs.statSync(root).dev === fs.statSync(backing).dev) {
    assert.equal(server.exitCode, null, "the disk could not be mounted");
    await pause(20);
  }
  try {
    await body(root);
  } finally {
    execFileSync("umount", ["-l", root]);
    server.kill("SIGKILL");
  }
}
