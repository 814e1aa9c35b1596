/**
 * A command that exits 0 after its process group was signalled may have done half of its work, so it runs again. One that is
 * signalled twice in a row does that itself, as with `kill 0`. The checkout remembers this until the command passes without a signal.
 */
import fs from "node:fs";
import { join } from "node:path";
import { hash } from "../../../platform/hash.ts";
import type { CommandResult } from "../../../platform/process/process.ts";
import { quietly } from "../../../platform/quietly.ts";

/** Ends an attempt whose last command must not count as passed. */
export class Signalled extends Error {}

/** Returns a function that judges each result of one run, and throws {@link Signalled}. */
export function watchSignals(gitDir: string): (command: string, result: CommandResult) => void {
  const signalled = new Set<string>();
  return (command, { exit, wasSignalled }) => {
    if (exit !== 0) return;
    const mark = join(gitDir, `agentq-signals-itself-${hash("sha256", command).slice(0, 16)}`);
    if (!wasSignalled) quietly(() => fs.rmSync(mark, { force: true }));
    else if (signalled.has(command)) quietly(() => fs.writeFileSync(mark, ""));
    else if (!fs.existsSync(mark)) {
      signalled.add(command);
      throw new Signalled(`running again, because this command was signalled: ${command}`);
    }
  };
}
