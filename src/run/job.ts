/** Takes one job from its text to the end of its task. It performs the steps that decide.ts chooses. */
import { spell } from "../advice/spell.ts";
import { type AgentqError, type ErrorCode, isAgentqError } from "../errors.ts";
import { ORIGIN_ERRORS } from "../errors/origin.ts";
import type { Client } from "../landing/client/commands/mod.ts";
import type { TaskStatusDocument } from "../landing/client/commands/presentation.ts";
import { identityLine } from "../landing/clone/working-copy/identity.ts";
import { PauseRequest, PermanentFailure } from "../queuefs/worker/reason.ts";
import { afterRefusal, afterStop, INTERRUPTED, promptOf } from "./briefing.ts";
import { dropLocalWork, inClone, removeClone } from "./clones.ts";
import { decide, type Facts, hasLanded, newestTicket, repairsUsed } from "./decide.ts";
import type { Obstacle } from "./deferral.ts";
import { digestIn, type JobText } from "./job-text.ts";
import { hasStrayLink, hidesFiles, removeUntracked, resetSettings } from "./leftovers.ts";
import type { Note, Slot } from "./slots.ts";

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

const UNCHECKED = "its task has landed, and no check ran on it";

/** The options of `submit` that concern its checks. */
export type CheckOptions = Pick<
  NonNullable<Parameters<Client["submit"]>[0]>,
  "verifyCmd" | "verifyTimeout" | "leaseTtl" | "poll" | "jobs" | "noTicketCommands"
>;

export interface JobContext {
  readonly id: string;
  readonly job: JobText;
  readonly slot: Slot;
  /** A client of the slot's clone. */
  readonly client: Client;
  readonly checks: CheckOptions;
  readonly maxRepairs: number;
  /** Whether an earlier delivery of this job may have made its task. */
  readonly isResumed: boolean;
  /** The earliest time at which the job is known to have been in its queue. */
  readonly waitingSince: number;
  /** @throws if the job may start no further agent */
  assertMayRun(): void;
  runAgent(prompt: string): Promise<void>;
  prepareClone(): Promise<void>;
  firstObstacle(): Promise<Obstacle | null>;
  onStep(text: string): void;
  warn(text: string): void;
}

export type Ending =
  | { readonly obstacle: Obstacle }
  /** `leftOut` is the command that shows edits which the task lacks. */
  | { readonly task: TaskStatusDocument; readonly leftOut?: string | undefined };

/** A dead letter that has a next step of its own. */
export class Stopped extends PermanentFailure {
  readonly why: string;
  readonly command: string;

  constructor(why: string, command: string) {
    super(`${why}\nNext, run: ${command}`);
    this.why = why;
    this.command = command;
  }
}

export const isOfOrigin = (error: unknown): boolean =>
  isAgentqError(error) && error.code in ORIGIN_ERRORS;

export const taskOrNull = (client: Client, key: string): Promise<TaskStatusDocument | null> =>
  client.task({ key }).catch((error) =>
    isAgentqError(error, "task-unknown") ? null : Promise.reject(error)
  );

/** @throws {PermanentFailure} if the job cannot land */
export async function runJob(context: JobContext): Promise<Ending> {
  const { id: key, job, slot, client, checks, maxRepairs, onStep } = context;
  const { verifyCmd: _command, verifyTimeout: _timeout, ...lander } = checks;
  const head = (): string | null => inClone(slot.directory, (clone) => clone.head().oid);
  const inSlot = { repo: slot.directory, remote: null };
  /** The note of edits that cannot join the task. It goes on reserving the slot for them. */
  let leftOut: Note | undefined;
  let ownsKey = context.isResumed;
  /** Whether the clone has been reset for this delivery. Later ignored files are the job's own. */
  let isReset = false;

  async function runAgent(task: TaskStatusDocument | null): Promise<void> {
    const { briefing } = slot.note;
    try {
      await context.runAgent(promptOf(briefing, job.text));
    } catch (error) {
      if (error instanceof PauseRequest) {
        slot.record({ stage: "unfinished", briefing: briefing || INTERRUPTED });
        throw error;
      }
      // An agent may fail after it has submitted by itself. Then its task decides.
      if (newestTicket(await taskOrNull(client, key)) !== newestTicket(task)) {
        return slot.record({ stage: "idle" });
      }
      slot.record({ stage: task === null ? "idle" : "failed" });
      throw error;
    }
    slot.record({ stage: "finished" });
  }

  /** Makes the clone like a fresh one. Returns the tip. */
  async function resetClone(): Promise<string | null> {
    async function start() {
      await context.prepareClone();
      resetSettings(slot.directory);
      if (inClone(slot.directory, hidesFiles)) throw new Error("the index hides files");
      const started = await client.start();
      if (inClone(slot.directory, hasStrayLink)) throw new Error("a link has replaced a file");
      return started;
    }
    const { head: tip, branch } = await start().catch((error) => {
      if (isOfOrigin(error) || isAgentqError(error, "interrupted")) throw error;
      // An agent can leave its clone in any state, as with a lock file or amid a rebase.
      removeClone(slot.directory);
      return start();
    });
    inClone(slot.directory, (clone) => {
      identityLine(clone.config, "author");
      dropLocalWork(clone, branch!);
      removeUntracked(clone);
    });
    isReset = true;
    return tip;
  }

  async function begin(): Promise<void> {
    context.assertMayRun();
    onStep("the agent is working");
    const base = await resetClone();
    ownsKey = true;
    slot.setBegun(true);
    slot.record({ stage: "running", ticket: null, base, repairs: 0, briefing: "" });
    await runAgent(null);
  }

  /** Returns null if another clone has been quicker. */
  const reopen = (task: TaskStatusDocument) =>
    client.reopen(task.number).then(
      (reopened) => reopened.outcome === "reopened" ? reopened : null,
      (error) => isAgentqError(error, "task-taken") ? null : Promise.reject(error),
    );

  async function repair(task: TaskStatusDocument, facts: Facts): Promise<void> {
    context.assertMayRun();
    const ticket = newestTicket(task);
    const hasBegun = slot.note.stage !== "idle" && slot.note.ticket === ticket;
    const repairs = hasBegun ? slot.note.repairs : repairsUsed(facts) + 1;
    onStep(`the agent is repairing task ${task.number} (${task.reason})`);
    if (hasBegun ? slot.note.stage === "failed" : !isReset) await resetClone();
    // The note comes first, so that the job returns to the slot that has the claim.
    slot.record({ stage: "running", ticket, repairs });
    const { result } = await client.show(task.ticket);
    const reopened = await reopen(task);
    if (reopened === null) return slot.record({ stage: "idle", repairs: repairs - 1 });
    slot.record({ briefing: afterRefusal(reopened, result) });
    await runAgent(task);
  }

  function changedNothing(): Error {
    slot.record({ stage: "running" });
    return new PermanentFailure("the agent changed nothing");
  }

  async function submit(task: TaskStatusDocument | null, facts: Facts): Promise<void> {
    const isSubmitted = newestTicket(task) !== slot.note.ticket;
    const hasEdits = (await client.diff()).files.length > 0;
    if (task === null && !hasEdits && head() === slot.note.base) throw changedNothing();
    if (isSubmitted && !hasEdits && task?.tickets.some((one) => one.candidate === head())) {
      return slot.record({ stage: "idle" });
    }
    // A repair inherits its message. In the task's own clone, the same title marks one.
    const message = task === null ? job.message : isSubmitted ? task.title : undefined;
    let stop: Pick<AgentqError, "message" | "hint">;
    try {
      const result = await client.submit({ ...checks, key, message, noWait: true });
      if (
        result.ticket !== null && newestTicket(await taskOrNull(client, key)) !== slot.note.ticket
      ) {
        return slot.record({ stage: "idle" });
      }
      stop = { message: result.reason, hint: result.report };
    } catch (error) {
      if (!isAgentqError(error) || error.retryable || isOfOrigin(error)) throw error;
      const { code } = error;
      if (code === "io-error") throw error;
      if (code === "nothing-to-commit" && !isSubmitted) throw changedNothing();
      if (["nothing-to-commit", "task-taken", "task-cancelled"].includes(code)) {
        return slot.record({ stage: "idle" });
      }
      if (code === "key-conflict" && await taskOrNull(client, key) !== null) {
        leftOut = slot.note;
        return;
      }
      if (!FOR_THE_AGENT.includes(code)) throw stopped(error.message);
      stop = error;
    }
    if (repairsUsed(facts) >= maxRepairs) throw stopped(stop.message);
    const repairs = repairsUsed(facts) + 1;
    const ticket = newestTicket(task);
    slot.record({ stage: "unfinished", ticket, repairs, briefing: afterStop(stop) });

    /** The slot keeps the work, and the command asks the question again, with its answers. */
    function stopped(why: string): Stopped {
      const { verifyCmd } = checks;
      const title = message?.split("\n")[0];
      return new Stopped(why, spell("submit", { message: title, key, verifyCmd }, inSlot));
    }
  }

  /** Returns false if the task has to wait for a repair of the branch. */
  async function requeue(task: TaskStatusDocument): Promise<boolean> {
    await client.land({ ...lander, max: 1 });
    const now = await client.task({ key });
    if (newestTicket(now) !== newestTicket(task) || now.needs !== task.needs) return true;
    if (task.needs === "branch") return false;
    // `land` leaves a task that has to be rebased.
    if (await reopen(task)) slot.record({ stage: "finished", ticket: newestTicket(task) });
    return true;
  }

  /** @throws {Stopped} unless a record shows that the task is this job's, and not that of an earlier job with its id */
  function assertOwn(task: TaskStatusDocument): void {
    const digest = digestIn(task.message);
    const isEarlier = hasLanded(task) && (task.endedAt ?? 0) < context.waitingSince;
    ownsKey = digest === job.digest ? ownsKey || !isEarlier : ownsKey && digest === undefined;
    if (ownsKey) return;
    throw new Stopped(
      `task ${task.number} has used this id, so the agent did not run. See whether it is this job's. Another job needs a new id`,
      spell("show", task.ticket),
    );
  }

  for (;;) {
    const task = await taskOrNull(client, key);
    if (task !== null) assertOwn(task);
    const note = slot.note === leftOut ? { ...leftOut, stage: "idle" as const } : slot.note;
    const facts: Facts = { task, note, maxRepairs };
    const step = decide(facts);
    const isOver = ["acknowledge", "give-up", "defer", "wait"].includes(step);
    if (isOver && note.stage !== "idle") slot.record({ stage: "idle" });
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
      case "wait":
        onStep(`task ${task!.number} is queued`);
        if ((await client.wait({ ...lander, key })).unchecked) context.warn(UNCHECKED);
        break;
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
        slot.setBegun(false);
        return { task: task!, leftOut: leftOut && spell("wait", inSlot) };
      case "give-up": {
        const { number, ticket, state, reason, onBranch } = task!;
        const why = onBranch === false ? "was undone" : `has not landed: ${reason ?? state}`;
        throw new Stopped(`task ${number} ${why}`, spell("show", ticket));
      }
    }
  }
}
