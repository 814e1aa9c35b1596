/** Where an agent's checks run. */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { checkoutsOf, checkoutsPlace } from "../../../src/landing/checks/checkouts/checkouts.ts";
import type { Agent } from "./agent.ts";
import type { TestOrigin } from "./origin.ts";

/** As the clone knows it from the last check. */
export const checkoutOf = ({ dir }: Agent): string =>
  dirname(readFileSync(join(dir, ".git/worktrees/verify/gitdir"), "utf8").trim());

/** Before the first. */
export function checkoutToBe({ dir, state }: Agent, { url }: TestOrigin): string {
  const clone = { commonDir: join(dir, ".git"), workTree: dir };
  return join(
    checkoutsOf(checkoutsPlace({ repository: clone, clone, state }), clone, url),
    "verify",
  );
}
