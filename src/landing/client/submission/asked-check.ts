/** A ticket cannot change, so a submit that would report an earlier one must not claim a check which that one lacks. */
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import type { SubmitRequest } from "../../clone/outbox/request.ts";
import { numberOf, type TicketEntry } from "../../queue/chain/chain.ts";
import { findResult } from "../../queue/chain/early.ts";
import { nameOfTicket } from "../../queue/chain/task-names.ts";
import type { Context } from "../call/context.ts";
import { type LandingSession, ticketEntry } from "../call/session.ts";

type Asked = Pick<SubmitRequest, "verifyCmd" | "key" | "candidate">;

/** A refusal claims no pass, so it is reported as it is. @throws `check-not-run` */
export async function assertHasCheck(
  context: Context,
  session: LandingSession,
  ticket: number | TicketEntry,
  asked: Asked,
): Promise<void> {
  const { queue, snapshot } = session;
  if (!asked.verifyCmd) return;
  const entry = typeof ticket === "number" ? await ticketEntry(context, session, ticket) : ticket;
  if (entry.message.verify_cmd === asked.verifyCmd) return;
  const result = (await findResult(queue, snapshot, numberOf(entry), context.signal))?.message;
  if (result && (!result.landed || result.agentq?.verify?.cmd === asked.verifyCmd)) return;
  throw checkNotRun(nameOfTicket(entry.message), numberOf(entry), asked, Boolean(result));
}

export function checkNotRun(
  name: string,
  ticket: number,
  { verifyCmd, key, candidate }: Asked,
  hasLanded: boolean,
): AgentqError {
  const command = hasLanded
    ? `${spell("sync")} && sh -c ${shellWord(verifyCmd!)}`
    : spell("submit", { candidate, key, replace: ticket, verifyCmd });
  const fate = hasLanded ? "has landed" : "is queued, and can land";
  const purpose = hasLanded
    ? "To run the check on the branch"
    : "To queue it with the check instead";
  return new AgentqError("check-not-run", `${name} ${fate} without this --verify-cmd`, {
    hint: `${purpose}, run ${command}`,
    details: { ticket, command },
  });
}
