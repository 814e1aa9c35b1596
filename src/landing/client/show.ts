/** `show`: one ticket, its result and, on request, the log of its checks. */
import * as z from "zod/mini";
import { numberOf } from "../chain/chain.ts";
import { findResult } from "../chain/early.ts";
import { unknownTicket } from "../chain/snapshot.ts";
import { documentOfTicket } from "../documents.ts";
import { readControl } from "../lease/control.ts";
import type { ShowDocument } from "../schemas.ts";
import { type Call, flag } from "../call/options.ts";
import { stateOrNull } from "../call/session.ts";
import { openSessionOfTicket } from "../call/branch.ts";

export const OPTIONS = z.object({ log: flag });

export async function run(
  context: Call<ShowDocument>,
  options: z.output<typeof OPTIONS>,
  number: number,
): Promise<ShowDocument> {
  const session = await openSessionOfTicket(context, number, { cached: true });
  const { queue, snapshot } = session;
  if (number > numberOf(snapshot.queue)) throw unknownTicket(number, snapshot);
  const [ticket, result, control] = await Promise.all([
    queue.chains.find("queue", snapshot.queue!, number, context.signal),
    findResult(queue, snapshot, number, context.signal),
    readControl(queue, snapshot.lock, context.signal),
  ]);
  const document = documentOfTicket(ticket, result, snapshot, control);
  const { title, subject: submitted, author } = ticket.message.agentq ?? {};
  const chosen = title ? undefined : result?.message.agentq?.subject;
  const subject = chosen ?? submitted;
  if (subject !== undefined) document.subject = subject;
  if (author !== undefined) document.author = author;
  if (document.result?.landed && document.result.landed !== snapshot.tip) {
    const { howUndone } = await import("../submission/conclude/standing.ts");
    const undone = await howUndone(context, session, {
      tip: result!.message.tip,
      landed: document.result.landed,
    });
    if (undone) document.result.undone = undone;
  }
  if (options.log) {
    const { readRunLog } = await import("../runs/logs.ts");
    const { HOST } = await import("../train/facts.ts");
    const run = result?.message.agentq?.run;
    const state = stateOrNull(context);
    const bytes = run?.id && state ? readRunLog(state, run.id) : null;
    document.log = bytes && new TextDecoder().decode(bytes);
    if (run?.machine === HOST) {
      const { hostedLog } = await import("./hosted/checks.ts");
      document.log = await hostedLog(context, session, run.commit, result!.message.report ?? "");
    }
  }
  await context.report(document, { queueFlags: queue.options });
  return document;
}
