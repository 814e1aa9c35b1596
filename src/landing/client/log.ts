/** `log`: results, newest first. They are reported as they arrive. */
import * as z from "zod/mini";
import { AgentqError } from "../../errors.ts";
import { documentOfResult } from "../documents.ts";
import { endedSince, finished, finishedTickets, resultPages } from "../reports/history.ts";
import { openAmong } from "../reports/open-tasks.ts";
import type { ResultDocument } from "../schemas.ts";
import { type Call, flag, integer, seconds, text } from "../call/options.ts";
import { type LandingSession, openSession, stateOrNull } from "../call/session.ts";
import { LEDGER_WINDOW } from "../tasks/ledger/read.ts";

export const OPTIONS = z.object({
  /** Default: 20, or all with `since` or `open`. */
  number: z.optional(integer(0)),
  /** A period such as `12h`. */
  since: z.optional(text),
  open: flag,
  long: flag,
  follow: flag,
  poll: z.optional(seconds(0.01)),
});
type Options = Omit<z.output<typeof OPTIONS>, "follow" | "open"> & {
  follow?: boolean;
  open?: boolean;
};

const DEFAULT_NUMBER = 20;
const UNIT_SECONDS = { s: 1, m: 60, h: 3600, d: 86_400, w: 604_800 } as const;

export async function run(
  context: Call<ResultDocument>,
  options: Options,
): Promise<ResultDocument[]> {
  if (options.open || options.since !== undefined) return await select(context, options);
  if (options.follow) return await follow(context, options);
  const session = await openSession(context, { cached: true });
  const total = session.snapshot.next + (session.snapshot.early?.length ?? 0);
  const results: ResultDocument[] = [];
  for await (const document of newestResults(session, options, context.signal)) {
    results.push(document);
    await context.report(document, { total });
  }
  return results;
}

/** Reports the results that `since` and `open` select. @throws `usage` */
async function select(
  context: Call<ResultDocument>,
  { number, since, open, long, follow }: Options,
): Promise<ResultDocument[]> {
  if (follow) {
    throw new AgentqError("usage", "--follow cannot be combined with --since or --open", {
      hint: "--follow prints only new results. List the earlier ones with a separate command.",
    });
  }
  const { signal } = context;
  const from = since === undefined ? null : Date.now() - periodMs(since);
  const { queue, snapshot } = await openSession(context, { cached: true });
  const all = finishedTickets(
    queue.chains,
    snapshot,
    from === null ? LEDGER_WINDOW : Infinity,
    signal,
  );
  const recent = [];
  for await (const ticket of from === null ? all : endedSince(all, from)) recent.push(ticket);
  if (from === null && snapshot.next > LEDGER_WINDOW) {
    context.progress.line(`Searched the last ${LEDGER_WINDOW} results. --since can reach further.`);
  }
  const selected = open
    ? await openAmong({ queue, snapshot }, recent, { state: stateOrNull(context), signal })
    : recent;
  const results = selected.slice(0, number).map(({ result, ...facts }) => ({
    ...documentOfResult(result),
    ...((long || open) && facts),
    // Below `requires` 0.7, a task goes by its name.
    ...(open && { number: result.message.agentq?.number }),
  }));
  for (const document of results) await context.report(document, { total: selected.length });
  return results;
}

/** @throws `usage` */
function periodMs(period: string): number {
  const [, amount, unit] = /^(\d{1,9}(?:\.\d{1,9})?)([smhdw])$/.exec(period) ?? [];
  if (amount !== undefined) {
    return Number(amount) * UNIT_SECONDS[unit as keyof typeof UNIT_SECONDS] * 1000;
  }
  throw new AgentqError("usage", `--since ${JSON.stringify(period.slice(0, 80))} is not a period`, {
    hint: "Give a number followed by s, m, h, d or w, such as 12h.",
  });
}

/** Reports new results until the call is aborted, or until the caller fails to receive one. */
async function follow(context: Call<ResultDocument>, { long, poll }: Options): Promise<[]> {
  const { followResults } = await import("../reports/follow.ts");
  const { signal, progress } = context;
  context.rateLimitWaitMs = Infinity;
  const { queue, snapshot } = await openSession(context);
  progress.update(`waiting for new results on ${queue.names.branchName}`);
  const options = { pollMs: poll && poll * 1000, signal, onWarning: progress.warn };
  for await (const entry of followResults(queue, snapshot, options)) {
    const { result, ...facts } = finished(entry);
    if (!await context.report({ ...documentOfResult(result), ...(long && facts) })) break;
  }
  return [];
}

export async function* newestResults(
  { queue: { chains }, snapshot }: LandingSession,
  { number = DEFAULT_NUMBER, long }: Options,
  signal: AbortSignal,
): AsyncGenerator<ResultDocument> {
  if (long) {
    for await (const { result, ...facts } of finishedTickets(chains, snapshot, number, signal)) {
      yield { ...documentOfResult(result), ...facts };
    }
  } else {
    for await (const page of resultPages(chains, snapshot, number, signal)) {
      yield* page.map(documentOfResult);
    }
  }
}
