/** Reads files in the state directory that another process may be writing or removing. */
import fs from "node:fs";
import type * as z from "zod/mini";
import { attempt } from "../../../errors.ts";
import { readRegularFile } from "../../../git/files.ts";

export function readJson<T>(path: string, schema: z.ZodMiniType<T>): T | null {
  return attempt(() => schema.parse(JSON.parse(fs.readFileSync(path, "utf8")))) ?? null;
}

/** Null unless it is a readable regular file. */
export const readText = (path: string): string | null => readRegularFile(path)?.toString() ?? null;
