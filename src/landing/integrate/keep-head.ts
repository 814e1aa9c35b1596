/** Decides whether a pull request lands with the head that was reviewed. Rewriting a head can dismiss its approval. */
import { readCommit } from "../../git/objects/commit.ts";
import { parseIdentity } from "../../git/objects/identity.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import type { TicketEntry } from "../queue/chain/chain.ts";
import type { BranchConfig } from "../settings/branch-config.ts";
import type { ReadyMerge } from "./types.ts";

/**
 * Whether the head is what a squash or rebase would give already: one commit on the tip, or a line of them, by the
 * configured committer. That holds for every head that agentq made for this tip, so its approval is the last one.
 * @throws `object-missing`
 */
export function keepsHead(
  objects: ObjectReader,
  { message }: TicketEntry,
  tip: Oid,
  gated: ReadyMerge,
  { hosted, method, committer }: BranchConfig,
): boolean {
  const isFastForward = gated.commit === message.candidate;
  if (hosted === null || message.agentq?.pr === undefined || !isFastForward) return false;
  const read = (oid: Oid) => readCommit(objects, oid);
  if (gated.tree === read(tip).tree) return false;
  for (let commit = read(gated.commit);; commit = read(commit.parents[0]!)) {
    if (commit.parents.length !== 1) return false;
    if (committer && parseIdentity(commit.committer).email !== committer.email) return false;
    if (commit.parents[0] === tip) return true;
    if (method === "squash") return false;
  }
}
