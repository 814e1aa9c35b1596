/** Finds the checkouts of a project that have a sealed installation on this machine, whichever clone has made it. */
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { attempt } from "../../../../errors.ts";
import { namesIn } from "../../../../git/files.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { checkoutName } from "../../../checks/checkouts/checkout-name.ts";
import { checkoutsPlace } from "../../../checks/checkouts/checkouts.ts";
import { addressOf } from "../../../checks/checkouts/shared-pool.ts";
import { sealPath } from "../../../checks/installs/seal.ts";

export function sealedCheckouts(
  clone: Repository,
  { state, url }: { readonly state: string | null; readonly url: string | null },
): string[] {
  if (url === null) return [];
  // Another call may have named the same state directory, or left it to the default.
  const places = [true, false].flatMap((isDefaultState) => {
    const place = checkoutsPlace({ repository: clone, clone, state, isDefaultState });
    return [place, ...place.nested ? [place.nested] : []];
  });
  const pools = places.flatMap(({ directory, isShared }) =>
    isShared ? namesIn(directory).map((name) => join(directory, name)) : [directory]
  );
  const isSealed = (checkout: string): boolean =>
    attempt(() => fs.statSync(sealPath(checkout)).uid === process.geteuid?.()) ?? false;
  return [...new Set(pools)].flatMap((pool) => {
    const isOwn = new RegExp(`^${checkoutName(pool, addressOf(url))}(-\\d+)?$`);
    return namesIn(pool).filter((name) => isOwn.test(name)).map((name) => join(pool, name));
  }).filter(isSealed);
}
