/**
 * Runs agentq's commands in this process, which spares each the start of a runtime. They still go through the command
 * line's parser and printers, because the models obey hints as they are printed. Only one may run at a time.
 */
import { Buffer } from "node:buffer";
import os from "node:os";
import process from "node:process";
import { mock } from "bun:test";
import * as output from "../../../cli/output/write.ts";
import { runCommandLine } from "../../../cli/run.ts";
import * as self from "../../../src/platform/process/self.ts";
import { binary } from "../../e2e/harness/agent.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
let [stdout, stderr] = ["", ""];

mock.module("../../../cli/output/write.ts", () => ({
  ...output,
  writeOut: (text) => void (stdout += Buffer.from(text)),
  writeErr: (text) => void (stderr += text),
  writeError: (text) => void (stderr += text),
  isOutputComplete: () => stdout !== "",
}));
// Checks run in detached processes, and the binary starts sooner than the source does.
// Only the stories that run through the binary have detached waiters, each of which costs a second.
mock.module("../../../src/platform/process/self.ts", () => ({
  ...self,
  helperCommand: (argument) => argument === self.WAITER_ARGUMENT ? null : [binary(), argument],
}));
// Bun reads HOME only once.
os.homedir = () => process.env.HOME;

function replaceEnvironment(env): void {
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
}

export async function runInProcess(args: string[], { cwd, env }) {
  const before = { cwd: process.cwd(), env: { ...process.env } };
  const listeners = SIGNALS.flatMap((signal) => process.listeners(signal));
  [stdout, stderr] = ["", ""];
  process.chdir(cwd);
  replaceEnvironment(env);
  try {
    const status = await runCommandLine(args);
    return { status, text: stderr + stdout };
  } finally {
    process.chdir(before.cwd);
    replaceEnvironment(before.env);
    for (const signal of SIGNALS) {
      for (const one of process.listeners(signal)) {
        if (!listeners.includes(one)) process.off(signal, one);
      }
    }
  }
}
