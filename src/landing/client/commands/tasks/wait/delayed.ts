/**
 * Delivers, for `wait`, the worktree's tasks that a transient fault has kept from the origin.
 *
 * A task whose push had begun is sent from the outbox under its submission id, so it gets only one ticket. The records
 * are read again after each pause, because the agent may have given a task up or replaced it meanwhile.
 */
import { spell } from "../../../../../advice/spell.ts";
import { isAgentqError, orElse } from "../../../../../errors.ts";
import { listPaths } from "../../../../../git/paths/path-quote.ts";
import { systemClock } from "../../../../../platform/clock.ts";
import { assertBranchIsClear } from "../../../call/branch.ts";
import type { Context } from "../../../call/context.ts";
import { type Call, waitOptions } from "../../../call/options.ts";
import { openSession, outboxOrNull, worktreeOf } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { flagsOf, submitFlags } from "../../../../clone/outbox/request.ts";
import { editedFilesOf, isRedeliverable } from "../../../submission/deliver/redeliverable.ts";
import { orderOf } from "../../../submission/deliver/saved.ts";
import { describeCandidate } from "../../../submission/prepare/candidate.ts";
import { runSubmit } from "../../../submission/run.ts";
import { deliverOne } from "../../../submission/deliver/saved-record.ts";
import { faultOf, isDelayed, noteFault } from "../../../../clone/tasks/faults.ts";
import { plainRequest, withFlags } from "../../../../clone/tasks/inherit.ts";
import { describeTask, wordsFor } from "../../../../clone/tasks/naming.ts";
import { refreshTasks } from "../../../../clone/tasks/refresh.ts";
import {
  isInQueue,
  lastTicket,
  type Task,
  tasksBelow,
  taskState,
} from "../../../../clone/tasks/task.ts";
import { holdsNewerVersion } from "../../../../clone/tasks/version.ts";
import { lastSeenTip } from "../../../../clone/working-copy/switch/lines.ts";
import { nextSubmit } from "../shared/document.ts";
import { ANY_BRANCH, inQueueOf, ownTasks } from "../shared/find.ts";
import { hasLostBranch } from "../../../../clone/tasks/renamed.ts";
import { createPipeline } from "../../../submission/pipeline.ts";
import type { Advice } from "./view.ts";

const FIRST_PAUSE_MS = 2000;
const MAX_PAUSE_MS = 60_000;
/** How long a fault other than a rate limit is retried. It may be a wrong URL. */
const OUTAGE_MS = 60_000;

export interface Redelivery {
  /** Whether {@link deliver} has anything to try. */
  isDue(): boolean;
  /** Delivers the tasks, oldest first. Returns the one that the origin still throttles at the deadline. */
  deliver(): Promise<Task | null>;
}

/** @param deadline on the monotonic clock */
export function createRedelivery(context: Call<unknown>, deadline: number): Redelivery {
  const store = tasksOf(context);
  const msLeft = (): number => Math.max(0, deadline - systemClock.monotonic());
  /** The candidates that this call does not try again. */
  const finished = new Set<string>();

  function next(): Task | undefined {
    const own = ownTasks(context);
    // The agent can repair a refused task during a pause.
    const hasNews = own.some((task) => taskState(task) === "refused" && !lastTicket(task).seen);
    const delayed = own.filter((task) =>
      isRedeliverable(store, task) && !(hasNews && (faultOf(task)!.retryAt ?? 0) > Date.now()) &&
      !tasksBelow(store.list(), task).some((one) => taskState(one) === "unqueued")
    );
    return delayed.find((task) =>
      !finished.has(keyOf(task)) && delayed.find((one) => isInQueue(one, task)) === task
    );
  }

  async function deliver(): Promise<Task | null> {
    let backoff = FIRST_PAUSE_MS;
    let notBefore = 0;
    let outageBegan: number | undefined;
    for (let task = next(); task; task = next()) {
      const { kind, message, retryAt: asked = 0 } = faultOf(task)!;
      const retryAt = Math.max(asked, notBefore);
      const pause = retryAt - Date.now();
      outageBegan = kind === "throttled" ? undefined : outageBegan ?? Date.now();
      if (pause <= 0) {
        if (await attempt(context, task) || context.deliveryLimit?.msLeft() === 0) {
          finished.add(keyOf(task));
          [backoff, outageBegan] = [FIRST_PAUSE_MS, undefined];
        } else {
          notBefore = Date.now() + (asked > 0 ? FIRST_PAUSE_MS : backoff);
          backoff = Math.min(2 * backoff, MAX_PAUSE_MS);
        }
      } else if (
        outageBegan !== undefined && (pause > msLeft() || retryAt > outageBegan + OUTAGE_MS)
      ) {
        context.progress.line(describeDelay(task));
        finished.add(keyOf(task));
      } else if (msLeft() === 0) return task;
      else {
        context.progress.line(
          `${describeTask(task)} can be sent in ${Math.ceil(pause / 1000)} s: ${message}`,
        );
        // The jitter keeps agents that were refused together from returning together.
        const jitter = systemClock.random() * Math.min(pause / 4, FIRST_PAUSE_MS);
        await systemClock.sleep(Math.min(pause + jitter, msLeft()) + 1, context.signal);
      }
    }
    return null;
  }
  return { isDue: () => next() !== undefined, deliver };
}

const keyOf = (task: Task): string => `${task.name}:${lastTicket(task).candidate}`;

/** Whether HEAD has another version of the task, as after an amendment. */
function isRewritten(context: Context, task: Task): boolean {
  const { clone, list } = tasksOf(context);
  const [head, tip] = [clone.head().oid, lastSeenTip(clone, task.remote, task.branch ?? "HEAD")];
  return head !== null && tip !== null &&
    orElse(false, () => holdsNewerVersion(clone, list(), task, head, tip));
}

/** Returns false if another attempt may succeed. */
async function attempt(call: Call<unknown>, before: Task): Promise<boolean> {
  const store = tasksOf(call);
  const { name } = before;
  const deliver = (limited: Call<unknown>): Promise<void> =>
    inQueueOf(limited, before, (inQueue) => send(inQueue, name), { needsTip: "in-clone" });
  try {
    await (call.deliveryLimit?.run(call, deliver) ?? deliver(call));
    const task = store.get(name);
    if (task && lastTicket(task).ticket !== null) {
      call.progress.line(`delivered ${describeTask(task)}`);
    }
    return true;
  } catch (error) {
    if (!isAgentqError(error) || call.signal.aborted) throw error;
    await noteFault(store, before, lastTicket(before).candidate, error, call.signal);
    const task = store.get(name);
    return task === null || !isDelayed(task);
  }
}

async function send(call: Call<unknown>, name: string): Promise<void> {
  const store = tasksOf(call);
  const session = await openSession(call, { cached: true });
  // A push whose response was lost may have given it a ticket.
  await refreshTasks(store, session, call.signal);
  const task = store.get(name);
  if (task === null || !isRedeliverable(store, task) || hasLostBranch(task, session)) return;
  const { candidate, failure } = lastTicket(task);
  const outbox = await outboxOrNull(call);
  const record = (await outbox?.list({ candidate, undelivered: true }))?.find((one) =>
    one.task === task.id
  );
  if (outbox && record) {
    const order = await orderOf(call, outbox);
    await order.inTurn(record, () => deliverOne(call, session, outbox, record));
    return;
  }
  // Its record is in another state directory, and only that one knows the submission's id.
  if (failure === undefined) return;
  await assertBranchIsClear(call, session.queue);
  const request = {
    ...withFlags(plainRequest(candidate), task.flags),
    ...flagsOf(task.flags),
    ...describeCandidate(store.clone, candidate),
    ...worktreeOf(call),
  };
  const options = { ...waitOptions.parse({}), attempts: 1, noWait: true };
  const prepared = { request, session, isAttended: true };
  const ending = await runSubmit(createPipeline(call, options), prepared);
  await ending.settle(false);
}

/** The command that sends the task at once. */
function retryCommand(task: Task): string {
  if (lastTicket(task).failure === undefined) return spell("flush", ANY_BRANCH);
  const flags = submitFlags(withFlags(plainRequest(task.head), task.flags), null);
  return spell(
    "submit",
    flags,
    { background: true },
    task.isDefault ? undefined : { branch: task.branch },
  );
}

export const describeDelay = (task: Task): string =>
  `${describeTask(task)} is not queued yet: ${faultOf(task)!.message}\n` +
  `To send it without waiting, run ${retryCommand(task)}`;

/** What the agent can do about an open task that has no ticket. */
export function adviceOnUnsent(context: Context, task: Task): Advice {
  const fault = faultOf(task);
  const cause = fault?.message ?? lastTicket(task).failure;
  const fact = `${describeTask(task)} ${
    task.lostNumbers ? "is not in the queue any more" : "was never queued"
  }`;
  const reopen = spell("reopen", ANY_BRANCH, ...wordsFor(task));
  if (cause === undefined) {
    return { hint: `${fact}. To go on with it, run ${reopen}`, command: reopen };
  }
  const giveUp = spell("abandon", { keepAbove: true }, ANY_BRANCH, ...wordsFor(task));
  if (fault?.kind === "cancelled") {
    return {
      hint: `${describeTask(task)} must not land: ${cause}\nTo go on without it, run ${giveUp}`,
      command: giveUp,
    };
  }
  const advise = (text: string, command: string): Advice => ({
    hint: `${fact}: ${cause}\n${text}, run ${command}\nTo give it up, run ${giveUp}`,
    command,
  });
  if (isRewritten(context, task)) {
    const condition = fault?.kind === "rejected" ? " once the rejected content is gone" : "";
    return advise(`HEAD has a newer version of it. To queue that${condition}`, nextSubmit());
  }
  if (fault?.kind !== "rejected") {
    const edited = editedFilesOf(context.repository(), task);
    if (edited.length === 0) return advise("To try again", retryCommand(task));
    const correct = spell(
      "submit",
      { replace: task.name, message: task.title, background: true },
      task.isDefault ? undefined : { branch: task.branch },
    );
    const hint = [
      `${fact}: ${cause}`,
      `It was not sent again, because there are uncommitted edits in ${listPaths(edited)}.`,
      `If your edits correct it, finish them and run ${correct}`,
      `If they are other work, send it without them: ${retryCommand(task)}`,
      `To give it up, run ${giveUp}`,
    ].join("\n");
    // Only the agent knows which of these is right, so a script gets no command to obey.
    return { hint, command: null };
  }
  const rule =
    "What the origin rejected must leave the task's history, so a further commit does not help.";
  const isHead = context.repository().head().oid === task.head;
  if (isHead && fault.command) return advise(`${rule} To take it out`, fault.command);
  if (isHead && task.commits.length === 1) {
    return advise(`${rule} When you have edited the files`, spell("commit", { amend: true }));
  }
  return advise(`${rule} Edit its commits with git rebase -i. To check it out`, reopen);
}
