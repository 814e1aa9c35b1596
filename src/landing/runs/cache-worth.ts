/** How much time a checkout's caches save. Stopping a check can cost them: see cache-state.ts. */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { quietly } from "./locks.ts";
import { readJson } from "./state-files.ts";
import type { RunVerdict } from "./types.ts";

/** The last run without the caches, and the last one with them. */
const timesSchema = z.object({ coldMs: z.optional(z.number()), warmMs: z.optional(z.number()) });

const MAX_RATIO = 2;

const pathIn = (gitDir: string): string => join(gitDir, "agentq-run-times");

export function noteRunTime(
  gitDir: string,
  { verify, failed, usedCache, reused }: RunVerdict,
): void {
  if (verify === null || reused || usedCache && failed) return;
  const times = readJson(pathIn(gitDir), timesSchema) ?? {};
  // A failed run may have ended early.
  if (failed) times.coldMs = Math.max(times.coldMs ?? 0, verify.ms);
  else times[usedCache ? "warmMs" : "coldMs"] = verify.ms;
  quietly(() => {
    fs.rmSync(pathIn(gitDir), { force: true, recursive: true });
    fs.writeFileSync(pathIn(gitDir), JSON.stringify(times));
    // The folder's mode reflects core.sharedRepository.
    fs.chmodSync(pathIn(gitDir), fs.statSync(gitDir).mode & 0o666);
  });
}

/** False until the checkout has had both kinds of run. */
export function isColdRunMuchSlower(gitDir: string): boolean {
  const { coldMs = 0, warmMs = Infinity } = readJson(pathIn(gitDir), timesSchema) ?? {};
  return coldMs > MAX_RATIO * warmMs;
}
