/**
 * Makes the commit that undoes a landing. It has the landed commit as its parent, and the files of the tip before:
 *
 *   ──B───…───L───…───T   branch; the ticket moved it from B to L
 *              \
 *               R         has the tree of B
 *
 * The lander merges R like any candidate. This holds for every method, because it does not rely on L's parents. A ref
 * keeps R, so that a repeated call finds the same ticket.
 */
import { AgentqError } from "../../../errors.ts";
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import { commitMessage, parseCommit, serializeCommit } from "../../../git/objects/commit.ts";
import { updateRef } from "../../../git/refs/ref-update.ts";
import type { Oid } from "../../../git/types.ts";
import { createContext, mergeThree } from "../../../merge/merge-trees.ts";
import { overlay } from "../../../merge/overlay.ts";
import { atOnce } from "../../../merge/steps.ts";
import { identityLine, signIfConfigured } from "../../working-copy/identity.ts";
import type { Context } from "../context.ts";
import { earlierResult } from "../results.ts";
import { type LandingSession, reaches } from "../session.ts";

export interface Reverted {
  readonly ticket: number;
  /** The branch's tip before and after the ticket landed. */
  readonly before: Oid;
  readonly landed: Oid;
  readonly subject: string | undefined;
}

/**
 * Writes the commit to the clone. `isRepeat` is true if it comes from an earlier call.
 * @throws `nothing-to-revert`, `identity-unknown`, `signing-failed`
 */
export async function revertCommit(
  context: Context,
  session: LandingSession,
  { ticket, before, landed, subject }: Reverted,
  message: string | undefined,
): Promise<{ commit: Oid; isRepeat: boolean }> {
  const { signal } = context;
  const { origin, snapshot: { tip } } = session;
  const repository = context.repository();
  const { objects, refs, config } = repository;
  // After a rewind, a child of the landed commit would bring the removed history back.
  if (tip === null || !await reaches(context, origin, tip, landed)) {
    throw new AgentqError("nothing-to-revert", `ticket ${ticket} is no longer on the branch`);
  }
  const fetch = (oids: readonly Oid[]) => origin.fetch(oids, objects, { signal });
  const read = (oid: Oid) => parseCommit(objects.read(oid).data, oid);
  await fetch([tip]);
  const isUndone = await withLazyFetch(() => {
    const trees = [read(landed).tree, read(tip).tree, read(before).tree] as const;
    const merge = atOnce(
      mergeThree(createContext(overlay(objects), {}), 0, ["landed", "branch", "revert"], trees),
    );
    return merge.clean && merge.tree === trees[1];
  }, fetch);

  const ref = `refs/agentq-reverts/${landed}`;
  const old = refs.get(ref);
  const earlier = old === null ? null : (await earlierResult(context, session, old))?.message;
  if (isUndone) {
    if (earlier?.landed) return { commit: old!, isRepeat: true };
    throw new AgentqError(
      "nothing-to-revert",
      `the changes of ticket ${ticket} are already undone`,
    );
  }
  const title = message?.trim() ||
    (subject ? `Revert "${subject.replace(/[\0\s]+/g, " ")}"` : `Revert ticket ${ticket}`);
  // A waiting commit is always reused. A refused one may need another message.
  if (old && !earlier?.landed && (!earlier || commitMessage(read(old)).startsWith(`${title}\n`))) {
    return { commit: old, isRepeat: true };
  }
  const content = serializeCommit({
    tree: read(before).tree,
    parents: [landed],
    author: identityLine(config, "author"),
    committer: identityLine(config, "committer"),
    message:
      `${title}\n\nRevert ticket ${ticket}, which landed as ${before.slice(0, 12)}..${
        landed.slice(0, 12)
      }.\n` +
      (earlier?.landed ? `Its changes came back after ticket ${earlier.ticket}.\n` : ""),
  });
  const commit = await signIfConfigured(repository, objects.write("commit", content), signal);
  updateRef(repository, { ref, old, new: commit, message: `revert: ticket ${ticket}` });
  return { commit, isRepeat: false };
}
