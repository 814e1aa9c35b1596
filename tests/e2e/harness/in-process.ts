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
import { binary } from "./agent.ts";

const BINARY = binary();
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** The options and the output of the command that is running. */
let current = { stdout: "", stderr: "" };

function write(stream, data): void {
  current[stream] += Buffer.from(data);
  current.onOutput?.(stream === "stdout" ? 1 : 2, data);
}

mock.module("../../../cli/output/write.ts", () => ({
  ...output,
  writeOut: (data) => write("stdout", data),
  writeErr: (text) => write("stderr", text),
  writeError: (text) => write("stderr", text),
  isOutputComplete: () => current.stdout !== "",
}));
// Checks run in detached processes, and the binary starts sooner than the source does.
mock.module("../../../src/platform/process/self.ts", () => ({
  ...self,
  helperCommand: (argument) =>
    argument === self.WAITER_ARGUMENT && !current.withWaiters ? null : [BINARY, argument],
}));
// Bun reads HOME only once.
os.homedir = () => process.env.HOME;

function replaceEnvironment(env): void {
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
}

/** A detached waiter costs a second, so `submit --background` leaves one only `withWaiters`. */
export async function runInProcess(args: string[], { cwd, env, withWaiters, onOutput }) {
  const before = { argv: process.argv, cwd: process.cwd(), env: { ...process.env } };
  const listeners = SIGNALS.flatMap((signal) => process.listeners(signal));
  current = { stdout: "", stderr: "", withWaiters, onOutput };
  // Errors hide the passwords that they find there.
  process.argv = [...before.argv.slice(0, 2), ...args];
  process.chdir(cwd);
  replaceEnvironment(env);
  try {
    const status = await runCommandLine(args);
    return { status, text: current.stderr + current.stdout };
  } finally {
    current.onOutput = undefined;
    process.argv = before.argv;
    process.chdir(before.cwd);
    replaceEnvironment(before.env);
    for (const signal of SIGNALS) {
      for (const one of process.listeners(signal)) {
        if (!listeners.includes(one)) process.off(signal, one);
      }
    }
  }
}
