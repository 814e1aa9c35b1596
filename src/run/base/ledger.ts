/** Keeps the costs of a run on disk until it ends. So a ledger whose process is gone is that of a run that has died. */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { attempt } from "../../errors.ts";
import { namesIn, readText } from "../../git/files.ts";
import { replaceFileDurable, writingTo } from "../../platform/fs/durable.ts";
import { hash, randomBytes } from "../../platform/hash.ts";
import { isProcessAlive, processIdentity } from "../../platform/process/host.ts";
import { identitySchema } from "../../platform/process/identity-schema.ts";
import { quietly } from "../../platform/quietly.ts";
import { type Cost, DAY_MS } from "../rules/run-end.ts";

const ledgerSchema = z.object({ owner: identitySchema, costs: z.array(z.nullable(z.number())) });

const isOfThisNight = (path: string): boolean =>
  Date.now() - (attempt(() => fs.statSync(path).mtimeMs) ?? 0) <= DAY_MS;

export interface Ledger {
  /** The costs of the runs on the same queues that have died in this night. */
  readonly inherited: readonly Cost[];
  write(costs: readonly Cost[]): void;
  /** The run has ended in order, so the next one gets a whole budget. */
  remove(): void;
}

/** @param queues names the backend and its queues */
export function openLedger(directory: string, queues: readonly string[]): Ledger {
  const folder = join(directory, "spending");
  const prefix = hash("sha256", JSON.stringify(queues.toSorted())).slice(0, 16);
  const own = join(folder, `${prefix}-${randomBytes(8).toString("hex")}.json`);
  const dead = namesIn(folder).filter((name) => name.startsWith(prefix) && name.endsWith(".json"))
    .map((name) => join(folder, name)).flatMap((path) => {
      const ledger = attempt(() => ledgerSchema.parse(JSON.parse(readText(path) ?? "")));
      // Nothing proves a death after a reboot, so a doubtful ledger counts.
      return ledger && isProcessAlive(ledger.owner) !== "alive" ? [{ path, ...ledger }] : [];
    });
  return {
    inherited: dead.filter(({ path }) => isOfThisNight(path)).flatMap(({ costs }) => costs),
    write(costs) {
      writingTo(folder, () => fs.mkdirSync(folder, { recursive: true, mode: 0o700 }));
      replaceFileDurable(own, JSON.stringify({ owner: processIdentity(), costs }));
    },
    remove() {
      for (const path of [own, ...dead.map(({ path }) => path)]) quietly(() => fs.rmSync(path));
    },
  };
}
