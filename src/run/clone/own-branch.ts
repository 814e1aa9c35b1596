/** Many hooks forbid commits or pushes on the shared branch. A job that meets one commits on a branch of its own. */
import fs from "node:fs";
import { join } from "node:path";
import { isAgentqError } from "../../errors.ts";
import { configText } from "../../git/config/config-file.ts";
import { setSymbolicRef, updateRef } from "../../git/refs/ref-update.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { inClone, ownBranchOf } from "./clones.ts";

const HEADS = "refs/heads/";

const isRefusal = (error: unknown): boolean =>
  isAgentqError(error) && ["pre-commit", "pre-push"].includes(String(error.details?.hook));

/** Returns the ref that HEAD has left, or null if it was on no shared branch. */
function leaveSharedBranch(directory: string, name: string): string | null {
  const ref = HEADS + name;
  return inClone(directory, (clone) => {
    const { oid, branch } = clone.head();
    const tracked = clone.config.get(`branch.${branch?.slice(HEADS.length)}.merge`);
    if (oid === null || !tracked || tracked !== branch || clone.refs.get(ref)) return null;
    updateRef(clone, { ref, new: oid, message: "branch: Created from HEAD" });
    setSymbolicRef(clone, "HEAD", ref);
    if (clone.config.get(`branch.${name}.merge`)) return tracked;
    const settings = [
      { key: `branch.${name}.remote`, value: "origin" },
      { key: `branch.${name}.merge`, value: tracked },
      // A plain `git push` then fails with the words of the `pushurl`, and not with git's own advice.
      { key: "push.default", value: "upstream" },
    ];
    const file = join(clone.gitDir, "config");
    writingTo(file, () => fs.appendFileSync(file, settings.map(configText).join("")));
    return tracked;
  });
}

/**
 * Repeats a commit that the hook refuses, on the job's own branch. HEAD stays there only if the hook then agrees.
 * @throws what `commit` throws, and the first refusal if there are two
 */
export async function onAllowedBranch<T>(
  directory: string,
  id: string,
  commit: () => Promise<T>,
): Promise<T> {
  try {
    return await commit();
  } catch (first) {
    const name = ownBranchOf(id);
    const shared = isRefusal(first) ? leaveSharedBranch(directory, name) : null;
    if (shared === null) throw first;
    return await commit().catch((second: unknown) => {
      if (!isRefusal(second)) throw second;
      inClone(directory, (clone) => {
        setSymbolicRef(clone, "HEAD", shared);
        updateRef(clone, { ref: HEADS + name, new: null });
      });
      throw first;
    });
  }
}
