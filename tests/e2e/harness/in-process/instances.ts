/**
 * Gives each test file its own instance of agentq's modules. Only the engine's compiled code is shared, so no variable
 * or cache of a module reaches the next file.
 */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import process from "node:process";
import { runInThisContext } from "node:vm";

/** A command's spare pipes have no name, and only its own instance knows their descriptors. */
const HARMLESS_DESCRIPTOR = /^anon_inode:\[(event|timer)|^\/dev\/|\/agentq-pipes-.* \(deleted\)$/;

function openFiles(): string[] {
  return readdirSync("/proc/self/fd").flatMap((descriptor) => {
    try {
      return readlinkSync(`/proc/self/fd/${descriptor}`);
    } catch {
      // This one listed the directory.
      return [];
    }
  }).filter((target) => !HARMLESS_DESCRIPTOR.test(target)).sort();
}

/** Describes what a command can change in this process, and discarding its instance does not undo. */
export const processState = (): string =>
  JSON.stringify({
    cwd: process.cwd(),
    umask: process.umask(),
    timeZone: new Date(0).toString(),
    // The runtime duplicates standard error when it is first used.
    openFiles: [...new Set(openFiles())],
  });

/** Reads the output of bundle.ts, and returns the function that makes an instance of it. */
export function loadBundle(path: string) {
  const code = readFileSync(path, "utf8");
  const withTimers = runInThisContext(`(setTimeout, setInterval) =>\n${code}`, { filename: path });

  return function createInstance() {
    const globals = new Set(Reflect.ownKeys(globalThis));
    const listeners = new Set(process.eventNames().flatMap((name) => process.rawListeners(name)));
    const timers = [];
    let isDiscarded = false;
    const tracked = (start) => (...args) => {
      const timer = start(...args);
      if (isDiscarded) clearTimeout(timer);
      else timers.push(timer);
      return timer;
    };

    /** Stops the instance's timers for good, and removes its listeners and its global variables. */
    function discard(): void {
      isDiscarded = true;
      for (const timer of timers) clearTimeout(timer);
      for (const name of process.eventNames()) {
        for (const one of process.rawListeners(name)) {
          if (!listeners.has(one)) process.off(name, one);
        }
      }
      for (const name of Reflect.ownKeys(globalThis)) {
        if (!globals.has(name)) delete globalThis[name];
      }
    }

    const module = { exports: {} };
    const evaluate = withTimers(tracked(setTimeout), tracked(setInterval));
    evaluate(module.exports, createRequire(path), module, path, dirname(path));
    return { ...module.exports, discard };
  };
}
