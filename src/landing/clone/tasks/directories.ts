/** Where a clone's tasks are kept. `status` needs this without the cost of loading the store. */
import { join } from "node:path";
import { hash } from "../../../platform/hash.ts";

/** The usual directory, and the one for a sandbox that makes the git directory read-only. */
export function taskDirectories(
  commonDir: string,
  state: string | null,
): [shared: string, ...fallback: string[]] {
  const shared = join(commonDir, "agentq-tasks");
  return state
    ? [shared, join(state, "clone-tasks", hash("sha256", commonDir).slice(0, 16))]
    : [shared];
}
