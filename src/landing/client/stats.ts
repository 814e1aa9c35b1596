/** `stats`: figures about the newest finished tickets. */
import * as z from "zod/mini";
import { finishedTickets } from "../reports/history.ts";
import { createTally } from "../reports/stats.ts";
import type { StatsDocument } from "../schemas.ts";
import { STAGES } from "../train/states.ts";
import type { Context } from "../call/context.ts";
import { type Call, flag, integer } from "../call/options.ts";
import { type LandingSession, openSession } from "../call/session.ts";

const MAX_WAITING = 128;

export const OPTIONS = z.object({
  last: z._default(integer(1), 1000),
  /** Selects the command's output format. The method returns the same document either way. */
  prometheus: flag,
});

export async function run(
  context: Call<StatsDocument>,
  { last }: z.output<typeof OPTIONS>,
): Promise<StatsDocument> {
  const session = await openSession(context, { cached: true });
  const { queue, snapshot } = session;
  const tally = createTally();
  for await (const ticket of finishedTickets(queue.chains, snapshot, last, context.signal)) {
    tally.add(ticket);
  }
  const document = tally.document(queue, snapshot);
  if (snapshot.unacked > 0 || snapshot.done?.message.agentq?.blame === "branch") {
    document.current = await currentState(context, session);
  }
  await context.report(document);
  return document;
}

async function currentState(
  context: Context,
  session: LandingSession,
): Promise<StatsDocument["current"]> {
  const { statusReader } = await import("./status.ts");
  const { document } = await statusReader(context, session, MAX_WAITING)(session.snapshot);
  const { tickets, branchFailure, finishedRuns, unfit } = document;
  const stages = STAGES.filter((stage) => stage !== "landed" && stage !== "refused").map((
    stage,
  ) => ({
    stage,
    count: tickets.filter((ticket) => ticket.stage === stage).length,
  }));
  return {
    stages: stages.filter(({ count }) => count > 0),
    branchFailure,
    ...(finishedRuns && { finishedRuns }),
    ...(unfit && { unfit }),
  };
}
