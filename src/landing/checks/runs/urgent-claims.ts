/**
 * A process whose urgent ticket waits for a job slot keeps a file in `<state>/runs/urgent`. Other runs in the
 * state directory do not take a slot meanwhile. A claim that is not renewed expires.
 */
import fs from "node:fs";
import { join } from "node:path";
import { namesIn } from "../../../git/files.ts";
import { randomBytes } from "../../../platform/hash.ts";
import { quietly } from "../../../platform/quietly.ts";

const VALID_MS = 15_000;

export interface UrgentClaims {
  /** Makes or renews the claim of this process. */
  claim(): void;
  withdraw(): void;
  /** Whether another process has a claim. */
  isClaimed(): boolean;
}

export function urgentClaims(state: string): UrgentClaims {
  const directory = join(state, "runs", "urgent");
  const own = join(directory, randomBytes(8).toString("hex"));
  let hasClaimed = false;

  function isValid(path: string): boolean {
    const modified = fs.statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? -Infinity;
    return Math.abs(Date.now() - modified) < VALID_MS;
  }

  const others = (): string[] =>
    namesIn(directory).map((name) => join(directory, name)).filter((path) => path !== own);

  return {
    claim() {
      hasClaimed = quietly(() => {
        fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
        fs.writeFileSync(own, "\n", { mode: 0o600 });
      });
      for (const path of others()) if (!isValid(path)) quietly(() => fs.unlinkSync(path));
    },
    withdraw() {
      if (hasClaimed) quietly(() => fs.unlinkSync(own));
      hasClaimed = false;
    },
    isClaimed: () => others().some(isValid),
  };
}
