/** The setting `updateClone`. After a squash or a rebase, git sees the clone as diverged and suggests a harmful pull. */
import { isAgentqError } from "../../../errors.ts";
import { operationInProgress } from "../../../git/merge-state/operation.ts";
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { uncommittedChanges } from "../../../git/worktree/status.ts";
import { isReadOnly } from "../../../platform/fs/read-only.ts";
import { branchConfigAt } from "../../checks/branch-config.ts";
import type { ResultDocument } from "../../schemas.ts";
import { isManagedByJj } from "../../working-copy/state.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import { commandFor } from "../../call/commands.ts";

/**
 * Moves a clean clone from the candidate to the commit that it became. Call it after the result was reported: until
 * then, a repeated `submit` finds the result by the candidate. A failure is only a notice.
 */
export async function updateClone(
  context: Context,
  { origin, queue }: LandingSession,
  { candidate, landed, method }: ResultDocument,
): Promise<void> {
  const { signal, progress } = context;
  const repository = context.repositoryOrNull();
  if (repository === null || landed === null || method === undefined) return;
  const { objects } = repository;
  const fetch = (oids: readonly Oid[]) => origin.fetch(oids, objects, { signal });
  try {
    if (!isAt(repository, candidate, queue.names.branch)) return;
    if (!objects.has(landed)) await fetch([landed]);
    const config = await withLazyFetch(() => branchConfigAt(objects, landed), fetch);
    if (!config.updateClone || uncommittedChanges(repository, { limit: 1 }).length > 0) return;
    const { moveHead } = await import("../../working-copy/rebuild/rebuild.ts");
    const warnings = await withLazyFetch(() => moveHead(repository, candidate, landed), fetch);
    for (const warning of warnings) progress.warn(warning);
  } catch (error) {
    if (signal.aborted) return;
    if (!isAgentqError(error)) throw error;
    progress.line(
      `this clone was not moved to ${landed.slice(0, 12)}: ${error.message} ` +
        `To catch up, run ${commandFor(context, queue, "sync")}`,
    );
  }
}

/** Whether HEAD is still the candidate, and may move. A branch that tracks another one would diverge from that. */
function isAt(repository: Repository, candidate: Oid, target: string): boolean {
  const { oid, branch } = repository.head();
  if (repository.workTree === null || oid !== candidate) return false;
  const name = branch?.replace(/^refs\/heads\//, "");
  const upstream = name && repository.config.get(`branch.${name}.merge`);
  return (!upstream || upstream === target) && operationInProgress(repository) === null &&
    !isManagedByJj(repository) && !isReadOnly(repository.gitDir);
}
