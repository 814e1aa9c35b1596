/** Explains why a run installs although an installation exists. It only reads, and decides nothing about the run. */
import { dirname, join } from "node:path";
import { namesIn } from "../../../git/files.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { cacheRule } from "../../settings/cache.ts";
import { FIRST_CHECKOUT } from "../checkouts/checkout-name.ts";
import { ADDRESS_TRAIT } from "../checkouts/setup-environment.ts";
import { describeChanges, differences, type Traits } from "../checkouts/traits.ts";
import { isIntact, readSeals } from "../installs/seal.ts";
import { type PastUse, readUseRecord } from "./handover.ts";
import {
  conditionsOf,
  type Miss,
  missOf,
  parseReceipt,
  PLACE_TRAIT,
  type WantedSetup,
} from "./setup-receipt.ts";

/** What the next run in a checkout will do. `miss` is null if no installation is known. */
export type Forecast =
  | { readonly installs: false }
  | { readonly installs: true; readonly miss: Miss | null };

/**
 * @param traits those of the run's `SetupEnvironment`
 * @param checkout each run copies its `localFiles` in again. Unless it `isClean`, only its caches will stay.
 */
export function forecastSetup(
  wanted: WantedSetup,
  past: PastUse,
  traits: Traits,
  { localFiles, isClean }: { readonly localFiles: readonly string[]; readonly isClean: boolean },
): Forecast {
  const { record, isTrusted } = past;
  const receipt = parseReceipt(record?.ended?.setup);
  if (!isTrusted || receipt === null || record?.ended?.caches === "interrupted") {
    const why = whyUnusable(past, traits) ?? whyElsewhere(wanted, past, traits);
    return { installs: true, miss: why === null ? null : { why } };
  }
  const files = openWorkTree(wanted.path);
  const isCache = cacheRule(wanted.check.cache);
  const miss = missOf(receipt, wanted, (path) => {
    if (localFiles.some((one) => `${one}/`.startsWith(`${path}/`))) return true;
    const isDirectory = files.glance(path)?.isDirectory();
    if (isDirectory === undefined) return false;
    return isClean || isCache({ path, isDirectory, isIgnored: true }, files);
  });
  return miss === null ? { installs: false } : { installs: true, miss };
}

/** Why `install` would install afresh although the receipt holds. It looks at every installed file. */
export function missOfSeals(checkout: string): Miss | null {
  const { byName, writtenMs } = readSeals(checkout);
  const seals = Object.values(byName).filter((seal) => seal !== undefined);
  const why = seals.find(({ whyAgain }) => whyAgain)?.whyAgain;
  if (why !== undefined) return { why, isUnavoidable: true };
  const files = openWorkTree(checkout);
  return seals.length > 0 && seals.every((seal) => isIntact({ files }, seal, writtenMs))
    ? null
    : { why: "the installation has changed since the last install" };
}

function whyUnusable({ record, isTrusted }: PastUse, traits: Traits): string | null {
  if (record === null) return null;
  const changed = differences(record.traits ?? traits, traits);
  if (!isTrusted) return changed.length > 0 ? describeChanges(changed) : null;
  const isUnfinished = record.ended === undefined || record.ended.caches === "interrupted";
  return isUnfinished ? "the last run in its checkout did not finish" : null;
}

/** Looks for the installation that this clone used last, and then for the most similar one of the same project. */
function whyElsewhere(
  wanted: WantedSetup,
  { record, own }: PastUse,
  traits: Traits,
): string | null {
  if (record !== null) return null;
  if (own !== null && ADDRESS_TRAIT in own.traits) {
    const changed = differences(own.traits, traits);
    if (changed.length > 0) return describeChanges(changed);
    return own.path === wanted.path
      ? `its checkout, ${own.path}, is gone, or a mount hides it`
      : `the checkouts have moved from ${dirname(dirname(own.path))}`;
  }
  const conditions = conditionsOf(wanted);
  const pool = dirname(wanted.path);
  const place = dirname(pool);
  const others = namesIn(place).flatMap((one) => {
    const name = namesIn(join(place, one)).find((name) => FIRST_CHECKOUT.test(name));
    if (name === undefined) return [];
    const other = readUseRecord(join(place, one, name));
    if (!other?.traits || join(place, one, name) === wanted.path) return [];
    const receipt = parseReceipt(other.ended?.setup);
    // A run in progress has no receipt beside its checkout.
    if (join(place, one) === pool) return [[]];
    if (receipt === null) return [];
    const isSameProject = other.traits[ADDRESS_TRAIT] === traits[ADDRESS_TRAIT] ||
      differences(receipt.conditions, conditions).every((trait) => trait === PLACE_TRAIT);
    const changed = differences(other.traits, traits);
    return isSameProject && changed.length > 0 ? [changed] : [];
  });
  const [nearest] = others.sort((a, b) => a.length - b.length);
  if (nearest === undefined) return null;
  return nearest.length > 0 ? describeChanges(nearest) : "another run is using the first checkout";
}
