/** Says which checkouts of a pool a run should try first. That only saves time: the run itself judges the receipt. */
import fs from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../errors.ts";
import { namesIn } from "../../../git/files.ts";
import { ownBuildFolders } from "../checkouts/build-folders.ts";
import type { SetupEnvironment } from "../checkouts/setup-environment.ts";
import { differences } from "../checkouts/traits.ts";
import { pastUseOf } from "./handover.ts";
import {
  missOf,
  parseReceipt,
  PLACE_TRAIT,
  type Receipt,
  type WantedSetup,
} from "./setup-receipt.ts";

export interface PoolOfRun {
  /** The real path of the pool. */
  readonly directory: string;
  /** The name of its first checkout. */
  readonly name: string;
  /** See `pastUseOf`. */
  readonly environment: SetupEnvironment | null;
  readonly clone: string | null;
}

/** The checkouts whose last run has ended, in the pool's order. */
function idleCheckouts({ directory, name }: PoolOfRun): string[] {
  const record = new RegExp(`^(${name}(?:-\\d+)?)\\.json$`);
  return namesIn(directory).flatMap((file) => record.exec(file)?.[1] ?? [])
    .sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
}

function receiptOf({ directory, environment, clone }: PoolOfRun, name: string): Receipt | null {
  const { record, isTrusted } = pastUseOf(join(directory, name), environment, clone);
  const isUsable = isTrusted && record?.ended?.caches !== "interrupted";
  return isUsable ? parseReceipt(record?.ended?.setup) : null;
}

/**
 * The idle checkouts in which the setup has run with the inputs of a commit, or all that hold one and the same installation.
 * @param listTracked lists the commit's files. It is called only if the installations differ.
 */
export async function installedCheckouts(
  pool: PoolOfRun,
  check: WantedSetup["check"],
  listTracked: () => Promise<WantedSetup["tracked"]>,
): Promise<string[]> {
  const filled = idleCheckouts(pool).flatMap((name) => {
    const receipt = receiptOf(pool, name);
    return receipt === null ? [] : [{ name, receipt }];
  });
  const areAlike = filled.every(({ receipt }) =>
    differences(receipt.conditions, filled[0]!.receipt.conditions)
      .every((trait) => trait === PLACE_TRAIT)
  );
  if (areAlike) return filled.map(({ name }) => name);
  const tracked = await listTracked();
  const buildFolders = Object.keys(await ownBuildFolders(pool.directory, process.env));
  return filled.filter(({ name, receipt }) => {
    const wanted = { check, path: join(pool.directory, name), tracked, buildFolders };
    return missOf(receipt, wanted, () => true) === null;
  }).map(({ name }) => name);
}

/** The idle checkouts, beginning with the one whose run has ended last. */
export function recentCheckouts(pool: PoolOfRun): string[] {
  const endOf = (name: string): number =>
    attempt(() => fs.statSync(join(pool.directory, `${name}.json`)).mtimeMs) ?? 0;
  return idleCheckouts(pool).sort((a, b) => endOf(b) - endOf(a));
}
