/**
 * Runs a binary on a scratch directory that it sees as /mnt, on a host named `example`. Stored
 * records hold absolute paths, host names and boot ids. This keeps them the same on every machine.
 * Programs in its folder `bin` come first on the path.
 */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { tempDir } from "../helpers/git.ts";
import { commandRuntimeOptions } from "../helpers/runtime-options.ts";
import { needs } from "../helpers/groups.ts";

// The files are copied in and out, because an outbox record also names the mount that its clone is
// on. A bind mount would show the path of the scratch directory there.
const ENTER = `set -e
hostname example
mount --bind "$1" /proc/sys/kernel/random/boot_id
mount -t tmpfs -o mode=700 none /mnt
cp -a "$0/." /mnt
trap 'find "$0" -mindepth 1 -delete && cp -a /mnt/. "$0"' EXIT
cd "/mnt/$2"
shift 2
"$@"`;

/** `boot` is a digit that stands for the boot id. Fixtures are written in boot 0. */
export function makePlace(binary: string, boot: number) {
  needs("namespaces");
  const dir = tempDir();
  const bootId = join(tempDir(), "boot_id");
  writeFileSync(bootId, `00000000-0000-4000-8000-00000000000${boot}\n`);
  const namespaces = ["--user", "--map-root-user", "--mount", "--uts"];
  const enter = (cwd: string) => [...namespaces, "sh", "-c", ENTER, dir, bootId, cwd, binary];
  const env = {
    ...commandRuntimeOptions(),
    PATH: `/mnt/bin:${process.env.PATH}`,
    HOME: "/mnt/home",
    AGENTQ_STATE: "/mnt/state",
  };
  /** Returns the exit code. Unlike `run`, it lets a server in this process answer. */
  const runAsync = async (args: string[]) =>
    (await once(spawn("unshare", [...enter("."), ...args], { env, stdio: "inherit" }), "exit"))[0];
  const run = (
    args: string[],
    { cwd = ".", status = 0, input = "", from = "stdout" } = {},
  ): Buffer => {
    const result = spawnSync("unshare", [...enter(cwd), ...args], { env, input });
    assert.equal(result.status, status, `${args.join(" ")}: ${result.stdout}${result.stderr}`);
    return result[from];
  };
  /** The documents that a command prints with --json, one on each line. */
  const documents = (args: string[], options = {}) =>
    String(run([...args, "--json"], options)).trim().split("\n").map((line) => JSON.parse(line));
  return {
    dir,
    run,
    runAsync,
    documents,
    json: (args, options = {}) => documents(args, options)[0],
  };
}

/** Makes a shell script the program of `--agent claude` in a place. */
export function installClaude(dir: string, script: string): void {
  mkdirSync(join(dir, "bin"), { recursive: true });
  writeFileSync(join(dir, "bin/claude"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}

/** What an agent program sends to `agentq hook` after a tool call in the clone. */
export const HOOK_EVENT = JSON.stringify({ cwd: "/mnt/clone", hook_event_name: "PostToolUse" });

/** The job queue backends that keep files, and the address of each one's fixture. */
export const FILE_BACKENDS = {
  store: "store:/mnt/store",
  v1: "v1:/mnt/v1",
  sqlite: "sqlite:/mnt/queues.db",
  origin: "origin:/mnt/origin.git",
};

/** The pending messages of each job queue fixture, in order. A v1 directory holds only text. */
export function pendingMessages(backend: string): [id: string, data: Buffer][] {
  return [
    ["json", Buffer.from('{"resize":[1,2]}')],
    ["text", Buffer.from('größe "1"\nsecond line')],
    ...backend === "v1" ? [] : [["bytes", Buffer.from([0, 255, 254, 10])]],
  ];
}

/** Resolves the conflict in `lib.js` of the fixtures with a landing base. */
export const resolveMessage = (text: string): string =>
  text.replace(/^<{7}[^]*?^>{7}.*/m, '  return "message limit advice";');
