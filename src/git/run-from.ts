/** Git runs ssh, credential helpers and askpass at the top of the work tree, wherever it was called. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";

/** The option that starts a program in `base`. A clone that was removed doesn't keep it from starting. */
export function runFrom(base: string): { cwd?: string } {
  return existsSync(base) ? { cwd: base } : {};
}

/** A program as it is found from `base`; a bare name is left to PATH. */
export function programFrom(base: string, program: string): string {
  return program.includes("/") ? resolve(base, program) : program;
}
