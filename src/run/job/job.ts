/** Takes one job from its text to the end of its task. It performs the steps that decide.ts chooses. */
import { spell } from "../../advice/spell.ts";
import { type AgentqError, type ErrorCode, isAgentqError } from "../../errors.ts";
import type { Client } from "../../landing/client/commands/mod.ts";
import {
  splitReport,
  type TaskStatusDocument,
} from "../../landing/client/commands/presentation.ts";
import { CHANGES_REQUESTED } from "../../landing/queue/chain/decision-text.ts";
import { systemClock } from "../../platform/clock.ts";
import { PauseRequest, PermanentFailure } from "../../queuefs/worker/reason.ts";
import { Blocked } from "../agent/blocked.ts";
import {
  afterBlock,
  afterRefusal,
  afterStop,
  afterStrayWork,
  INTERRUPTED,
  type Stop,
} from "../agent/briefing.ts";
import { flagsFor, inClone } from "../clone/clones.ts";
import { decide, type Facts, newestTicket, repairsUsed } from "../rules/decide.ts";
import type { Obstacle } from "../worker/deferral.ts";
import { isFault } from "../worker/faults.ts";
import { takeHookWarnings } from "../clone/hooks.ts";
import type { JobText } from "./job-text.ts";
import { onAllowedBranch } from "../clone/own-branch.ts";
import { trailerOf } from "./ownership.ts";
import { workBeyondTask, workOutsideHead } from "../clone/stray-work.ts";
import { REASONS } from "./withdrawal.ts";
import type { Workplace } from "../clone/workplace.ts";

/** The stops of `submit` that an edit can answer. Every other question is left to a person. */
const FOR_THE_AGENT: readonly ErrorCode[] = [
  "secret-found",
  "conflict-markers",
  "conflict-unresolved",
  "resolution-refused",
  "hook-failed",
  "operation-in-progress",
  "work-tree-dirty",
  "needs-sync",
];

/** The stops of `submit` after which the key's task decides. */
const OF_THE_TASK: readonly ErrorCode[] = [
  "nothing-to-commit",
  "task-taken",
  "task-cancelled",
  "key-conflict",
];

/** Whether `scrub` answers the stop and changes no file. It would restore deleted ones, which the job may have meant. */
function isScrubbable({ code, details }: AgentqError): boolean {
  if (code !== "secret-found" || details?.command === undefined) return false;
  return (details.findings as { deleted?: number }[]).every(({ deleted }) => !deleted);
}

/** `cancel` stops a waiting ticket first, and records its reason up to this much later. */
const REASON_LAG_MS = 2000;

const UNCHECKED = "its task has landed, and no check ran on it";

const COMMIT_YOURSELF =
  "The message was the job's first line. Commit all files yourself, with a message that the hook accepts.";

/** The options of `submit` that concern its checks. */
export type CheckOptions = Pick<
  NonNullable<Parameters<Client["submit"]>[0]>,
  "verifyCmd" | "verifyTimeout" | "leaseTtl" | "poll" | "jobs" | "noTicketCommands"
>;

export interface JobContext {
  readonly job: JobText;
  readonly place: Workplace;
  readonly checks: CheckOptions;
  readonly maxRepairs: number;
  /** The key's task. The job's own claim is not shown. @throws {Stopped} if the task is another job's */
  readTask(): Promise<TaskStatusDocument | null>;
  /** Call it once for each start of the agent. @throws if the job may start no further one */
  assertMayRun(): void;
  /** @throws if the job has been cancelled, or has gone to another worker */
  assertHeld(): Promise<void>;
  runAgent(text: string, task: TaskStatusDocument | null): Promise<void>;
  firstObstacle(): Promise<Obstacle | null>;
  onStep(text: string): void;
  warn(text: string): void;
}

export type Ending =
  | { readonly obstacle: Obstacle }
  /** `leftOut` describes the work in the clone that the task lacks. */
  | { readonly task: TaskStatusDocument; readonly leftOut: readonly string[] };

/** A dead letter that has a next step of its own. */
export class Stopped extends PermanentFailure {
  readonly why: string;
  readonly command: string;
  readonly outcome: "dead-letter" | "incomplete";

  constructor(why: string, command: string, outcome: Stopped["outcome"] = "dead-letter") {
    super(`${why}\nNext, run: ${command}`);
    this.why = why;
    this.command = command;
    this.outcome = outcome;
  }
}

/** @throws {PermanentFailure} if the job cannot land */
export async function runJob(context: JobContext): Promise<Ending> {
  const { job, place, checks, readTask, onStep } = context;
  const { record, use } = place;
  const { id: key, token } = record.current;
  const { verifyCmd: _command, verifyTimeout: _timeout, ...lander } = checks;
  const head = (): string | null => inClone(record.current.clone!, (clone) => clone.head().oid);
  const hasEdits = async (): Promise<boolean> =>
    (await use((client) => client.diff())).files.length > 0;

  async function needClone(): Promise<void> {
    if (record.current.clone === null || record.current.isSpoiled) await place.renewClone();
  }

  async function runAgent(task: TaskStatusDocument | null): Promise<void> {
    try {
      await context.runAgent(job.text, task);
    } catch (error) {
      if (error instanceof PauseRequest) {
        record.update({ stage: "unfinished", remark: record.current.remark || INTERRUPTED });
        throw error;
      }
      const hasSubmitted = newestTicket(await readTask()) !== newestTicket(task);
      if (error instanceof Blocked) {
        const goesOn = { stage: "unfinished" as const, remark: afterBlock(error.words) };
        // What the agent has submitted is withdrawn, and a retry repairs that task.
        record.update(hasSubmitted ? { stage: "idle", isSpoiled: true } : goesOn);
        throw error;
      }
      // An agent may fail after it has submitted by itself. Then its task decides.
      if (hasSubmitted) return record.update({ stage: "idle" });
      record.update({ stage: task === null ? "idle" : "failed", isSpoiled: true });
      throw error;
    }
    record.update({ stage: "finished", remark: "" });
  }

  async function begin(): Promise<void> {
    context.assertMayRun();
    await place.renewClone();
    onStep("the agent is working");
    record.update({
      ...{ stage: "running", ticket: null, base: head(), repairs: 0, briefing: "" },
      ...{ hasBegun: true, wasReminded: false, remark: "", newFiles: [] },
    });
    await runAgent(null);
  }

  /** Returns null if another clone has been quicker. */
  const reopen = ({ number, ended }: TaskStatusDocument) =>
    use((client) => client.reopen(number, { revive: ended?.reason === REASONS.dead })).then(
      (reopened) => reopened.outcome === "reopened" ? reopened : null,
      (error) => isAgentqError(error, "task-taken") ? null : Promise.reject(error),
    );

  async function repair(task: TaskStatusDocument, facts: Facts): Promise<void> {
    context.assertMayRun();
    const ticket = newestTicket(task);
    const hasBegun = facts.note.stage !== "idle" && facts.note.ticket === ticket;
    const repairs = hasBegun ? facts.note.repairs : repairsUsed(facts) + 1;
    onStep(`the agent is repairing task ${task.number} (${task.reason})`);
    await needClone();
    record.update({ stage: "running", ticket, repairs });
    const { result } = await use((client) => client.show(task.ticket));
    const reopened = await reopen(task);
    if (reopened === null) {
      // A clone whose open repair another has overtaken can never reopen the task, but a new one can.
      const now = await readTask();
      const isSpoiled = newestTicket(now) === ticket && now?.needs === "repair" &&
        now.claimedBy === null;
      return record.update({ stage: "idle", repairs: repairs - 1, isSpoiled });
    }
    const request = task.ended?.reason?.startsWith(CHANGES_REQUESTED) ? task.ended.reason : null;
    record.update({ briefing: afterRefusal(reopened, result, request), remark: "" });
    await runAgent(task);
  }

  function changedNothing(): Error {
    record.update({ stage: "running" });
    return new PermanentFailure("the agent changed nothing");
  }

  async function submit(task: TaskStatusDocument | null, facts: Facts): Promise<void> {
    const { ticket: before, base, wasReminded, isTitleRefused } = record.current;
    const clone = record.current.clone!;
    const ticket = newestTicket(task);
    const isSubmitted = ticket !== before;
    const isEdited = await hasEdits();
    // A repair inherits its message. In the task's own clone, the same title marks one.
    const usualTitle = task === null ? job.title : isSubmitted ? task.title : undefined;
    // With nothing to commit, no hook would see the title, and it would still name the landing.
    const title = isTitleRefused && task === null && !isEdited ? undefined : usualTitle;
    const message = title && task === null ? `${title}\n\n${trailerOf(token)}` : title;
    const { verifyCmd } = checks;
    /** The clone keeps the work, and this command asks the question again, with its answers. */
    const command = spell("submit", { message: title, key, verifyCmd }, flagsFor(clone));
    if (isSubmitted && !isEdited && task?.tickets.some((one) => one.candidate === head())) {
      return record.update({ stage: "idle" });
    }
    const strays = isSubmitted ? [] : inClone(clone, (opened) => workOutsideHead(opened, task));
    if (strays.length > 0 && wasReminded) {
      const why = `nothing was submitted, because the agent left work in ${strays.join(", ")}`;
      throw new Stopped(why, command, "incomplete");
    }
    if (strays.length > 0) {
      const briefing = afterStrayWork(strays);
      return record.update({ stage: "unfinished", briefing, wasReminded: true });
    }
    if (task === null && !isEdited && head() === base) throw changedNothing();
    await context.assertHeld();
    let stop: Stop;
    let needsScrub = false;
    try {
      const result = await onAllowedBranch(
        clone,
        record.current.id,
        () => use((client) => client.submit({ ...checks, key, message, noWait: true })),
      );
      if (result.ticket !== null && newestTicket(await readTask()) !== before) {
        return record.update({ stage: "idle" });
      }
      stop = { message: result.reason, detail: splitReport(result).body };
    } catch (error) {
      if (!isAgentqError(error, ...FOR_THE_AGENT)) {
        if (!isAgentqError(error) || isFault(error)) throw error;
        const now = await readTask();
        const isUnchanged = newestTicket(now) === before && now?.state !== "cancelled";
        if (isAgentqError(error, "nothing-to-commit", "task-cancelled") && isUnchanged) {
          throw changedNothing();
        }
        if (now === null || !OF_THE_TASK.includes(error.code)) {
          throw new Stopped(error.message, command);
        }
        return record.update({ stage: "idle" });
      }
      const { hook, output } = error.details ?? {};
      const isOfTitle = hook === "commit-msg" && task === null;
      if (isOfTitle) record.update({ isTitleRefused: true });
      const answers = error.code === "work-tree-dirty" && error.hint;
      const detail = [output, answers, isOfTitle && COMMIT_YOURSELF].filter(Boolean).join("\n");
      stop = { message: error.message, detail };
      needsScrub = isScrubbable(error);
    }
    if (repairsUsed(facts) >= facts.maxRepairs) throw new Stopped(stop.message, command);
    // No edit takes a finding out of a commit. If this cannot either, the next submit stops again.
    if (needsScrub) await use((client) => client.scrub()).catch(() => {});
    const repairs = repairsUsed(facts) + 1;
    record.update({ stage: "unfinished", ticket, repairs, briefing: afterStop(stop) });
  }

  /** Returns false if the task has to wait for a repair of the branch. */
  async function requeue(task: TaskStatusDocument): Promise<boolean> {
    await needClone();
    await use((client) => client.land({ ...lander, max: 1 }));
    const now = await readTask();
    if (newestTicket(now) !== newestTicket(task) || now?.needs !== task.needs) return true;
    if (task.needs === "branch") return false;
    // `land` leaves a task that has to be rebased.
    if (await reopen(task)) record.update({ stage: "finished", ticket: newestTicket(task) });
    return true;
  }

  async function leftOutOf(task: TaskStatusDocument): Promise<string[]> {
    const { clone, isSpoiled } = record.current;
    if (clone === null || isSpoiled) return [];
    const isEdited = await hasEdits();
    return inClone(clone, (opened) => workBeyondTask(opened, task, isEdited));
  }

  for (let hasWaitedForReason = false;;) {
    const task = await readTask();
    const note = record.current;
    if (note.clone !== null) takeHookWarnings(note.clone).forEach(context.warn);
    // A retry must reach the agent, even if no repairs are allowed.
    const maxRepairs = Math.max(context.maxRepairs, Number(note.retriedAt !== null));
    const facts: Facts = { task, note, maxRepairs };
    const step = decide(facts);
    const isOver = ["acknowledge", "give-up", "defer", "wait"].includes(step);
    if (isOver && note.stage !== "idle") record.update({ stage: "idle" });
    switch (step) {
      case "begin": {
        const obstacle = await context.firstObstacle();
        if (obstacle !== null) return { obstacle };
        await begin();
        break;
      }
      case "resume":
        context.assertMayRun();
        onStep("the agent goes on");
        await runAgent(task);
        break;
      case "submit":
        await submit(task, facts);
        break;
      case "repair":
        await repair(task!, facts);
        break;
      case "wait": {
        onStep(`task ${task!.number} is queued`);
        await needClone();
        const { unchecked } = await use((client) => client.wait({ ...lander, key }));
        if (unchecked) context.warn(UNCHECKED);
        break;
      }
      case "requeue":
        if (await requeue(task!)) break;
        return { obstacle: { what: "a repair of the branch", isTemporary: false } };
      case "defer": {
        const { claimedBy, number, parent } = task!;
        const what = claimedBy === null
          ? `task ${parent} to land`
          : `${claimedBy} to repair task ${number}`;
        return { obstacle: { what, isTemporary: claimedBy !== null } };
      }
      case "acknowledge":
        return { task: task!, leftOut: await leftOutOf(task!) };
      case "give-up": {
        const { number, ticket, state, reason, onBranch, ended } = task!;
        if (state === "cancelled" && !ended?.by && !hasWaitedForReason) {
          hasWaitedForReason = true;
          await systemClock.sleep(REASON_LAG_MS);
          break;
        }
        const why = onBranch === false ? "was undone" : `has not landed: ${reason ?? state}`;
        throw new Stopped(`task ${number} ${why}`, spell("show", ticket));
      }
    }
  }
}
