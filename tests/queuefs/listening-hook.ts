/**
 * Loaded before the program: makes a file named after each signal in `$LISTENING_DIR` once the program listens for it.
 * `SigCgt` in /proc can't tell: Deno catches SIGINT, SIGTERM and SIGHUP together from the first listener on.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";

const on = process.on.bind(process);
process.on = (name: string, listener: () => void) => {
  on(name, listener);
  if (name.startsWith("SIG")) writeFileSync(join(process.env.LISTENING_DIR!, name), "");
  return process;
};
