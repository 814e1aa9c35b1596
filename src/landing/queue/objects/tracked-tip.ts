import { isAgentqError } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";

/** The value of a remote-tracking ref. A broken one counts as absent, because the origin can be asked instead. */
export function trackedTip({ refs }: Repository, ref: string): Oid | null {
  try {
    return refs.get(ref);
  } catch (error) {
    if (!isAgentqError(error, "repository-corrupt")) throw error;
    return null;
  }
}
