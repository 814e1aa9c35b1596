/** `wait --all`: lands until the queue is empty, and says from one snapshot whether any task of the branch is open. */
import type * as z from "zod/mini";
import { spell } from "../../../../../advice/spell.ts";
import { systemClock } from "../../../../../platform/clock.ts";
import type { Context } from "../../../call/context.ts";
import { landerOptionsOf } from "../../../call/lander-setup.ts";
import type { Call, waitOptions } from "../../../call/options.ts";
import {
  type LandingSession,
  openSession,
  withNewSnapshot,
  worktreeName,
} from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { numberOf } from "../../../../queue/chain/chain.ts";
import { hasResult } from "../../../../queue/chain/early.ts";
import { documentOfResult } from "../../../../reports/documents/documents.ts";
import { waitForTicket } from "../../../../lander/loop/wait-for-ticket.ts";
import type { ResultDocument } from "../../../../reports/documents/result-schema.ts";
import { assertNotRewound } from "../../../submission/admit/rewound.ts";
import { readerOf } from "../../../submission/sharing/lookup.ts";
import { requeueReady } from "../../../submission/sharing/ready.ts";
import type { Ledger } from "../../../../clone/tasks/ledger/derive.ts";
import { openTasksIn } from "../../../../clone/tasks/ledger/document.ts";
import {
  isAboveCancelled,
  isResting,
  offerWithoutParent,
} from "../../../../clone/tasks/ledger/open.ts";
import type { TaskStatusDocument } from "../../../../clone/tasks/ledger/schema.ts";
import { describeWindow } from "../../../../clone/tasks/ledger/window-text.ts";
import { describeTask } from "../../../../clone/tasks/naming.ts";
import { refreshTasks, sharedTaskOf } from "../../../../clone/tasks/refresh.ts";
import { isCalledOff, isOpen, type Task, taskState } from "../../../../clone/tasks/task.ts";
import { openTasksOf, ownDrafts } from "../shared/document.ts";
import { ANY_BRANCH } from "../shared/find.ts";
import type { WaitDocument } from "../shared/schemas.ts";
import { ledgerFrom } from "../../../submission/sharing/lookup.ts";
import { isFreeToTake } from "../repair/take-over.ts";
import type { Verdict } from "./view.ts";
import { untilChange } from "./watch.ts";
import { openTaskQueue } from "../shared/withdraw.ts";

type Options = z.output<typeof waitOptions>;

export async function waitForAll(
  context: Call<WaitDocument>,
  options: Options,
  warnings: string[],
): Promise<{ document: WaitDocument; session: LandingSession }> {
  const { signal, progress } = context;
  const deadline = systemClock.monotonic() + options.waitTimeout * 1000;
  const msLeft = (): number => Math.max(0, deadline - systemClock.monotonic());
  const hasClone = context.repositoryOrNull() !== null;
  let session = hasClone
    ? await openTaskQueue(context)
    : await openSession(context, { cached: true });
  const lander = landerOptionsOf(context, options, session);
  const results: ResultDocument[] = [];

  for (let isFirst = true;; isFirst = false, session = await withNewSnapshot(context, session)) {
    if (await requeueReady(context, session, { runsChecks: options.jobs !== 0 }) > 0) {
      session = await withNewSnapshot(context, session);
    }
    const { queue, snapshot } = session;
    let last = numberOf(snapshot.queue);
    while (last >= snapshot.next && hasResult(snapshot, last)) last--;
    const isEmpty = last < snapshot.next;
    if (!isEmpty && (isFirst || msLeft() > 0)) {
      await waitForTicket(queue, snapshot, last, {
        ...lander,
        timeout: msLeft(),
        onResult: (entry) => void (entry.message.landed && results.push(documentOfResult(entry))),
      });
      continue;
    }

    const ledger = await ledgerFrom(context, session);
    const own = hasClone ? await refreshTasks(tasksOf(context), session, signal) : [];
    const tasks = openTasksIn(ledger, readerOf(context, queue));
    const verdict = isEmpty ? verdictOn(context, ledger, tasks, own) : null;
    if (verdict === null && msLeft() > 0) {
      const until = Math.min(...tasks.map(({ reservedUntil }) => reservedUntil ?? Infinity));
      progress.update("waiting for other agents' repairs");
      await untilChange(
        { session },
        { ...options, waitTimeout: msLeft() / 1000 },
        signal,
        (now) =>
          now.claimsHead !== snapshot.claimsHead || now.decisionsHead !== snapshot.decisionsHead ||
          Date.now() >= until,
      );
      signal.throwIfAborted();
      continue;
    }
    if (verdict?.outcome === "done") await assertNotRewound(context, session);
    if (ledger.from > 0) progress.warn(describeWindow(ledger.from));
    const document: WaitDocument = {
      schema: "agentq.wait/1",
      ...verdict ?? timeIsUp(context, ledger),
      results,
      open: hasClone ? openTasksOf(context) : [],
      all: tasks,
      drafts: hasClone ? ownDrafts(context) : [],
      warnings,
    };
    return { document, session };
  }
}

function timeIsUp(context: Context, { tasks }: Ledger): Verdict {
  const [wait, next] = [spell("wait", { all: true }), spell("reopen", { next: true })];
  const hint = `To keep waiting, run ${wait}`;
  return tasks.some((task) => isFreeToTake(context, task, []))
    ? { outcome: "queued", hint: `To repair a task meanwhile, run ${next}\n${hint}`, command: next }
    : { outcome: "queued", hint, command: wait };
}

/** Null if every open task is somebody else's to repair for now. */
function verdictOn(
  context: Context,
  ledger: Ledger,
  tasks: readonly TaskStatusDocument[],
  known: readonly Task[],
): Verdict | null {
  const refuse = (text: string, command: string): Verdict => ({
    outcome: "refused",
    hint: `${text}, run ${command}`,
    command,
  });
  const own = known.filter((task) => task.worktree === worktreeName(context) && isOpen(task));
  // The origin does not show these as open, or as this worktree's.
  const local = own.find((task) =>
    task.mark === "reopened" || taskState(task) === "unqueued" ||
    !isCalledOff(task) && !sharedTaskOf(ledger, task)?.needs
  );
  if (local) {
    return refuse(
      `${describeTask(local)} is ${taskState(local)}. To see what it needs`,
      spell("wait", ANY_BRANCH),
    );
  }
  if (tasks.length === 0) return { outcome: "done", hint: null, command: null };
  if (ledger.tasks.some((task) => isFreeToTake(context, task, own))) {
    return refuse("To take the next task over", spell("reopen", { next: true }));
  }
  const resting = ledger.tasks.filter((task) => isResting(task, Date.now())).map(({ number }) =>
    number
  );
  if (tasks.some((task) => task.reservedUntil !== null && !resting.includes(task.number))) {
    return null;
  }
  if (resting.length > 0) {
    return refuse(
      `The last repair of task ${resting[0]} was aborted. To take it over`,
      spell("reopen", resting[0]),
    );
  }
  const first = tasks.find(({ needs }) => needs !== "parent") ?? tasks[0]!;
  const verdict = refuse(
    `Tell the user that these tasks need a decision. To read about task ${first.number}`,
    spell("show", first.ticket),
  );
  const offers = ledger.tasks.filter((task) => isAboveCancelled(ledger, task))
    .map((task) => offerWithoutParent(ledger, task));
  return { ...verdict, hint: [verdict.hint, ...offers].join("\n") };
}
