/** Says, without I/O, which rules an admission applies, and what follows from their findings. */
import type { AgentqError } from "../../../../errors.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import type { Stack } from "./stack.ts";
import type { Admission } from "./types.ts";

export type Pass =
  /** The submitter is waiting for the answer. */
  | "first"
  /** The request has passed once, and what it replaces has been withdrawn. A ticket may have landed meanwhile. */
  | "after-withdrawal"
  /** The outbox delivers it. */
  | "saved"
  /** agentq has replayed its task. */
  | "requeue"
  /** Nothing will be queued or recorded. */
  | "try";

const QUEUEING: readonly Pass[] = ["first", "after-withdrawal", "saved", "requeue"];

/** The rules that some passes skip, in the order in which they apply. Every pass has the others. */
const RULES = {
  /** An earlier submission in the outbox may create a missing branch. */
  branchFromOutbox: ["first", "after-withdrawal", "requeue", "try"],
  stranded: QUEUEING,
  askIfRedone: ["first", "saved", "requeue", "try"],
  objectionsOfOthers: QUEUEING,
  forward: QUEUEING,
  moveDown: QUEUEING,
  emptiedTask: ["first", "after-withdrawal", "saved"],
  amendedBelow: ["first", "saved", "try"],
  twin: ["first", "after-withdrawal", "requeue"],
  foreign: QUEUEING,
  settings: QUEUEING,
  rebases: ["first", "saved", "try"],
  /** A saved or requeued request has passed this rule, or a person has submitted it. */
  jobsSettings: ["first", "after-withdrawal"],
  withdraw: ["first", "saved", "requeue"],
  urgent: QUEUEING,
  /** `try` checks the candidate together with the tickets below it. */
  stackOnTickets: QUEUEING,
} satisfies Record<string, readonly Pass[]>;

export type Rule = keyof typeof RULES;

/** A saved or requeued request is also admitted again after a withdrawal, and is then in two passes. */
export function passesOf(
  { command, hasWithdrawn, isRequeue }: Pick<Admission, "command" | "hasWithdrawn" | "isRequeue">,
  request: SubmitRequest,
): Pass[] {
  const passes: Pass[] = [];
  if (command === "try") passes.push("try");
  if ("submission" in request) passes.push("saved");
  if (isRequeue) passes.push("requeue");
  if (hasWithdrawn) passes.push("after-withdrawal");
  return passes.length > 0 ? passes : ["first"];
}

export function applies(rule: Rule, passes: readonly Pass[]): boolean {
  const listed: readonly Pass[] = RULES[rule];
  return passes.every((pass) => listed.includes(pass));
}

export interface Findings {
  /** The new work repairs a task that is not the top one of this stack. */
  readonly misplaced: Stack | undefined;
  /** That of the first rule to object. */
  readonly objection: AgentqError | null;
  /** The request replaces a submission, or queues a task below it again. */
  readonly withdraws: boolean;
  /** A commit that was queued with `--accept` can be waited for without it. */
  readonly hasTicket: boolean;
}

export type Decision =
  | { readonly do: "move-down"; readonly stack: Stack }
  | { readonly do: "stop"; readonly question: AgentqError }
  | { readonly do: "withdraw" }
  | { readonly do: "queue" };

export function decide(
  { misplaced, objection, withdraws, hasTicket }: Findings,
  passes: readonly Pass[],
): Decision {
  if (misplaced) return { do: "move-down", stack: misplaced };
  if (objection && (withdraws || !hasTicket)) return { do: "stop", question: objection };
  return { do: withdraws && applies("withdraw", passes) ? "withdraw" : "queue" };
}
