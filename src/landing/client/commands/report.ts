/** `report`: writes an HTML page about the newest tickets. */
import { writeFileSync } from "node:fs";
import * as z from "zod/mini";
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import { absolutePath } from "../../../platform/fs/directory.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { hasResult, newestResult } from "../../queue/chain/early.ts";
import { lastLanded } from "../../queue/lease/branch-state.ts";
import { readControl } from "../../queue/lease/control.ts";
import { branchFailure, recentResults, runsInProgress } from "../../reports/activity.ts";
import { gapAtTip, gapsBetween } from "../../reports/gaps.ts";
import { type Finished, finishedTickets } from "../../reports/history.ts";
import { resultsOfOpen } from "../../reports/open-tasks.ts";
import { renderPage } from "../../reports/page.ts";
import { createTally } from "../../reports/stats.ts";
import { type Row, rowOfFinished, rowOfWaiting } from "../../reports/timeline.ts";
import { withdrawalIn } from "../../reports/withdrawals.ts";
import type { ReportDocument } from "../../reports/documents/schemas.ts";
import { oldestTickets } from "../../reports/documents/status.ts";
import { type Call, integer, text } from "../call/options.ts";
import { openSession } from "../call/session.ts";
import { ledgerFrom, readerOf } from "../submission/sharing/lookup.ts";
import { documentOfTask, openTasksIn } from "../../clone/tasks/ledger/document.ts";
import { bypassedIn } from "./commits/bypassed.ts";
import { runJobsOf } from "./overview/run-jobs.ts";
import { addAdvice } from "./stats-advice.ts";

/** The page takes about 1 KB for a ticket. */
const MAX_TICKETS = 20_000;
const MAX_WAITING = 100;

export const OPTIONS = z.object({
  out: z.optional(text.check(z.minLength(1))),
  last: z._default(integer(1), 1000),
});

export async function run(
  context: Call<ReportDocument>,
  { out, last }: z.output<typeof OPTIONS>,
): Promise<ReportDocument> {
  if (out === undefined) {
    throw new AgentqError("usage", "report needs a file to write", {
      hint: `Run ${spell("report", { out: "report.html" })}.`,
    });
  }
  if (last > MAX_TICKETS) {
    throw new AgentqError("usage", `a report covers at most ${MAX_TICKETS} tickets`, {
      hint: `Pass a smaller --last, or run ${spell("stats", { last })} for the figures alone.`,
    });
  }
  const path = absolutePath(out);
  const { signal } = context;
  const session = await openSession(context, { cached: true });
  const { queue, snapshot } = session;
  const now = Date.now();
  const waiting = (await oldestTickets(queue, snapshot, MAX_WAITING, signal))
    .filter(({ message }) => !hasResult(snapshot, message.ticket));
  const control = await readControl(queue, snapshot.lock, signal);
  const runs = await runsInProgress(queue, snapshot, control, {
    onWarning: context.progress.warn,
    signal,
  });
  const rows: Row[] = waiting.reverse().map((ticket) => rowOfWaiting(ticket, runs, now));
  const ledger = await ledgerFrom(context, session, { from: Math.max(0, snapshot.next - last) });
  const reader = readerOf(context, queue);
  const tally = createTally();
  const finished: Finished[] = [];
  for await (const ticket of finishedTickets(queue.chains, snapshot, last, signal)) {
    const withdrawal = withdrawalIn(ledger, ticket.result.message.ticket);
    tally.add(ticket, withdrawal);
    const message = { ...ticket.result.message, report: "" };
    finished.push({ ...ticket, result: { ...ticket.result, message } });
    const task = ledger.taskOf(message.ticket);
    rows.push(rowOfFinished(ticket, task && documentOfTask(ledger, task, reader), withdrawal));
  }
  await tally.readFirstSubmits(queue, snapshot, signal);
  const stats = tally.document(queue, snapshot);
  await addAdvice(context, session, stats);
  const newest = gapAtTip(
    snapshot,
    control,
    await lastLanded(queue.chains, newestResult(snapshot), signal),
  );
  const gaps = [newest ?? [], gapsBetween(finished.map(({ result }) => result.message))].flat();
  const bypassed = await bypassedIn(context, session, gaps, context.progress.warn);
  const page = renderPage(stats, rows, now, bypassed, {
    open: await resultsOfOpen(session, openTasksIn(ledger, reader), signal),
    branchFailure: branchFailure(await recentResults(queue.chains, snapshot, signal), snapshot),
    paused: control.paused,
    jobs: await runJobsOf(context, queue.names.branchName, "all"),
  });
  writingTo(path, () => writeFileSync(path, page));
  const document: ReportDocument = {
    schema: "agentq.report/1",
    path,
    stats,
    ...(bypassed && { bypassed }),
  };
  await context.report(document);
  return document;
}
