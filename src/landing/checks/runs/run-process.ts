/**
 * The process of a detached run. It reads its assignment from standard input, because that holds secrets,
 * and exits when the outcome is recorded. It never writes to the origin.
 */
import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { quietly } from "../../../platform/quietly.ts";
import { type Assignment, supervise } from "./supervise.ts";

/** @returns the exit code */
export async function runDetached(): Promise<number> {
  const stop = new AbortController();
  for (const name of ["SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT"]) {
    process.on(name, () => stop.abort());
  }
  let assignment: Assignment;
  try {
    assignment = JSON.parse(Buffer.from(readFileSync(0)).toString());
  } catch {
    // The caller died before it had handed the run over.
    return 2;
  }
  const { launcher } = assignment;
  if (launcher !== undefined) quietly(() => process.kill(launcher, "SIGKILL"));
  const { outcome, isStored } = await supervise(assignment, { signal: stop.signal });
  return outcome === null || isStored ? 0 : 1;
}

// Node 20 has no `import.meta.main`.
if (import.meta.main ?? process.argv[1] === import.meta.filename) process.exit(await runDetached());
