/** Reads files in the state directory that another process may be writing or removing. */
import fs from "node:fs";
import type * as z from "zod/mini";

export function namesIn(directory: string): string[] {
  try {
    return fs.readdirSync(directory);
  } catch {
    return [];
  }
}

export function readJson<T>(path: string, schema: z.ZodMiniType<T>): T | null {
  try {
    return schema.parse(JSON.parse(fs.readFileSync(path, "utf8")));
  } catch {
    return null;
  }
}

export function readText(path: string): string | null {
  try {
    // A check may have left a FIFO, and reading that would block forever.
    return fs.statSync(path).isFile() ? fs.readFileSync(path, "utf8") : null;
  } catch {
    return null;
  }
}
