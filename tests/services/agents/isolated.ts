/** Runs a program with no network but its own loopback, and with none of this machine's variables, homes or sockets. */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { join, resolve } from "node:path";
import { tempDir, write } from "../../helpers/git.ts";
import { needs } from "../../helpers/groups.ts";

const root = resolve(import.meta.dirname, "../../..");
const SYSTEM = ["/usr", "/bin", "/sbin", "/lib", "/lib64", "/etc/alternatives", "/etc/ld.so.cache"];
const PROJECT = ["docs", "examples", "node_modules", "src", "tests"].map((name) =>
  join(root, name)
);
const ETC = {
  passwd: "agent:x:1000:1000::/home/agent:/bin/bash\n",
  group: "agent:x:1000:\n",
  hosts: "127.0.0.1 localhost\n",
};

/** @param programs the files to put on the PATH, by name */
export function runIsolated(command: string[], programs: Record<string, string>) {
  needs("namespaces");
  const etc = tempDir();
  for (const [name, text] of Object.entries(ETC)) write(etc, name, text);
  const files = Object.entries(programs).map(([name, path]) => [name, fs.realpathSync(path)]);
  const visible = [...SYSTEM, ...PROJECT, ...files.map(([, path]) => path)];
  const flags = [
    ["--unshare-all", "--unshare-user", "--uid", "1000", "--gid", "1000"],
    ["--die-with-parent", "--new-session", "--proc", "/proc", "--dev", "/dev"],
    ["--tmpfs", "/tmp", "--tmpfs", "/home/agent", "--chdir", "/home/agent"],
    ...visible.map((path) => ["--ro-bind-try", path, path]),
    ...Object.keys(ETC).map((name) => ["--ro-bind", join(etc, name), `/etc/${name}`]),
    ...files.map(([name, path]) => ["--symlink", path, `/programs/${name}`]),
  ];
  return spawnSync("bwrap", [...flags.flat(), ...command], {
    env: { HOME: "/home/agent", PATH: "/programs:/usr/bin:/bin" },
    encoding: "utf8",
    stdio: ["ignore", "pipe", "pipe"],
    timeout: 280_000,
  });
}
