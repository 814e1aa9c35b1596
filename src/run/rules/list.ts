/** Decides what becomes of each item of a list. No item has a say about another. */
import type { Ending } from "./events.ts";
import { CANCELLED, CHANGED, RETURNED, UNDONE } from "./letters.ts";
import { hasLanded, isOpen, isQueued, isSetAside, type Task, whyGivenUp } from "./task.ts";

/** `isSame` says whether something was made for the item as it is written now. */
export interface ItemFacts {
  readonly message: {
    readonly isRunning: boolean;
    /** Its owner has enqueued it in the item's place. */
    readonly isByHand: boolean;
    readonly isRetried: boolean;
    /** This machine has a record of a start. */
    readonly hasStarted: boolean;
    /** Its clone has work that would land. */
    readonly hasWork: boolean;
    readonly isSame: boolean;
  } | null;
  /** The newest dead letter with its id. */
  readonly letter: {
    readonly kind: Ending["kind"];
    readonly reason: string;
    readonly isSame: boolean;
    /** It follows a job that is done now or has left the list, or it was not needed because of work that is gone. */
    readonly isReleased: boolean;
  } | null;
  /** Its `onBranch` comes from the branch's history. */
  readonly task: Task & { readonly isSame: boolean } | null;
  /** What the branch's history has under its id. */
  readonly landing: { readonly isUndone: boolean; readonly isSame: boolean } | null;
  /** It was ticked or closed since that landing. */
  readonly hasReturned: boolean;
  /** This machine has what `queue failed retry` needs to send a reverted job back. */
  readonly canBeSentBack: boolean;
  /** The run waits for approvals, and no record says that the task lacks some of the job's work. */
  readonly waits: boolean;
}

export const ITEM_ACTIONS = [
  /** Enqueue it. */
  "add",
  /** Enqueue it, so that it takes its open task over. */
  "adopt",
  /** Enqueue it in place of its waiting message. */
  "update",
  /** Its message stays, and its agent gets the list's text. */
  "continue",
  /** Return its dead letter to the queue. */
  "retry",
  /** Make it a dead letter, which a person can retry. No agent starts. */
  "hold",
  "skip",
] as const;

export interface Verdict {
  readonly do: (typeof ITEM_ACTIONS)[number];
  /** How a job that is held or skipped stands. */
  readonly kind?: Ending["kind"];
  readonly reason?: string;
}

const CHANGE: Verdict = { do: "hold", kind: "changed", reason: CHANGED };
const REVERT: Verdict = { do: "hold", kind: "reverted", reason: UNDONE };
const RETURN: Verdict = { do: "hold", kind: "returned", reason: RETURNED };

type Work = Pick<ItemFacts, "task" | "landing" | "hasReturned">;

/** Its task or its commits decide. Null if it has neither. */
function byItsWork(facts: ItemFacts): Verdict | null {
  const { task, landing, message, canBeSentBack, waits } = facts;
  const why = task && whyGivenUp(task);
  if (task !== null && (isOpen(task) || isSetAside(task))) {
    if (!task.isSame) return CHANGE;
    if (message !== null) return { do: "continue" };
    return task.needs === "approval" && !waits ? { do: "skip", kind: "approval" } : { do: "adopt" };
  }
  if (why === "reworded") return { do: message === null ? "add" : "continue" };
  if (why !== null) return { do: "hold", kind: "dismissed", reason: CANCELLED };
  if (task !== null && task.landed === null && !hasLanded(task)) {
    return { do: "skip", kind: "removed", reason: `its task is ${task.state}` };
  }
  if (task === null && landing === null) return null;
  if (isOnBranch(facts)) return (landing ?? task)!.isSame ? RETURN : CHANGE;
  return canBeSentBack && message === null
    ? { do: "skip", kind: "removed", reason: UNDONE }
    : REVERT;
}

/** A squash by the host may have lost the trailers, and then only the task knows. */
function isOnBranch({ task, landing }: Work): boolean {
  if (task?.state === "reverted") return false;
  return landing === null ? task !== null && hasLanded(task) : !landing.isUndone;
}

export const isLandedAsWritten = (facts: Work): boolean =>
  isOnBranch(facts) && (facts.landing ?? facts.task)!.isSame && !facts.hasReturned;

export function verdictOf(facts: ItemFacts): Verdict {
  const { message, letter, task } = facts;
  if (message?.isRunning || message?.isByHand) return { do: "continue" };
  if (isLandedAsWritten(facts)) {
    // Its worker has still to look for work that the task lacks.
    const isUnfinished = message !== null && task !== null && hasLanded(task) && task.isSame;
    return isUnfinished ? { do: "continue" } : { do: "skip", kind: "landed-earlier" };
  }
  if (message?.isRetried) return { do: "continue" };
  // Its dead letter is out of date if a person has landed the job since.
  const wasDone = letter?.kind === "not-needed" ||
    isOnBranch(facts) && letter?.kind !== "changed" && letter?.kind !== "returned";
  if (letter?.isSame === false && wasDone) return CHANGE;
  if (letter !== null && message === null) {
    if (!letter.isReleased) return { do: "skip", kind: letter.kind, reason: letter.reason };
    // It was not needed because it had landed.
    return letter.kind === "not-needed" && facts.landing?.isUndone ? REVERT : { do: "retry" };
  }
  const verdict = byItsWork(facts);
  if (verdict !== null) return verdict;
  if (message === null) return { do: "add" };
  if (message.isSame) return { do: "continue" };
  if (message.hasWork) return CHANGE;
  return { do: message.hasStarted ? "continue" : "update" };
}

/** Another run may have landed an earlier text of an item that this one has left to it. */
export const verdictAfterRun = (
  verdict: Verdict,
  isGone: boolean,
  isSame: boolean,
): Verdict | null => verdict.do === "continue" && isGone && !isSame ? CHANGE : null;

interface Provenance {
  readonly id: string;
  /** The item in its message or dead letter. Null if no list has added it, and undefined if both are gone. */
  readonly item?: string | null | undefined;
  /** The list that its record names. */
  readonly list?: string | undefined;
}

/**
 * Whether a list has added the job, and this run's list lacks it. Its owner may have ticked, closed or reworded it.
 * @param listed is undefined if the run has no list
 */
export function isOffList(
  listed: Pick<ReadonlySet<string>, "has"> | undefined,
  { id, item, list }: Provenance,
): boolean {
  const isOfAList = item === undefined ? list !== undefined : item !== null;
  return isOfAList && listed?.has(id) === false;
}

/** Whether a job that is set aside gives up its task. A person may have taken it over, or have to decide about it. */
export function givesUpTask(task: Task, isPending: boolean): boolean {
  if (task.claimedBy !== null || task.needs === "approval") return false;
  return isQueued(task) ? isPending : task.needs !== null;
}
