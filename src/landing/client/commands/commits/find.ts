/** Finds the commit that the argument of `show` or `revert` names. */
import { Buffer } from "node:buffer";
import { spell } from "../../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import { commitMessage, readCommit } from "../../../../git/objects/commit.ts";
import { resolveCommit } from "../../../../git/refs/revision.ts";
import type { Oid } from "../../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, repositoryWith, workingRepository } from "../../call/session.ts";
import { numberOf } from "../../../queue/chain/chain.ts";
import type { Result } from "../../../queue/chain/messages.ts";
import { unknownTicket } from "../../../queue/chain/snapshot.ts";
import { resultPages } from "../../../reports/history.ts";

export interface FoundCommit {
  readonly commit: Oid;
  readonly parents: readonly Oid[];
  readonly author: string;
  readonly message: string;
  /** The newest result that has it as its candidate or as the landed commit. */
  readonly result: Result | null;
}

const MAX_RESULTS = 1000;

/** A commit id may consist of decimal digits. A ticket of that number comes first. */
export function ticketOrCommit(
  { snapshot }: LandingSession,
  given: number | string,
): number | string {
  return /^\d+$/.test(String(given)) && Number(given) <= numberOf(snapshot.queue)
    ? Number(given)
    : given;
}

/** @throws `revision-unknown`, `revision-ambiguous`, `ticket-unknown` */
export async function findCommit(
  context: Context,
  session: LandingSession,
  id: string,
): Promise<FoundCommit> {
  const { queue, snapshot } = session;
  const recorded = await findRecorded(session, id.toLowerCase(), context.signal);
  const wanted = [snapshot.tip ?? [], recorded?.commit ?? []].flat();
  let repository = await repositoryWith(context, session, wanted);
  if (repository.objects.depth && repository.objects.prefixed(id.toLowerCase(), 1).length === 0) {
    repository = await repositoryWith(context, session, wanted, workingRepository);
  }
  try {
    const commit = resolveCommit(repository, id);
    const parsed = readCommit(repository.objects, commit);
    const result = recorded?.commit === commit ? recorded.result : null;
    return {
      commit,
      parents: parsed.parents,
      author: authorName(parsed),
      message: commitMessage(parsed),
      result,
    };
  } catch (error) {
    if (!isAgentqError(error, "revision-unknown", "object-missing")) throw error;
    if (/^\d{1,15}$/.test(id)) throw unknownTicket(Number(id), snapshot);
    throw new AgentqError("revision-unknown", `${queue.names.branchName} has no commit ${id}`, {
      hint: `To see the commits that bypassed the queue, run ${spell("status")}`,
    });
  }
}

export const authorName = ({ author }: { readonly author: string }): string =>
  Buffer.from(author.replace(/ ?<.*/s, ""), "latin1").toString();

async function findRecorded(
  { queue, snapshot }: LandingSession,
  prefix: string,
  signal: AbortSignal,
): Promise<{ commit: Oid; result: Result } | null> {
  for await (const page of resultPages(queue.chains, snapshot, MAX_RESULTS, signal)) {
    for (const { message: result } of page) {
      const commit = [result.landed, result.candidate].find((oid) => oid?.startsWith(prefix));
      if (commit) return { commit, result };
    }
  }
  return null;
}
