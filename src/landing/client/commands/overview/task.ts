/** `status N` and `status --key`: what has become of one task. */
import * as z from "zod/mini";
import { AgentqError } from "../../../../errors.ts";
import type { Context } from "../../call/context.ts";
import { assertValidKey } from "../../call/key.ts";
import type { Call } from "../../call/options.ts";
import { inQueueOfTicket, withBranchOf } from "../../call/queue-for.ts";
import type { LandingSession } from "../../call/session.ts";
import { CHANGES_REQUESTED } from "../../../queue/chain/decision-text.ts";
import { findResult } from "../../../queue/chain/early.ts";
import { documentOfResult } from "../../../reports/documents/documents.ts";
import { flagsForNumbers } from "../../submission/sharing/lookup.ts";
import { commandOf } from "../../../clone/tasks/refusal/table.ts";
import type { TaskStatusDocument } from "../../../clone/tasks/ledger/schema.ts";
import { feedbackOn } from "./feedback.ts";
import { findKey, type FoundTask } from "./find-key.ts";
import { tasksOfResults } from "./task-documents.ts";

export const OPTIONS = z.object({ key: z.optional(z.string()) });

/** @throws `task-unknown` */
export async function run(
  context: Call<TaskStatusDocument>,
  { key }: z.output<typeof OPTIONS>,
  ticket: number,
): Promise<TaskStatusDocument> {
  assertValidKey(key);
  if (key === undefined) return await inQueueOfTicket(context, ticket, { cached: true }, ofNumber);
  const found = await findKey(context, key);
  return await withBranchOf(found.call, () => report(found));

  async function ofNumber(
    call: Call<TaskStatusDocument>,
    session: LandingSession,
  ): Promise<TaskStatusDocument> {
    const [task] = await tasksOfResults(call, session, [{ ticket }]);
    if (task) return await report({ call, session, task });
    const message = `${session.queue.names.branchName} has no task ${ticket}`;
    throw new AgentqError("task-unknown", message, { details: { number: ticket } });
  }
}

async function report(
  { call: context, session, task }: FoundTask<TaskStatusDocument>,
): Promise<TaskStatusDocument> {
  const feedback = await feedbackOn(context, session, task);
  const document = {
    ...task,
    ...(feedback !== null && { feedback }),
    onBranch: await isOnBranch(context, session, task),
    command: await commandHere(context, session, task),
  };
  // A caller that only takes the return value may read nothing but `state`.
  if (!await context.report(document) || !("onResult" in context.given)) return document;
  if (task.state === "reverted") {
    await (await import("../tasks/wait/reverted.ts")).noteRevertShown(
      context,
      session,
      task.ticket,
    );
  }
  const clone = context.repositoryOrNull();
  if (clone?.workTree && task.ended?.reason?.startsWith(CHANGES_REQUESTED)) {
    const { noteFindingsRead } = await import("../../submission/sharing/findings.ts");
    noteFindingsRead(clone, task.tickets.find(({ ticket }) => ticket === task.ticket)!);
  }
  return document;
}

/** The step that `wait`, `show` and `log` give in this clone. */
async function commandHere(
  context: Context,
  session: LandingSession,
  { ticket, needs, command }: TaskStatusDocument,
): Promise<string | null> {
  const { queue, snapshot } = session;
  const result = needs &&
    await findResult(queue, snapshot, ticket, context.signal);
  if (result?.message.agentq?.number === undefined) return command;
  const { stepFinder } = await import("../../submission/conclude/step.ts");
  const step = await stepFinder(context, session)(documentOfResult(result), result.message);
  return commandOf(step, ticket, flagsForNumbers(context, queue));
}

async function isOnBranch(
  context: Context,
  session: LandingSession,
  { ticket, landed, state }: TaskStatusDocument,
): Promise<boolean | null> {
  if (landed === null) return null;
  const { landingOfTicket, presenceOnBranch } = await import(
    "../../submission/sharing/on-branch.ts"
  );
  const landing = await landingOfTicket(context, session, ticket);
  const presence = landing && await presenceOnBranch(context, session, landing);
  if (typeof presence?.isPresent === "boolean") return presence.isPresent;
  if (landing && presence?.isAmbiguous) {
    const { undoneSince } = await import("../../submission/conclude/standing.ts");
    if (await undoneSince(context, session, landing)) return false;
  } else if (state === "reverted") return false;
  return presence?.hasAllLines ? true : null;
}
