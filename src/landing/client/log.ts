/** `log`: results, newest first. They are reported as they arrive. */
import * as z from "zod/mini";
import { documentOfResult } from "../documents.ts";
import { finished, finishedTickets, resultPages } from "../reports/history.ts";
import type { ResultDocument } from "../schemas.ts";
import { type Call, flag, integer, seconds } from "../call/options.ts";
import { type LandingSession, openSession } from "../call/session.ts";

export const OPTIONS = z.object({
  number: z._default(integer(0), 20),
  long: flag,
  follow: flag,
  poll: z.optional(seconds(0.01)),
});
type Options = Omit<z.output<typeof OPTIONS>, "follow"> & { follow?: boolean };

export async function run(
  context: Call<ResultDocument>,
  options: Options,
): Promise<ResultDocument[]> {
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
  { number, long }: Options,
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
