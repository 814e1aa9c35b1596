/**
 * Makes the commit that undoes a landing. It has the landed commit as its parent, and the files of the tip before:
 *
 *   ──B───…───L───…───T   branch; the ticket moved it from B to L
 *              \
 *               R         has the tree of B
 *
 * The lander merges R like any candidate. This holds for every method, because it does not rely on L's parents. A ref
 * keeps R, so that a repeated call finds the same ticket.
 *
 * Every ticket must pass the checks that it removes. If R also removes what such a check runs, it cannot pass. So a
 * second child of L, which restores only agentq.json, is queued ahead of it.
 */
import { AgentqError } from "../../../../errors.ts";
import { commitMessage, readCommit, serializeCommit } from "../../../../git/objects/commit.ts";
import { shortOid } from "../../../../git/objects/oid.ts";
import { compareTreeEntries, parseTree, serializeTree } from "../../../../git/objects/tree.ts";
import { attributeLookup } from "../../../../git/paths/attributes.ts";
import { updateRef } from "../../../../git/refs/ref-update.ts";
import type { ObjectReader, Oid } from "../../../../git/types.ts";
import { treeFiles } from "../../../../git/worktree/work-tree-settings.ts";
import { mergeTrees } from "../../../../merge/merge-trees.ts";
import { type Overlay, overlay } from "../../../../merge/overlay.ts";
import type { Result } from "../../../queue/chain/message-schemas.ts";
import { CONFIG_FILE, readBranchConfig } from "../../../settings/branch-config.ts";
import { forRevert } from "../../../integrate/revert-merge.ts";
import { deepenToForks } from "../../../queue/objects/deepen.ts";
import { identityLine, signIfConfigured } from "../../../clone/working-copy/identity.ts";
import type { Context } from "../../call/context.ts";
import { lazily } from "../../call/lazily.ts";
import { earlierResult } from "../conclude/results.ts";
import { type LandingSession, reaches } from "../../call/session.ts";

export const nameOf = (ticket: Reverted["ticket"]): string =>
  `${typeof ticket === "number" ? "ticket" : "commit"} ${ticket}`;

export interface Reverted {
  /** The ticket's number, or the first 12 digits of a commit that is not a whole ticket. */
  readonly ticket: number | string;
  /** The branch's tip before and after the ticket landed. */
  readonly before: Oid;
  readonly landed: Oid;
  readonly subject: string | undefined;
}

export interface Revert {
  readonly commit: Oid;
  /** The commit comes from an earlier call. */
  readonly isRepeat: boolean;
  /** The commit that must land first, because it removes checks. */
  readonly settings: Oid | null;
}

/**
 * Writes the commits to the clone.
 * @throws `nothing-to-revert`, `identity-unknown`, `signing-failed`
 */
export async function revertCommit(
  context: Context,
  session: LandingSession,
  { ticket, before, landed, subject }: Reverted,
  message: string | undefined,
): Promise<Revert> {
  const { signal } = context;
  const { origin, snapshot: { tip } } = session;
  const repository = context.repository();
  const { objects, refs, config } = repository;
  const what = nameOf(ticket);
  // After a rewind, a child of the landed commit would bring the removed history back.
  if (tip === null || !await reaches(context, origin, tip, landed)) {
    throw new AgentqError("nothing-to-revert", `${what} is no longer on the branch`);
  }
  const read = (oid: Oid) => readCommit(objects, oid);
  // Without the history in between, a shallow clone would take the reverted commit for a part of the revert's task.
  await deepenToForks(repository, origin, { tip, commits: [landed, before] }, signal);
  await origin.fetch([tip], objects, { signal });
  const preview = (from: Oid, to: Oid) =>
    lazily(context, () => previewRevert(objects, [read(from).tree, read(tip).tree, read(to).tree]));
  const { isUndone, removesChecks } = await preview(landed, before);

  const ref = `refs/agentq-reverts/${landed}`;
  const old = refs.get(ref);
  const resultOf = async (commit: Oid | null) =>
    commit === null ? null : (await earlierResult(context, session, commit))?.message;
  const earlier = await resultOf(old);
  if (earlier?.landed && (isUndone || (await preview(earlier.tip, earlier.landed)).isUndone)) {
    return { commit: old!, isRepeat: true, settings: null };
  }
  if (isUndone) {
    throw new AgentqError(
      "nothing-to-revert",
      `the changes of ${what} are already undone`,
    );
  }
  const name = subject ? `"${subject.replace(/[\0\s]+/g, " ")}"` : what;

  async function write(ref: string, tree: Oid, message: string): Promise<Oid> {
    const content = serializeCommit({
      tree,
      parents: [landed],
      author: identityLine(config, "author"),
      committer: identityLine(config, "committer"),
      message,
    });
    const commit = await signIfConfigured(repository, objects.write("commit", content), signal);
    const reason = `revert: ${what}`;
    updateRef(repository, { ref, old: refs.get(ref), new: commit, message: reason });
    return commit;
  }
  const cameBack = (result: Result | null | undefined): string =>
    result?.landed ? `Its changes came back after ticket ${result.ticket}.\n` : "";

  async function settingsCommit(): Promise<Oid> {
    const ref = `refs/agentq-reverts/${landed}-settings`;
    const old = refs.get(ref);
    const earlier = await resultOf(old);
    if (old && !earlier?.landed) return old;
    return await write(
      ref,
      objects.write("tree", withSettingsOf(objects, read(landed).tree, read(before).tree)),
      `Revert the settings of ${name}\n\nThe rest of ${what} is reverted next.\n` +
        cameBack(earlier),
    );
  }
  const settings = removesChecks ? await settingsCommit() : null;

  const title = message?.trim() || `Revert ${name}`;
  const range = `${shortOid(before)}..${shortOid(landed)}`;
  const text = `${title}\n\nRevert ${what}, which landed as ${range}.\n`;
  // A waiting commit is always reused. One that was refused, or stopped before the queue, may need another message.
  if (old && !earlier?.landed) {
    const hasMessage = commitMessage(read(old)).startsWith(text);
    if (hasMessage || !earlier && await isWaiting(session, old, signal)) {
      return { commit: old, isRepeat: true, settings };
    }
  }
  const commit = await write(ref, read(before).tree, text + cameBack(earlier));
  return { commit, isRepeat: false, settings };
}

async function isWaiting(
  { queue, snapshot }: LandingSession,
  commit: Oid,
  signal: AbortSignal,
): Promise<boolean> {
  let entry = snapshot.queue;
  while (entry !== null && entry.message.ticket >= snapshot.next) {
    if (entry.message.candidate === commit) return true;
    entry = await queue.chains.before("queue", entry, signal);
  }
  return false;
}

/**
 * The same revert as a child of the tip, which can land without being rewritten. Null if it has a conflict.
 * @throws `signing-failed`
 */
export async function movedToTip(
  context: Context,
  { snapshot }: LandingSession,
  revert: Oid,
): Promise<Oid | null> {
  const { signal } = context;
  const repository = context.repository();
  const { objects } = repository;
  const tip = snapshot.tip!;
  const read = (oid: Oid) => readCommit(objects, oid);
  const original = read(revert);
  const landed = original.parents[0]!;
  if (landed === tip) return revert;
  const { scratch, clean, tree } = await lazily(
    context,
    () => mergeRevert(objects, [read(landed).tree, read(tip).tree, original.tree]),
  );
  if (!clean) return null;
  for (const { type, data } of scratch.newObjects()) objects.write(type, data);
  const { author, committer } = original;
  const message = commitMessage(original);
  const content = serializeCommit({ tree, parents: [tip], author, committer, message });
  return await signIfConfigured(repository, objects.write("commit", content), signal);
}

/** Merges the revert into the branch as a lander would. @throws `object-missing` */
function mergeRevert(
  objects: ObjectReader,
  [landed, tip, before]: readonly [Oid, Oid, Oid],
): { scratch: Overlay; clean: boolean; tree: Oid } {
  const scratch = overlay(objects);
  const lookup = attributeLookup({ files: treeFiles(objects, tip) });
  const options = forRevert({ attributes: (path) => lookup.of(path) });
  const { clean, tree } = mergeTrees(scratch, landed, tip, before, options);
  return { scratch, clean, tree };
}

/** @throws `object-missing`, `pins-invalid` */
function previewRevert(
  objects: ObjectReader,
  [landed, tip, before]: readonly [Oid, Oid, Oid],
): { isUndone: boolean; removesChecks: boolean } {
  const { scratch, clean, tree } = mergeRevert(objects, [landed, tip, before]);
  if (!clean || tree === tip) return { isUndone: clean, removesChecks: false };
  const changesOnlySettings = scratch.write("tree", withSettingsOf(scratch, tip, tree)) === tree;
  if (changesOnlySettings) return { isUndone: false, removesChecks: false };
  const [now, after] = [readBranchConfig(objects, tip), readBranchConfig(scratch, tree)];
  const removesChecks = now.verify.some((command) => !after.verify.includes(command)) ||
    now.setup !== null && now.setup.run !== after.setup?.run;
  return { isUndone: false, removesChecks };
}

/** The content of `tree` with the agentq.json of `source`, or without one if `source` has none. */
function withSettingsOf(objects: ObjectReader, tree: Oid, source: Oid): Uint8Array {
  const entries = (oid: Oid) => parseTree(objects.read(oid).data, oid);
  return serializeTree([
    ...entries(tree).filter(({ path }) => path !== CONFIG_FILE),
    ...entries(source).filter(({ path }) => path === CONFIG_FILE),
  ].sort(compareTreeEntries));
}
