/** Kills a lander that holds the queue's lock, and has another process land its ticket. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { systemClock } from "../../../src/platform/clock.ts";
import { selfCommand } from "../../../src/platform/process/self.ts";
import { shellWord } from "../../../src/platform/process/shell-word.ts";
import { agentq, environmentOf, makeOrigin } from "../scratch-agents.ts";

/** How long a slow device may take for one step, in seconds. */
const PATIENCE = 60;
const LONG_LEASE = 3600;
const SHORT_LEASE = 6;
const SHORT_WAIT = SHORT_LEASE / 2;

type Call = (agent: string, ...args: string[]) => Promise<Record<string, unknown>>;

export async function testLocalTakeover(directory: string, signal: AbortSignal): Promise<string> {
  const call = await killLander(directory, LONG_LEASE, signal);
  const { outcome } = await call("ada", "wait", "0", "--wait-timeout", `${PATIENCE}`);
  assert(outcome === "landed", `the ticket of a killed lander is ${outcome}`);
  return "one that was killed here was replaced without waiting for its lease";
}

export async function testShortWaits(directory: string, signal: AbortSignal): Promise<string> {
  const call = await killLander(directory, SHORT_LEASE, signal);
  // Ben has his own state directory, so to him the lander ran on another machine.
  await call("ben", "clone", join(directory, "origin.git"), "ben");
  const limits = ["--lease-ttl", `${SHORT_LEASE}`, "--wait-timeout", `${SHORT_WAIT}`];
  let outcome: unknown = "queued";
  for (let waited = 0; outcome === "queued" && waited < PATIENCE; waited += SHORT_WAIT) {
    ({ outcome } = await call("ben", "wait", "0", "--poll", "0.3", ...limits));
  }
  assert(outcome === "landed", `after many short waits, the ticket is ${outcome}`);
  return "short waits added up, and replaced a lander that died elsewhere";
}

/** Has Ada submit ticket 0, and kills her process during the check. */
async function killLander(directory: string, lease: number, signal: AbortSignal): Promise<Call> {
  const at = (name: string): string => join(directory, name);
  const call: Call = async (agent, ...args) => {
    const cwd = args[0] === "clone" ? directory : at(agent);
    return (await agentq(directory, cwd, agent, signal, args)).document;
  };
  async function holdsLock(): Promise<boolean> {
    const { lock } = await call("ada", "status");
    return Boolean((lock as { holder: string | null } | null)?.holder);
  }

  makeOrigin(at("origin.git"), { "notes.txt": "first\n" });
  await call("ada", "clone", at("origin.git"), "ada");
  writeFileSync(at("ada/notes.txt"), "second\n");
  writeFileSync(at("gate"), "");
  const [started, gate] = [at("started"), at("gate")].map(shellWord);
  const check = `: >${started}; while [ -e ${gate} ]; do sleep 1; done`;
  const [program, ...leading] = selfCommand();
  const args = ["submit", "-m", "Edit the notes", "--verify-cmd", check, "--lease-ttl", `${lease}`];
  const lander = spawn(program!, [...leading, ...args, "--quiet"], {
    cwd: at("ada"),
    env: environmentOf(directory, "ada"),
    stdio: ["ignore", "ignore", "inherit"],
  });
  const exited = once(lander, "exit");
  try {
    const deadline = systemClock.monotonic() + PATIENCE * 1000;
    while (!existsSync(at("started")) || !await holdsLock()) {
      const isRunning = lander.exitCode === null && lander.signalCode === null;
      assert(isRunning && systemClock.monotonic() < deadline, "the lander did not start its check");
      await Promise.race([systemClock.sleep(100, signal), exited]);
    }
  } finally {
    lander.kill("SIGKILL");
    await exited;
    rmSync(at("gate"));
  }
  return call;
}
