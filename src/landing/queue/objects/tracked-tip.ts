import { orElse } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";

/** The value of a remote-tracking ref. A broken one counts as absent, because the origin can be asked instead. */
export function trackedTip({ refs }: Repository, ref: string): Oid | null {
  return orElse(null, () => refs.get(ref), "repository-corrupt");
}
