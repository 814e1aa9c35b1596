/** Describes cancelled or refused work that a candidate holds, and refuses a ticket that holds a cancelled one. */
import { isAgentqError } from "../../errors.ts";
import { commitInfo, type CommitReader, isAncestor } from "../../git/history/history.ts";
import { listPaths } from "../../git/paths/path-quote.ts";
import type { Oid } from "../../git/types.ts";
import type { TicketEntry } from "../chain/chain.ts";
import { REASONS } from "../chain/reasons.ts";
import { changedPaths, hasCommit, parentsOf, summaryOf } from "./provenance/commits.ts";
import type { Landings, Refusal } from "./types.ts";

export interface Work {
  /** Null for a submission that was dropped from the outbox. */
  readonly ticket: number | null;
  readonly reason: string;
  /** Its commits other than merges, oldest first. */
  readonly commits: readonly Oid[];
  /** The ticket's subject, which stands in for that of a commit which only the submitter's clone has. */
  readonly subject?: string | undefined;
}

const MAX_LISTED = 10;
const MAX_SUBJECT = 80;

/** One line for each commit. */
export function describeWork(objects: CommitReader, work: readonly Work[]): string[] {
  const all = work.flatMap((one) => one.commits.map((oid) => ({ ...one, oid })));
  const lines = all.slice(0, MAX_LISTED).map(({ ticket, reason, oid, subject: standIn = "" }) => {
    const text = hasCommit(objects, oid) ? summaryOf(objects, oid).subject : standIn;
    const subject = JSON.stringify(text.slice(0, MAX_SUBJECT));
    const fate = reason === REASONS.cancelled ? reason : "refused";
    const source = ticket === null ? "a withdrawn submission" : `${fate} ticket ${ticket}`;
    return `${oid.slice(0, 12)} ${subject} of ${source}${filesOf(objects, oid)}`;
  });
  return all.length > MAX_LISTED ? [...lines, `and ${all.length - MAX_LISTED} more`] : lines;
}

function filesOf(objects: CommitReader, commit: Oid): string {
  try {
    return ` (${listPaths(changedPaths(objects, commit)) || "no files"})`;
  } catch (error) {
    if (!isAgentqError(error, "object-missing")) throw error;
    return "";
  }
}

export const flagFor = (flag: string, commits: readonly Oid[]): string =>
  commits.map((oid) => `${flag} ${oid.slice(0, 12)}`).join(" ");

interface Commands {
  readonly setAside: string;
  readonly include: string;
  /** The commit that must be checked out for `setAside`. */
  readonly checkout?: Oid | null;
}

export function wayOut({ setAside, include, checkout }: Commands): string {
  const first = checkout ? `check out ${checkout.slice(0, 12)} and ` : "";
  return `To land only your new work, and keep the earlier work under a backup ref, ${first}run: ${setAside}\n` +
    `If the earlier work should land too, run: ${include}`;
}

/**
 * Refuses a ticket that would land the commits of a cancelled one, or copies of them, unless it says that it includes them.
 * @param added the commits that the ticket adds, parents first
 */
export async function refuseCancelledWork(
  objects: CommitReader,
  ticket: TicketEntry,
  added: readonly Oid[],
  { cancelled }: Landings,
): Promise<Refusal | null> {
  const { candidate, agentq: { includes = [], copies = [], pr } = {} } = ticket.message;
  const earlier = [...added, ...copies.map((copy) => copy.candidate)];
  const below = new Set(earlier.filter((oid) => oid !== candidate && !includes.includes(oid)));
  if (below.size === 0 || cancelled === undefined) return null;
  const since = added.reduce((at, oid) => Math.min(at, commitInfo(objects, oid).time), Infinity);
  // A pull request that was withdrawn comes back with its earlier commits.
  const held = (await cancelled(below, since)).map(({ message }) => message)
    .filter(({ agentq }) => pr === undefined || agentq?.pr !== pr);
  const unassigned = new Set(added.filter((oid) => parentsOf(objects, oid).length === 1));
  const work = held.map(({ ticket, candidate, agentq }) => {
    const commits = copies.find((copy) => copy.candidate === candidate)?.commits ??
      [...unassigned].filter((oid) => isAncestor(objects, oid, candidate));
    for (const oid of commits) unassigned.delete(oid);
    return { ticket, reason: REASONS.cancelled, commits, subject: agentq?.subject };
  });
  const commits = work.flatMap((one) => one.commits);
  if (commits.length === 0) return null;
  const flags = flagFor("--include", [...includes, ...held.map((one) => one.candidate)]);
  const advice = pr === undefined
    ? wayOut({
      setAside: `agentq sync ${flagFor("--set-aside", commits)} && agentq submit`,
      include: `agentq submit ${flags}`,
    })
    : `Take it out of the pull request. If it should land too, run: agentq submit --pr ${pr} ${flags}`;
  const lines = describeWork(objects, work).map((line) => `  ${line}`);
  const report = ["Earlier work would land with this change:", ...lines, advice].join("\n");
  return { verdict: "refused", reason: REASONS.holdsCancelled, files: [], regions: [], report };
}
