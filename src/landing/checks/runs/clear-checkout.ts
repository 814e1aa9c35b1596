/** Empties a checkout that cannot be restored, so that no file of an earlier check reaches the next. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { emptyWorktree, isWorktree } from "../../../git/worktree/worktree-empty.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { isUnwritable, recordSetAside, setAside } from "../checkouts/unremovable.ts";
import { writeCacheState } from "./cache-state.ts";
import type { Checkout } from "./checkout-state.ts";
import { forgetSetup } from "./setup-receipt.ts";

/**
 * The caller holds the checkout. A process may die at any point: the caches are marked first, and the next run
 * attaches a checkout that is missing or empty.
 * @returns whether anything had to be set aside
 * @throws `io-error`
 */
export function clearCheckout({ path, gitDir }: Checkout, state: string | null): boolean {
  if (!isWorktree(path)) return false;
  writeCacheState(gitDir, "interrupted");
  forgetSetup(gitDir);
  emptyWorktree(path);
  const hasMoved = writingTo(path, () => moveRemains(path));
  if (hasMoved) recordSetAside(state, [dirname(path)]);
  return hasMoved;
}

/** The checkout keeps its directory if possible, because a running container may have mounted it. */
function moveRemains(path: string): boolean {
  const remains = fs.readdirSync(path).filter((name) => name !== ".git")
    .map((name) => join(path, name));
  if (![path, ...remains].some(isUnwritable)) {
    return remains.filter((one) => setAside(one, dirname(path))).length > 0;
  }
  const pointer = fs.readFileSync(join(path, ".git"));
  if (!setAside(path)) return false;
  fs.mkdirSync(path);
  fs.writeFileSync(join(path, ".git"), pointer);
  return true;
}
