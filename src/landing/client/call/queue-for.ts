/**
 * Gives a command the call on the queue that its subject belongs to. The branch of that call is constant.
 * choose-queue.ts has the rule. `assertBranchIsClear` follows as a second step, because it needs the origin.
 */
import { withCallerFlags } from "../../../advice/spell.ts";
import { isAgentqError } from "../../../errors.ts";
import { assertBranchIsClear, branchOfNumbers, ownBranches, whichBranch } from "./branch.ts";
import { chooseQueue, type QueueFacts } from "./choose-queue.ts";
import { type Context, onBranch } from "./context.ts";
import { continuedTask } from "./continued-task.ts";
import { configuredBranch } from "./inventory.ts";
import { heldTask, lineOf } from "./line.ts";
import { assertNumberStands } from "./lost-number.ts";
import type { Call } from "./options.ts";
import { type LandingSession, openSession } from "./session.ts";

export type Subject =
  /** Work that may land. `names` is the task that the caller says it repairs or builds on. */
  | {
    readonly is: "commit";
    readonly revision?: string | undefined;
    readonly names?: string | number | undefined;
  }
  /** The commits that `sync --set-aside` keeps. They no longer continue the task that it drops. */
  | { readonly is: "rest" }
  /** The worktree, whatever its commits are: a job's key, or work that is rewritten or dropped. */
  | { readonly is: "worktree" }
  /** The number of a task that is not this clone's. */
  | { readonly is: "number" };

async function factsOf(context: Call<unknown>, subject: Subject): Promise<Partial<QueueFacts>> {
  if (subject.is === "number") {
    const branch = await branchOfNumbers(context);
    return branch === null ? {} : { line: { branch, rival: null } };
  }
  const { revision = "HEAD", names } = subject.is === "commit" ? subject : {};
  const line = await lineOf(context, revision);
  if (line || subject.is === "worktree" || context.namesBranch && context.branch !== null) {
    return { line };
  }
  const isContinued = subject.is === "commit" && context.branch === null;
  const task = isContinued ? continuedTask(context, revision, names) : undefined;
  return task ? { task } : { held: await heldTask(context, revision) };
}

function decide(context: Call<unknown>, facts: Partial<QueueFacts>): string | null {
  const given = context.branch;
  const isNamed = context.namesBranch === true && given !== null;
  const choice = chooseQueue({ given, isNamed, ...facts });
  if ("question" in choice) throw whichBranch(choice.question, choice.branches, choice.conditions);
  if (choice.reason) context.progress.line(choice.reason);
  return choice.branch;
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
  const call = context as Call<unknown>;
  return onBranch(context, decide(call, await factsOf(call, subject)));
}

/** The branches that a submit of HEAD without `--branch` would ask about. Empty if it would not ask, or if that is unknown. */
export async function branchesInDoubt(context: Context): Promise<readonly string[]> {
  const quiet: Call<unknown> = Object.create(context, {
    namesBranch: { value: false },
    progress: { value: { ...context.progress, line() {} } },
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
  const asked = context as Call<unknown>;
  const tickets = await ownBranches(context, ticket);
  const facts = tickets.length > 0 ? { tickets } : await factsOf(asked, { is: "number" });
  const call = onBranch(context, decide(asked, facts));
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
  if (names.length === 0) await assertBranchIsClear(chosen, queue);
  else if (!queue.isDefault) {
    context.progress.line(`this clone's ticket ${ticket} is for the branch ${call.branch}`);
  }
  if (!onlyShows) await withBranchOf(chosen, () => assertNumberStands(chosen, session, ticket));
  return await (chosen === context
    ? work(context, session)
    : withBranchOf(call, () => work(call, session)));
}
