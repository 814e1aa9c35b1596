/** Guards against a mistyped branch. Only an empty origin gets a new branch without `--create-branch`. */
import { AgentqError } from "../../../errors.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";

/** How many branches of the origin are named in a hint. */
const NAMED = 6;

/**
 * Passes if the branch exists, its queue exists, or the origin has no branches.
 * @throws `branch-unknown`, with the origin's branches as `details.branches`
 */
export async function assertBranchExists(
  { origin, names }: Queue,
  snapshot: Snapshot,
  signal?: AbortSignal,
): Promise<void> {
  if (snapshot.tip !== null || snapshot.queueHead !== null) return;
  const { refs } = await origin.refs(["refs/heads/"], signal);
  const branches = [...refs.keys()].map((ref) => ref.slice("refs/heads/".length)).sort();
  if (branches.length > 0) throw unknownBranch(names.branchName, origin.url, branches);
}

/** The error for a branch that is not among `branches`, the branches of the repository `where`. */
export function unknownBranch(
  branch: string,
  where: string,
  branches: readonly string[],
): AgentqError {
  const shown = branches.slice(0, NAMED).map((name) => JSON.stringify(name)).join(", ");
  const more = branches.length > NAMED ? `, and ${branches.length - NAMED} more` : "";
  return new AgentqError("branch-unknown", `${where} has no branch ${JSON.stringify(branch)}`, {
    hint:
      `It has ${shown}${more}. Choose one with --branch. To create a new branch from this commit, add --create-branch.`,
    details: { branch, branches: branches.slice(0, 100) },
  });
}
