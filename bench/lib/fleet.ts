/** A throwaway origin with one clone and one state directory for each simulated machine. */
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { agentq, plainEnv } from "./beside.ts";

export interface Finished {
  readonly code: number | null;
  readonly stderr: string;
  /** Peak resident memory in MB. */
  readonly memory: number;
}

export interface Fleet {
  /** The directory that holds `origin.git`. */
  readonly root: string;
  /** A file in which each run notes its process, the time and its files when it begins, and the first two at its end. */
  readonly timeline: string;
  /** Makes a clone. Its remote is `url`, or the origin on disk. */
  machine(name: string, url?: string): string;
  /** Commits one file on top of the first commit. A bad commit fails the check. */
  commit(clone: string, index: number, isBad: boolean): void;
  /** Starts agentq in a clone. It is stopped after `timeoutMs`. */
  run(
    clone: string,
    args: readonly string[],
    timeoutMs?: number,
    binary?: string,
  ): Promise<Finished>;
  /** How many times the check has started. */
  runs(): number;
  /** The indexes of the commits that are on the branch. */
  landed(): number[];
  remove(): void;
}

/**
 * @param settings the keys of agentq.json, or "init" for those that `agentq init` writes
 * @param seconds how long the required check sleeps; 0 for a branch without checks
 * @param changes replace settings that `init` writes
 */
export function createFleet(
  settings: object | "init",
  seconds: number,
  { oneMachine = false, ...changes }: {
    oneMachine?: boolean;
    retries?: number;
    requires?: string;
  } = {},
): Fleet {
  const root = mkdtempSync(join(tmpdir(), "agentq-fleet-"));
  const env = plainEnv(root);
  const [origin, seed, log] = [join(root, "origin.git"), join(root, "seed"), join(root, "runs")];
  const git = (cwd: string, ...args: string[]): string =>
    execFileSync("git", args, { cwd, env, encoding: "utf8" }).trim();
  const timeline = join(root, "timeline");
  const note = `echo >> ${timeline} $$ $(date +%s.%N)`;
  const verify = seconds > 0
    ? [`echo >> ${log}; ${note} change-*; sleep ${seconds}; ${note}; ! grep -qs bad change-*`]
    : [];
  writeFileSync(log, "");
  mkdirSync(seed);
  git(root, "init", "-q", "--bare", "-b", "main", origin);
  git(seed, "init", "-q", "-b", "main");
  git(seed, "remote", "add", "origin", origin);
  const config = join(seed, "agentq.json");
  if (settings === "init") {
    execFileSync(agentq, ["init", "--verify-cmd", ...verify], { cwd: seed, env });
    const written = JSON.parse(readFileSync(config, "utf8"));
    const { retries = written.retries, requires = written.requires } = changes;
    writeFileSync(config, JSON.stringify({ ...written, retries, requires }));
  } else writeFileSync(config, JSON.stringify({ verify, ...settings }));
  git(seed, "add", ".");
  git(seed, "commit", "-qm", "base");
  git(seed, "push", "-q", "origin", "main");
  git(origin, "config", "uploadpack.allowFilter", "true");
  const base = git(seed, "rev-parse", "HEAD");
  return {
    root,
    timeline,
    machine(name, url) {
      git(root, "clone", "-q", origin, name);
      if (url) git(join(root, name), "remote", "set-url", "origin", url);
      return join(root, name);
    },
    commit(clone, index, isBad) {
      git(clone, "reset", "-q", "--hard", base);
      writeFileSync(join(clone, `change-${index}`), `${isBad ? "bad" : "good"} ${index}\n`);
      git(clone, "add", ".");
      git(clone, "commit", "-qm", `change ${index}`);
    },
    run: (clone, args, timeout = 1_200_000, binary = agentq) =>
      new Promise((resolve) => {
        const child = spawn(binary, [...args], {
          cwd: clone,
          env: { ...env, AGENTQ_STATE: oneMachine ? join(root, "state") : `${clone}-state` },
          stdio: ["ignore", "ignore", "pipe"],
          timeout,
        });
        let [stderr, memory] = ["", 0];
        const sampler = setInterval(() => memory = peakMemory(child.pid!) ?? memory, 500);
        child.stderr.on("data", (chunk) => stderr += chunk);
        child.on("close", (code) => {
          clearInterval(sampler);
          resolve({ code, stderr, memory });
        });
      }),
    runs: () => readFileSync(log).length,
    landed: () =>
      [...git(origin, "ls-tree", "--name-only", "main").matchAll(/change-(\d+)/g)]
        .map(([, index]) => Number(index)).sort((a, b) => a - b),
    remove: () => rmSync(root, { recursive: true, force: true }),
  };
}

function peakMemory(pid: number): number | null {
  try {
    const kib = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
    return kib === undefined ? null : Number(kib) * 1024 / 1e6;
  } catch {
    return null;
  }
}
