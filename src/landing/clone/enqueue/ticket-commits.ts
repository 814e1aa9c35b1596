/** Makes the chain entries of new tickets. */
import type { Oid } from "../../../git/types.ts";
import type { Clock } from "../../../platform/clock.ts";
import { chainCommit, genesisOf, type NewCommit } from "../../queue/chain/chain-commit.ts";
import type { TicketEntry } from "../../queue/chain/chain-entry.ts";
import { kernelId } from "../../../platform/process/cpu-load.ts";
import { numberOf } from "../../queue/chain/chain.ts";
import { type Lists, listsAfter } from "../../queue/chain/lists.ts";
import type { Ticket } from "../../queue/chain/message-schemas.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";
import { type Draft, flagsOf, sharingOf } from "../outbox/request.ts";

/** The commits that append `drafts` to the queue, and their entries. A new queue starts with a genesis commit. */
export async function ticketCommits(
  { chains, format }: Queue,
  snapshot: Snapshot,
  drafts: readonly Draft[],
  { clock, signal }: { readonly clock: Clock; readonly signal?: AbortSignal },
): Promise<{ commits: NewCommit[]; entries: TicketEntry[] }> {
  const commits = snapshot.queueHead === null
    ? [await genesisOf("queue", clock.wall(), format)]
    : [];
  // A head start reads the chain before the origin has it.
  if (commits[0]) await chains.remember("queue", commits[0]);
  const entries: TicketEntry[] = [];
  for (const draft of drafts) {
    const before = entries.at(-1) ?? snapshot.queue;
    const lists = await listsAfter(chains, "queue", before, signal);
    const message = ticketMessage(draft, numberOf(before) + 1, snapshot.tip, lists);
    const parents = [commits.at(-1)?.oid ?? snapshot.queueHead!, draft.candidate];
    commits.push(await chainCommit(parents, message, clock.wall() / 1000));
    entries.push(await chains.remember("queue", commits.at(-1)!));
  }
  return { commits, entries };
}

function ticketMessage(draft: Draft, number: number, tip: Oid | null, lists: Lists): Ticket {
  const kernel = kernelId();
  return {
    kind: "ticket",
    ticket: number,
    candidate: draft.candidate,
    submitter: draft.submitter,
    verify_cmd: draft.verifyCmd,
    verify_timeout: draft.verifyTimeout,
    check: null,
    checkers: null,
    agentq: {
      v: 1,
      submission: draft.submission,
      submittedAt: draft.submittedAt,
      title: draft.title,
      ...(draft.body && { body: draft.body }),
      strategy: null,
      tip,
      ...(draft.drops.length > 0 && { drops: [...draft.drops] }),
      ...(draft.accepts?.length && { accepts: [...draft.accepts] }),
      ...(draft.replaces && { replaces: { ...draft.replaces } }),
      ...(draft.base && { base: draft.base }),
      ...(draft.repeats && { repeats: true }),
      ...(draft.includes?.length && { includes: [...draft.includes] }),
      ...(draft.task && { task: draft.task, shared: true }),
      ...sharingOf(draft),
      ...(draft.after?.length && { after: [...draft.after] }),
      ...(draft.subject && { subject: draft.subject }),
      ...(draft.author && { author: draft.author }),
      ...(draft.worktree && { worktree: draft.worktree }),
      ...(draft.label && { label: draft.label }),
      ...(draft.approved && { approved: draft.approved }),
      ...(kernel && { kernel }),
      ...flagsOf(draft),
      ...lists,
    },
  };
}
