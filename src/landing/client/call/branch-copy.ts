/** What a clone knows of the branch when the origin cannot be read. */
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import type { Context } from "./context.ts";
import { guessedBranch } from "./session.ts";

export interface BranchCopy {
  readonly branch: string;
  /** Null in a repository without commits. */
  readonly tip: Oid | null;
}

/** The remote-tracking branch. A CI job's clone often has none, and its current branch and commit then stand in. */
export function branchCopy(context: Context, clone: Repository): BranchCopy {
  const head = clone.head();
  const branch = guessedBranch(context) ?? head.branch?.replace(/^refs\/heads\//, "") ?? "HEAD";
  const isNamed = clone.config.subsections("remote").includes(context.remote);
  const tracked = isNamed ? clone.refs.read(`refs/remotes/${context.remote}/${branch}`) : null;
  return { branch, tip: tracked?.oid ?? head.oid };
}
