/**
 * Gives a command the call on the queue that its subject belongs to. The branch of that call is constant.
 * clone/inventory/target.ts has the rule. `assertBranchIsClear` follows as a second step, because it needs the origin.
 */
import { withCallerFlags } from "../../../advice/spell.ts";
import { isAgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import { type About, readClaims } from "../../clone/inventory/claims.ts";
import { type Given, type Target, targetOf } from "../../clone/inventory/target.ts";
import { hasSwitchJournal } from "../../clone/working-copy/switch/notes.ts";
import { assertBranchIsClear, ownBranches, whichBranch } from "./branch.ts";
import { type Context, derive, onBranch } from "./context.ts";
import { configuredBranch, usualBranch, viewOf } from "./inventory.ts";
import { assertNumberStands } from "./lost-number.ts";
import { unlessFailed } from "./optional.ts";
import type { Call } from "./options.ts";
import { type LandingSession, openSession, reaches } from "./session.ts";

export interface Subject extends About {
  readonly is: Given["about"];
}

/** @throws `usage` if the subject may belong to either of two branches */
async function branchFor(context: Call<unknown>, subject: Subject): Promise<string | null> {
  const { branch } = context;
  if (context.repositoryOrNull() === null) return branch;
  if (subject.is !== "number") await finishSwitch(context);

  const isNamed = context.namesBranch === true && branch !== null;
  const decide = (usual?: string | null): Target =>
    targetOf(readClaims(viewOf(context, usual), subject), { branch, isNamed, about: subject.is });
  let target = decide();
  if ("branch" in target && target.needsUsual) {
    // Without an answer, the admission looks for another branch's work once the origin is back.
    target = decide(await unlessFailed(context, null, () => usualBranch(context)));
  }
  if ("branch" in target) {
    if (target.reason) context.progress.line(target.reason);
    return target.branch;
  }
  if (target.unlessLanded && await isOnOrigin(context, target.unlessLanded)) return branch;
  throw whichBranch(target.question, target.branches, target.conditions);
}

/** A switch that was killed may have left the worktree's line outdated. */
async function finishSwitch(context: Context): Promise<void> {
  const clone = context.repository();
  if (!clone.workTree || !hasSwitchJournal(clone)) return;
  const { openWorkingCopy } = await import("../../clone/working-copy/state.ts");
  for (const warning of openWorkingCopy(clone).warnings) context.progress.warn(warning);
}

/** The clone's copy of the branch may be old or missing. False if the origin cannot tell. */
function isOnOrigin(
  context: Context,
  { branch, commit }: { readonly branch: string; readonly commit: Oid },
): Promise<boolean> {
  const ref = `refs/heads/${branch}`;
  return unlessFailed(context, false, async () => {
    const origin = await context.origin();
    const tip = (await origin.refs([ref], context.signal)).refs.get(ref);
    return tip !== undefined && await reaches(context, origin, tip, commit);
  });
}

/** Runs `work` so that its hints name the call's branch. */
export function withBranchOf<C extends Context, T>(call: C, work: (call: C) => T): T {
  return withCallerFlags(
    () => call.branch === null ? {} : { branch: call.branch },
    () => work(call),
  );
}

/** @throws `usage` if the subject may belong to either of two branches */
export async function queueFor<Document>(
  context: Call<Document>,
  subject: Subject,
): Promise<Call<Document>> {
  return onBranch(context, await branchFor(context as Call<unknown>, subject));
}

/** The branches that a submit of HEAD without `--branch` would ask about. Empty if it would not ask, or if that is unknown. */
export async function branchesInDoubt(context: Context): Promise<readonly string[]> {
  const quiet = derive(context as Call<unknown>, {
    namesBranch: false,
    progress: { ...context.progress, line() {} },
  });
  const isNamed = (context as Call<unknown>).namesBranch;
  const unnamed = isNamed ? onBranch(quiet, configuredBranch(context.repository())) : quiet;
  try {
    const call = await queueFor(unnamed, { is: "commit" });
    if (call.branch === null) {
      await assertBranchIsClear(call, (await openSession(call, { cached: true })).queue);
    }
    return [];
  } catch (error) {
    if (!isAgentqError(error) || context.signal.aborted) throw error;
    return isAgentqError(error, "usage") && error.details?.branches as string[] || [];
  }
}

/** Runs `work` on the call that {@link queueFor} gives. */
export async function inQueueFor<Document, T>(
  context: Call<Document>,
  subject: Subject,
  work: (call: Call<Document>) => Promise<T>,
): Promise<T> {
  const call = await queueFor(context, subject);
  return await (call === context ? work(call) : withBranchOf(call, work));
}

/** Runs `work` on the queue that has this clone's ticket of that number, or else on the worktree's. @throws `usage`, `ticket-unknown` */
export async function inQueueOfTicket<Document, T>(
  context: Call<Document>,
  ticket: number,
  { onlyShows = false, opened, ...options }: {
    readonly cached: boolean;
    readonly onlyShows?: boolean;
    /** The queue of `context`, if the caller has just read it. */
    readonly opened?: LandingSession | undefined;
  },
  work: (call: Call<Document>, session: LandingSession) => Promise<T>,
): Promise<T> {
  const tickets = await ownBranches(context, ticket);
  // Two entries may be one branch, which only the origin can tell.
  const call = tickets.length === 0
    ? await queueFor(context, { is: "number" })
    : onBranch(context, tickets.length === 1 ? tickets[0]! : null);
  const session = opened && call.branch === context.branch
    ? opened
    : await withBranchOf(call, () => openSession(call, options));
  const { queue } = session;
  const names = [...new Set(tickets.map((one) => one ?? queue.names.branchName))];
  if (names.length > 1) {
    throw whichBranch(`this clone has a ticket ${ticket} on ${names.join(" and on ")}`, names);
  }
  // Hints need not name the default branch.
  const chosen = queue.isDefault ? context : call;
  if (names.length === 0) await assertBranchIsClear(chosen, queue, { about: "number" });
  else if (!queue.isDefault) {
    context.progress.line(`this clone's ticket ${ticket} is for the branch ${call.branch}`);
  }
  if (!onlyShows) await withBranchOf(chosen, () => assertNumberStands(chosen, session, ticket));
  return await (chosen === context
    ? work(context, session)
    : withBranchOf(call, () => work(call, session)));
}
