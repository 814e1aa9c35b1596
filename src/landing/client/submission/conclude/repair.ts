/** Repairs a refused merge without the agent: with the `regenerate` commands, or with the clone's own merge drivers. */
import { isAgentqError } from "../../../../errors.ts";
import { isAncestor } from "../../../../git/history/history.ts";
import { operationInProgress } from "../../../../git/merge-state/operation.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { uncommittedChanges } from "../../../../git/worktree/status.ts";
import { landingsOf } from "../../../queue/chain/early.ts";
import { readSnapshot } from "../../../queue/chain/snapshot.ts";
import { recordedIn } from "../../../integrate/provenance/headers.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import { charge, type WaitBudget } from "../../../clone/outbox/wait-for-holder.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import { isManagedByJj } from "../../../clone/working-copy/state.ts";
import { type Conclude, offerResolution } from "./conflicts.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import { repositoryMergeOptions } from "../../../../merge/repository-options.ts";

/** Each round lands somebody's ticket, so this many agents can change one lock file at the same time. */
const MAX_REPAIRS = 10;

export interface Retry {
  readonly request: SubmitRequest;
  /** How often this submit has queued again, for each reason. It is updated in place. */
  readonly tries: { merges: number; regenerations: number };
  readonly attempts: number;
  readonly warn: (text: string) => void;
  /** The time that generators may take. */
  readonly budget: WaitBudget;
  /** Start no merge that the agent would have to finish. */
  readonly onlyIfGenerated: boolean;
  /** With `onlyIfGenerated`, a merge that the clone's merge drivers resolve is made too. */
  readonly triesDrivers: boolean;
}

/**
 * The request to queue after a refused merge: the same one if the merge has become clean, or a new one if its
 * conflicts could be resolved. Null if the result stands.
 */
export async function requestAfterRefusal(
  context: Context,
  session: LandingSession,
  document: ResultDocument,
  retry: Retry,
): Promise<SubmitRequest | null> {
  const { request, tries, attempts } = retry;
  if (request.pr !== undefined) return null;
  const clone = context.repositoryOrNull();
  const isUnattended = retry.onlyIfGenerated && tries.regenerations === 0;
  if (isUnattended && clone !== null && !holdsWork(clone, request)) return null;
  let commit = null as Oid | null;
  const conclude: Conclude = async (repository, tip, isResolved) => {
    commit = await concludeMerge(context, session, retry, { repository, tip, isResolved });
    return commit !== null;
  };
  const isWorthQueueing = retry.onlyIfGenerated || tries.merges + 1 >= attempts
    ? await resolveIfGenerated(context, session, document, conclude, retry.triesDrivers)
    : await offerResolution(context, session, document, conclude);
  if (!isWorthQueueing) return null;
  tries[commit === null ? "merges" : "regenerations"]++;
  if (commit === null) return request;
  const refused = { ticket: document.ticket!, candidate: request.candidate };
  return { ...request, candidate: commit, replaces: request.replaces ?? refused };
}

/** Whether HEAD or a branch still has the ticket's work. Work that was given up gets no new ticket. */
function holdsWork(clone: Repository, { candidate, replaces }: SubmitRequest): boolean {
  const { objects, refs } = clone;
  if (!objects.has(candidate)) return false;
  const versions = [candidate, replaces?.candidate, recordedIn(objects, candidate).sources.at(-1)];
  const heads = [clone.head(), ...refs.list("refs/heads/", "refs/agentq-reverts/")];
  return versions.some((version) =>
    version && objects.has(version) &&
    heads.some(({ oid }) => oid && isAncestor(objects, version, oid))
  );
}

async function concludeMerge(
  { signal, progress }: Context,
  { origin }: LandingSession,
  { request, tries, warn, budget }: Retry,
  { repository, tip, isResolved }: { repository: Repository; tip: Oid; isResolved: boolean },
): Promise<Oid | null> {
  if (tries.regenerations >= MAX_REPAIRS) {
    warn(
      `the branch changed again after each of ${MAX_REPAIRS} merges, so this one is left to you`,
    );
    return null;
  }
  if (isResolved) {
    const { commit } = await import("../../../clone/working-copy/commit.ts");
    progress.line("this clone's merge driver resolved the conflicts");
    return (await commit(repository, { resolved: () => false, noVerify: true, signal })).commit;
  }
  const { regenerate } = await import("../../../clone/working-copy/regenerate.ts");
  const options = { signal, onNote: progress.line, timeoutMs: budget.left, drops: request.drops };
  const { commit, warnings } = await charge(
    budget,
    () => regenerate(repository, origin, tip, options),
  );
  warnings.forEach((text) => warn(text));
  return commit;
}

/**
 * Acts only if every conflict is in a generated file, or a driver resolves it. The clone is used if it is still as it was submitted, because
 * a generator may need what is installed there. Otherwise the merge is made in a temporary work tree.
 */
async function resolveIfGenerated(
  context: Context,
  session: LandingSession,
  document: ResultDocument,
  conclude: Conclude,
  triesDrivers: boolean,
): Promise<boolean> {
  const { signal, progress } = context;
  const { origin, queue } = session;
  const { candidate } = document;
  const clone = context.repositoryOrNull();
  if (clone === null || !clone.objects.has(candidate)) return false;
  const snapshot = await readSnapshot(queue, signal);
  const { tip } = snapshot;
  if (tip === null) return false;
  const merge = { tip, candidate, landings: () => landingsOf(queue.chains, snapshot, signal) };
  try {
    const { previewConflicts } = await import("../../../clone/working-copy/preview.ts");
    const { paths, areGenerated } = await previewConflicts(clone, origin, merge, signal);
    if (!areGenerated) {
      if (!triesDrivers || paths.length === 0) return false;
      const local = repositoryMergeOptions(clone, signal);
      if (!local.drivers?.size) return false;
      const left = await previewConflicts(clone, origin, merge, signal, local);
      if (left.paths.length > 0 && !left.areGenerated) return false;
    }
    if (isAsSubmitted(clone, candidate)) {
      return await offerResolution(context, session, document, conclude);
    }
    const { withScratchWorktree } = await import("../../../clone/working-copy/scratch-worktree.ts");
    const { leaveRefusedMerge } = await import("../../../clone/enqueue/leave-merge.ts");
    const label = `origin/${queue.names.branchName}`;
    return await withScratchWorktree(
      clone,
      origin,
      { commit: candidate, signal },
      async (scratch) => {
        const left = await leaveRefusedMerge(origin, scratch, { ...merge, label, signal });
        return left.left && await conclude(scratch, tip, left.isResolved === true);
      },
    );
  } catch (error) {
    if (signal.aborted || !isAgentqError(error)) throw error;
    progress.warn(`the generated files could not be regenerated here: ${error.message}`);
    return false;
  }
}

const isAsSubmitted = (clone: Repository, candidate: Oid): boolean =>
  clone.workTree !== null && clone.head().oid === candidate && !isManagedByJj(clone) &&
  operationInProgress(clone) === null && uncommittedChanges(clone, { limit: 1 }).length === 0;
