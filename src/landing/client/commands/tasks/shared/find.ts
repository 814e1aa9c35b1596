/** Finds the tasks that a command means, and turns the call to their queues. */
import * as z from "zod/mini";
import { shellWord } from "../../../../../advice/shell-word.ts";
import { spell, withCallerFlags } from "../../../../../advice/spell.ts";
import { AgentqError } from "../../../../../errors.ts";
import { queueFlagsOf } from "../../../call/caller.ts";
import {
  type Context,
  createContext,
  derive,
  followingSettings,
  type OriginUse,
} from "../../../call/context.ts";
import { lostNumber } from "../../../call/lost-number.ts";
import { type Call, integer, text } from "../../../call/options.ts";
import { printableRemote, worktreeName } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { describeTask, quoteTitle } from "../../../../clone/tasks/naming.ts";
import { findTasks, isInQueue, lastTicket, type Task } from "../../../../clone/tasks/task.ts";
import { ELSEWHERE } from "../../../../clone/tasks/worktree-id.ts";

/** A task's name, or the number of any of its tickets. Models often pass a number as a string. */
export const taskOrTicket = z.union([
  integer(0),
  z.pipe(text, z.transform((name) => /^\d{1,15}$/.test(name) ? Number(name) : name)),
]);

/** A name says which branch is meant, and `wait` follows all branches. */
export const ANY_BRANCH = { branch: null } as const;

/** The tasks that were last submitted from this worktree, oldest first. */
export const ownTasks = (context: Context): Task[] =>
  tasksOf(context).list().filter(({ worktree }) => worktree === worktreeName(context));

/** Those, and the ones that another worktree has taken from this one. */
export const followedTasks = (context: Context): Task[] =>
  tasksOf(context).list().filter(({ worktree, lender }) =>
    [worktree, lender?.worktree].includes(worktreeName(context))
  );

/** The clone's tasks that a name or number may mean. */
export const matchingTasks = (context: Call<unknown>, wanted: string | number): Task[] =>
  findTasks(tasksOf(context).list(), wanted).filter(({ branch, worktree }) =>
    typeof wanted !== "number" ||
    worktree !== ELSEWHERE && (!context.namesBranch || branch === context.branch)
  );

/** @throws `ticket-unknown`, and `usage` if the number is that of several tasks */
export function findTask(context: Call<unknown>, wanted: string | number): Task {
  const isNumber = typeof wanted === "number";
  const found = matchingTasks(context, wanted);
  // A wiped queue gives a number out again.
  if (found.length > 0 && found.every((one) => isInQueue(one, found[0]!))) return found.at(-1)!;
  if (found.length > 1) {
    throw new AgentqError("usage", `this clone has a ticket ${wanted} on several branches`, {
      hint: `Repeat the command with ${
        found.map(({ branch, title }) =>
          `--branch ${shellWord(branch ?? "")} for ${quoteTitle(title)}`
        ).join(", or ")
      }.`,
    });
  }
  const what = isNumber ? `with ticket ${wanted}` : JSON.stringify(wanted.slice(0, 100));
  throw new AgentqError("ticket-unknown", `this clone has no task ${what}`, {
    hint: `To list the tasks, run ${spell("status")}`,
  });
}

export type QueueAddress = Pick<Task, "remote" | "namespace" | "branch">;

export const queueKey = ({ remote, namespace, branch }: QueueAddress): string =>
  JSON.stringify([remote, namespace, branch]);

/** The same call on another queue, with its own connection to the origin. */
export function callOn<Document>(
  context: Call<Document>,
  queue: QueueAddress,
  use: OriginUse = {},
): Call<Document> {
  // A record has no credentials, and its remote may have been renamed.
  const isGone = !/[/:]|^\./.test(queue.remote) &&
    !context.repository().config.subsections("remote").includes(queue.remote);
  const remote = isGone || queue.remote === printableRemote(context)
    ? context.remote
    : queue.remote;
  const settings = {
    repo: context.repo,
    // A remote that agentq chose must not pass for one that the user named.
    remote: remote === context.defaultRemote ? undefined : remote,
    namespace: queue.namespace,
    branch: queue.branch ?? undefined,
    state: context.isDefaultState ? undefined : context.stateDirectory,
  };
  const clone = Object.assign(() => context.repository(), { problem: () => null, close() {} });
  const { signal, progress, silenceLimit } = context;
  const inner = createContext(settings, clone, signal, progress, { silenceLimit, ...use });
  context.defer(inner.close);
  const { given, report, aside, updateTasks, warnings, deliveryLimit } = context;
  const shared = { given, report, aside, updateTasks, warnings, deliveryLimit };
  return derive(followingSettings(inner), { ...shared, namesBranch: true });
}

/** Runs `work` so that its hints name the call's queue. The default branch is named only in a clone that uses others too. */
export function withQueueFlags<T>(call: Context, work: () => T): T {
  const tasks = tasksOf(call).list();
  const isObvious = tasks.length > 0 &&
    tasks.every(({ isDefault, branch }) => isDefault && branch === call.branch);
  return withCallerFlags(() => ({ ...queueFlagsOf(call), ...isObvious && ANY_BRANCH }), work);
}

export function inQueueOf<Document, T>(
  context: Call<Document>,
  queue: QueueAddress,
  work: (call: Call<Document>) => T,
  use?: OriginUse,
): T {
  const call = callOn(context, queue, use);
  return withQueueFlags(call, () => work(call));
}

/** Runs a command that takes a ticket on the newest one of a task. @throws `ticket-unknown` */
export function onTicketOf<Document, T>(
  context: Call<Document>,
  name: string,
  use: OriginUse,
  work: (call: Call<Document>, ticket: number) => T,
): T {
  const task = findTask(context, name);
  const { ticket } = lastTicket(task);
  const heir = ticket === null ? task : findTasks(tasksOf(context).list(), ticket)
    .findLast((one) => isInQueue(one, task));
  // Two tasks have one number only if the queue was wiped between them.
  if (heir?.name !== task.name) throw lostNumber(task, ticket!);
  if (ticket !== null) return inQueueOf(context, task, (call) => work(call, ticket), use);
  throw new AgentqError("ticket-unknown", `${describeTask(task)} has no ticket yet`, {
    hint: `To queue it, run ${spell("wait", ANY_BRANCH)}`,
  });
}
