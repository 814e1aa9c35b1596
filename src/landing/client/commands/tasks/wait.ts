/**
 * `wait` without a ticket: follows the worktree's tasks, and drives the queues of all their branches at once.
 *
 *   survey each queue ─▶ collect the landings ─▶ a task needs the agent, none is left, or the time is up ─▶ report
 *          ▲                     │
 *          └── land until any of the queues has news
 *
 * It keeps no state of its own, and it reports a refusal each time until the task is repaired or given up.
 */
import * as z from "zod/mini";
import { DEFAULTS } from "../../../../advice/command.ts";
import { spell } from "../../../../advice/spell.ts";
import { systemClock } from "../../../../platform/clock.ts";
import { formatDuration } from "../../../../platform/format.ts";
import { createDeliveryLimit } from "../../call/delivery-limit.ts";
import { type Call, flag, seconds, waitOptions } from "../../call/options.ts";
import { tasksOf } from "../../call/tasks.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import { isEnabled } from "../../../settings/requires.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import { requirementOf } from "../../call/requirement.ts";
import { relayWaiterWarnings } from "../../submission/background/warnings.ts";
import { adviceOnOutdated } from "../../submission/conclude/follow-repair.ts";
import { moveToNewestLanding, recoverUpdate } from "../../submission/conclude/update-clone.ts";
import { overtakingOf, vetoOf } from "../../submission/sharing/objections.ts";
import { markSeen, updateTicket } from "../../../clone/tasks/events.ts";
import { describeTask, firstTicket, labelOf, wordsFor } from "../../../clone/tasks/naming.ts";
import { continuesReopened } from "../../../clone/tasks/reopened.ts";
import { isOpen, isVetoed, lastTicket, taskState } from "../../../clone/tasks/task.ts";
import { collectWarnings } from "../../call/warnings.ts";
import { isOrphaned } from "../../../clone/tasks/worktree-id.ts";
import { askInTurn } from "../../../lander/train/broken/advice.ts";
import { lastSeenTip } from "../../../clone/working-copy/switch/lines.ts";
import { adviceOnCancelled } from "./cancelled.ts";
import { nextSubmit, openTasksOf, ownDrafts } from "./document.ts";
import { ANY_BRANCH, ownTasks, withQueueFlags, worktreeName } from "./find.ts";
import { recoverTasks } from "./recover.ts";
import { offerRepair } from "./repair-offer.ts";
import type { WaitDocument } from "./schemas.ts";
import { createSurveyor, type Item, type Survey } from "./survey.ts";
import { DONE, verdictOnWorktree } from "./unsubmitted.ts";
import { untilNews, type Waiting, waitOn } from "./watch.ts";
import { knownConflict } from "./known-conflict.ts";
import { adviceOnUnsent, createRedelivery, describeDelay } from "./delayed.ts";
import { isAgentqError } from "../../../../errors.ts";
import { lostBranchError } from "../../../clone/tasks/renamed.ts";

export const OPTIONS = z.extend(waitOptions, {
  waitTimeout: z.optional(seconds(0)),
  all: flag,
  leaveUnsubmitted: flag,
});

type Given = z.output<typeof OPTIONS>;
type Options = Given & { readonly waitTimeout: number; readonly hasTimeout: boolean };
type Advice = Pick<WaitDocument, "hint" | "command">;

export async function run(context: Call<WaitDocument>, given: Given): Promise<WaitDocument> {
  const { waitTimeout = Number(DEFAULTS.waitTimeout) } = given;
  const options = { ...given, waitTimeout, hasTimeout: given.waitTimeout !== undefined };
  const warnings = collectWarnings(context);
  relayWaiterWarnings(context);
  recoverUpdate(context);
  await recoverTasks(context);
  const deadline = systemClock.monotonic() + options.waitTimeout * 1000;
  context.deliveryLimit = createDeliveryLimit(deadline);
  if (!options.all) return await waitForOwn(context, options, deadline, { warnings, results: [] });
  const { waitForAll } = await import("./wait-all.ts");
  const { document, session } = await waitForAll(context, options, warnings);
  const coversOwnWork = document.outcome === "done" && context.repositoryOrNull() !== null &&
    isEnabled(await requirementOf(context, session), "ownWorkInWaitAll");
  if (coversOwnWork) return await waitForOwn(context, options, deadline, document);
  await context.report(document);
  return document;
}

/** @param earlier what the call has to report so far */
async function waitForOwn(
  context: Call<WaitDocument>,
  options: Options,
  deadline: number,
  earlier: Pick<WaitDocument, "results" | "all" | "warnings">,
): Promise<WaitDocument> {
  await adoptOrphans(context);
  const timeLeft = (): Options => ({
    ...options,
    waitTimeout: Math.max(0, deadline - systemClock.monotonic()) / 1000,
  });
  const runsChecks = options.jobs !== 0 && options.waitTimeout > 0;
  const surveyAll = createSurveyor(
    context as Call<unknown>,
    () => timeLeft().waitTimeout * 1000,
    runsChecks,
  );
  const redelivery = createRedelivery(context as Call<unknown>, deadline);
  const landings: ResultDocument[] = [];
  let waiting: Waiting[] = [];

  const documentOf = (
    outcome: WaitDocument["outcome"],
    more: ResultDocument[],
    advice: Advice,
  ): WaitDocument => ({
    schema: "agentq.wait/1",
    outcome,
    results: [
      ...earlier.results.filter(({ landed }) => !landings.some((one) => one.landed === landed)),
      ...landings,
      ...more,
    ],
    ...(earlier.all && { all: earlier.all }),
    open: openTasksOf(context),
    drafts: ownDrafts(context),
    ...advice,
    warnings: earlier.warnings,
  });
  async function finish(...args: Parameters<typeof documentOf>): Promise<WaitDocument> {
    const document = documentOf(...args);
    await context.report(document);
    return document;
  }

  /** Collects a landing, or reports what needs the agent. A refusal counts as seen once the caller has it. */
  async function tell(survey: Survey, item: Item): Promise<WaitDocument | null> {
    const advice = withQueueFlags(survey.call, () => adviceWithoutResult(context, item));
    if (advice) return await finish("refused", [], advice);
    let document: WaitDocument | null = null;
    // A cancelled ticket gets its result only at the front of the queue.
    const isCancelled = item.task !== null && lastTicket(item.task).reason === REASONS.cancelled;
    await waitOn(
      survey,
      item.ticket!,
      isCancelled ? { ...options, waitTimeout: 0 } : timeLeft(),
      async (given) => {
        // After a conflict in generated files, the task has a new ticket.
        if (given.outcome === "queued") return true;
        const result = withTurnToRepair(given, item);
        if (result.outcome === "landed" || result.reason === REASONS.nothing) {
          landings.push(result);
        } else {
          document = documentOf("refused", [result], {
            hint: null,
            command: result.command ?? null,
          });
        }
        const isReceived = document === null || await context.report(document);
        if (isReceived && item.task) await markSeen(tasksOf(context), item.task);
        if (isReceived && item.task && item.step.do === "tell" && item.step.inTurn) {
          await updateTicket(tasksOf(context), item.task, lastTicket(item.task), {
            wasAsked: true,
          });
        }
        return isReceived;
      },
    );
    return document;
  }

  for (let isFirst = true;; isFirst = false) {
    const throttled = await redelivery.deliver();
    if (throttled) {
      const command = spell("wait", { leaveUnsubmitted: options.leaveUnsubmitted }, ANY_BRANCH);
      const hint = `To keep waiting, run ${command}\n${describeDelay(throttled)}`;
      return await finish("queued", [], { hint, command });
    }
    const surveys = await surveyAll();
    // A survey sends the saved submissions, which can fail too.
    if (redelivery.isDue()) continue;
    const all = surveys.flatMap((survey) => survey.items.map((item) => ({ survey, item })));
    const news = all.filter(({ item: { step } }) => step.do === "tell" || step.do === "requeue");

    const landsFirst = timeLeft().waitTimeout > 0 && all.some(({ item }) =>
      item.step.do === "follow"
    ) &&
      news.every(({ item }) => canWait(item) || item.task && !isOpen(item.task));
    for (const { survey, item } of news.sort((a, b) => urgencyOf(a.item) - urgencyOf(b.item))) {
      if (landsFirst && canWait(item)) continue;
      const document = await tell(survey, item);
      if (document) return document;
    }
    if (all.length === news.length && openTasksOf(context).length === 0) {
      const cancelled = adviceOnCancelled(context);
      if (cancelled) return await finish("refused", [], cancelled);
      const verdict = options.leaveUnsubmitted ? DONE : await verdictOnWorktree(context);
      if (verdict.outcome !== "done") return await finish(verdict.outcome, [], verdict);
      await moveToNewestLanding(context, ownTasks(context));
      return await finish("done", [], adviceOnOutdated(context, ownTasks(context)) ?? verdict);
    }
    const followed = waiting.filter(({ result }) =>
      all.some(({ item }) => item.step.do === "follow" && item.ticket === result.ticket)
    );
    // A caller that sets no timeout may not be ready for a call that ends early.
    const mayEndEarly = options.waitTimeout !== DEFAULTS.waitTimeout ||
      options.hasTimeout &&
        all.some(({ item: { task } }) => task && isEnabled(task, "repairOnTop"));
    // As text, the timeout is spelled although it equals the default.
    const keepsDefault = mayEndEarly && options.waitTimeout === DEFAULTS.waitTimeout;
    const command = spell(
      "wait",
      { leaveUnsubmitted: options.leaveUnsubmitted },
      keepsDefault ? { waitTimeout: String(options.waitTimeout) } : {},
      options.all ? { all: true } : ANY_BRANCH,
    );
    const narrowed = followed.find(({ failing, result }) =>
      failing && isEnabled(failing, "repairCommand") && result.unconfirmedFailure?.isNarrowed
    );
    if (narrowed?.failing) {
      const { failing: task, result } = narrowed;
      return await finish("queued", [result], await offerRepair(context, task, result, command));
    }
    const failing = followed.flatMap(({ failing }) => failing ?? []);
    const conflict = mayEndEarly && timeLeft().waitTimeout > 0 &&
      await knownConflict(surveys, options);
    if (conflict || failing.length > 0 || !isFirst && timeLeft().waitTimeout === 0) {
      const hint = [
        ...all.flatMap(({ item }) => describeParked(item)),
        ...conflict ? [conflict.fact, conflict.offer] : [],
        `To keep waiting, run ${command}`,
        ...failing.map((task) =>
          `If ${labelOf(task)} caused that failure, you can repair it now: ${
            spell("reopen", ANY_BRANCH, ...wordsFor(task))
          }`
        ),
      ].join("\n");
      if (conflict) {
        await updateTicket(tasksOf(context), conflict.task, lastTicket(conflict.task), {
          conflictShown: true,
        });
      }
      for (const task of failing) {
        await updateTicket(tasksOf(context), task, lastTicket(task), { forewarned: true });
      }
      return await finish("queued", followed.map(({ result }) => result), { hint, command });
    }
    waiting = await untilNews(context, surveys, timeLeft(), mayEndEarly).catch(async (error) => {
      // The branch may have been renamed during this call.
      if (!isAgentqError(error, "branch-rewound", "branch-unknown")) throw error;
      if (!(await surveyAll()).some(({ items }) => items.some((one) => one.mustMove))) throw error;
      return [];
    });
  }
}

/** A cancellation, or a refusal that the agent has seen, does not keep the other tasks from landing. */
function canWait({ task }: Item): boolean {
  if (task === null || task.mark) return false;
  return isVetoed(task) || task.shared === true && isOpen(task) && lastTicket(task).seen === true;
}

/** Landings come first, then the repair that is under way, and then the oldest task, on which others may depend. */
function urgencyOf({ task }: Item): number {
  if (task === null) return 0;
  if (!isOpen(task)) return -2;
  return taskState(task) === "reopened" ? -1 : Number(task.name.slice(1));
}

/** The main worktree takes on what a removed one has left without learning its result. */
async function adoptOrphans(context: Call<WaitDocument>): Promise<void> {
  if (worktreeName(context) !== null) return;
  const store = tasksOf(context);
  for (const task of store.list()) {
    const isUnseen = task.shared && isOpen(task) && !lastTicket(task).seen;
    if (!isUnseen || !isOrphaned(store.clone.commonDir, task)) continue;
    await store.update(task.name, (now) => ({ ...now, worktree: null }));
  }
}

function describeParked({ task, step }: Item): string[] {
  if (step.do !== "park") return [];
  const waits = `${labelOf(task!)} waits for ${step.waitsFor}.`;
  if (step.until === undefined || step.isTaken) return [waits];
  const turn = formatDuration(Math.max(0, step.until - systemClock.wall()));
  return [
    `${waits} Another agent was asked for it, and your turn comes in ${turn}.`,
    `To see what broke and who was asked, run ${
      spell(
        "show",
        ANY_BRANCH,
        task!.shared ? lastTicket(task!).ticket! : task!.name,
        wordsFor(task!)[1],
      )
    }`,
  ];
}

function withTurnToRepair(result: ResultDocument, { step }: Item): ResultDocument {
  const { broken } = result;
  return broken && step.do === "tell" && step.inTurn ? { ...result, ...askInTurn(broken) } : result;
}

/** Null if the ticket's result says what to do. */
function adviceWithoutResult(
  context: Call<WaitDocument>,
  { task, ticket, step, mustMove }: Item,
): Advice | null {
  const advise = (text: string, command: string): Advice => ({
    hint: `${text}, run ${command}`,
    command,
  });
  if (task === null) {
    return ticket === null
      ? advise("A submission has no ticket yet. To deliver it", spell("flush"))
      : null;
  }
  if (!isOpen(task)) return null;
  if (mustMove) {
    const { message, hint, details } = lostBranchError(tasksOf(context).list(), task);
    return { hint: `${message}.\n${hint}`, command: String(details!.command) };
  }
  const name = describeTask(task);
  const reopen = spell("reopen", ANY_BRANCH, ...wordsFor(task));
  if (task.mark === "reopened" && (isVetoed(task) || task.isOvertaken)) {
    const { message, hint, details } = isVetoed(task) ? vetoOf(task) : overtakingOf(task);
    return { hint: `${message}\n${hint}`, command: String(details!.command) };
  }
  const { reason, by, closed } = lastTicket(task);
  if (reason === REASONS.nothing && !closed && !task.mark) {
    const show = spell("show", ANY_BRANCH, firstTicket(task), wordsFor(task)[1], { patch: true });
    const close = spell("abandon", ANY_BRANCH, { keepAbove: true }, ...wordsFor(task));
    const { hint, command } = advise(
      `The repair of ${name} by ${by} left nothing to land. To read its first version`,
      show,
    );
    return {
      hint:
        `${hint}\nIf the branch lacks that work, run ${reopen}\nIf the branch has it, run ${close}`,
      command,
    };
  }
  if (task.mark === "reopened") {
    const clone = context.repository();
    const [head, tip] = [clone.head().oid, lastSeenTip(clone, task.remote, task.branch ?? "HEAD")];
    return head && continuesReopened(clone, task, head, tip)
      ? advise(`${name} is reopened. When its repair is ready`, nextSubmit())
      : advise(`${name} is reopened, but this worktree has left it. To go back to it`, reopen);
  }
  if (step.do === "requeue") return advise(`${name} no longer applies. To repair it`, reopen);
  if (ticket === null) return adviceOnUnsent(context, task);
  if (!lastTicket(task).withdrawn) return null;
  return advise(`${name} was withdrawn for a repair. To go on with it`, reopen);
}
