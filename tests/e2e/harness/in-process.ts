/**
 * Runs agentq's commands in this process, which spares each the start of a runtime. They still go through the command
 * line's parser and printers, because the models obey hints as they are printed. Only one may run at a time.
 */
import os from "node:os";
import process from "node:process";
import { runCommandLine } from "../../../cli/run.ts";
import "../../helpers/inline-digest.ts";
import { current } from "./in-process/current.ts";
import { replaceEnvironment } from "./in-process/environment.ts";
import "./in-process/mocks.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

// Bun reads HOME only once.
os.homedir = () => process.env.HOME;

/** A detached waiter costs a second, so `submit --background` leaves one only `withWaiters`. */
export async function runInProcess(args: string[], { cwd, env, withWaiters, onOutput }) {
  const before = { argv: process.argv, cwd: process.cwd(), env: { ...process.env } };
  const listeners = SIGNALS.flatMap((signal) => process.listeners(signal));
  Object.assign(current, { stdout: "", stderr: "", withWaiters, onOutput });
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
