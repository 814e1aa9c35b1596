/** Finds the detached processes that a test's agent has left. */
import fs from "node:fs";
import { until } from "./scenario.ts";

export function processesOf(home: string, argument = "--internal-waiter"): number[] {
  return fs.readdirSync("/proc").filter((pid) => {
    try {
      return /^\d+$/.test(pid) &&
        fs.readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(argument) &&
        fs.readFileSync(`/proc/${pid}/environ`, "utf8").split("\0").includes(`HOME=${home}`);
    } catch {
      return false;
    }
  }).map(Number);
}

export const untilWaitersEnd = (home: string) =>
  until("the waiters to end", () => processesOf(home).length === 0, 240);
