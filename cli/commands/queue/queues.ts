/** `queue create|ls|rm|clear|size|status`: commands on whole queues. */
import { AgentqError } from "../../../src/errors.ts";
import { noQueue } from "../../../src/queuefs/backends/shared.ts";
import { isQueueName } from "../../../src/queuefs/names.ts";
import type { QueueCounts } from "../../../src/queuefs/contract.ts";
import { removeMetrics } from "../../../src/queuefs/metrics-files.ts";
import { isInTree } from "../../../src/store/names.ts";
import type { CommandModule } from "../../args/spec.ts";
import { shownName } from "../../output/escape.ts";
import { type Listing, withListing } from "./all-stores.ts";
import { onQueue, printLines, warn, withBackend } from "./common.ts";
import { countersOf } from "./counters.ts";

type Run = CommandModule["run"];

/** The document that `queue status` prints. */
export function statusDocument({ pending, processing }: QueueCounts, queue?: string) {
  const unacked = pending + processing;
  return {
    schema: "agentq.queue/1",
    ...(queue === undefined ? {} : { queue }),
    pending,
    processing,
    unacked,
    complete: unacked === 0,
  };
}

/** Lists all queues, or the queue `prefix` and its subqueues. Throws `queue-not-found` if `prefix` matches none. */
async function listed(backend: Listing, prefix: string | undefined): Promise<string[]> {
  const queues = await backend.list(prefix);
  if (prefix !== undefined && queues.length === 0) throw noQueue(prefix);
  return queues;
}

export const create: Run = (context, [name], flags) =>
  withBackend(context, flags, async (backend) => {
    await warn(context, backend);
    const created = await backend.create(name!);
    context.print(
      { schema: "agentq.queue-create/1", queue: name, created },
      () => created ? `created ${name}` : `${name} already exists`,
    );
    return 0;
  }, { create: true, queue: name, recordsUrl: true });

export const ls: Run = (context, [prefix], flags) =>
  withListing(context, flags, prefix, async (listing) => {
    const queues = await listed(listing, prefix);
    if (context.json) {
      printLines(context, queues.map((queue) => ({ schema: "agentq.queue-ls/1", queue })));
    } else context.print(null, () => queues.map(shownName).join("\n"));
  });

export const rm: Run = (context, [name], flags) =>
  withBackend(context, flags, async (backend) => {
    const removed = await backend.remove(name!);
    for (const queue of removed) {
      const counters = countersOf(context, backend, queue);
      if (counters !== null) removeMetrics(counters);
    }
    context.print(
      { schema: "agentq.queue-rm/1", removed },
      () => removed.map(shownName).join("\n"),
    );
    return 0;
  }, { queue: name, deletes: true });

export const clear: Run = onQueue(async (backend, context, [name]) => {
  const cleared = await backend.clear(name!);
  context.print(
    { schema: "agentq.queue-clear/1", queue: name, cleared },
    () => String(cleared),
  );
}, { deletes: true });

export const size: Run = onQueue(async (backend, context, [name]) => {
  const { pending } = await backend.status(name!);
  context.print(
    { schema: "agentq.queue-size/1", queue: name, size: pending },
    () => String(pending),
  );
});

export const status: Run = (context, [name], flags) =>
  withListing(context, flags, name, async (listing, backend) => {
    // Request the counts and the warnings concurrently, to save a round trip.
    const faults: AgentqError[] = [];
    const [documents] = await Promise.all([
      statusDocuments(listing, name, flags.all === true, faults),
      warn(context, backend),
    ]);
    printLines(context, documents);
    // The available counts have been printed. Now report the queues that could not be counted.
    const [fault, ...more] = faults;
    for (const { message } of more) context.progress.line(message);
    if (fault !== undefined) throw fault;
  });

async function statusDocuments(
  backend: Listing,
  name: string | undefined,
  all: boolean,
  faults: AgentqError[],
) {
  if (all) {
    const isWanted = (queue: string) => name === undefined || isInTree(queue, name);
    // Fetch all queues and filter here, because other programs' queues may have names that agentq rejects.
    const every = await backend.statuses(undefined, (fault) => {
      if (isWanted(String(fault.details?.queue))) faults.push(fault);
    });
    const wanted = [...every].filter(([queue]) => isWanted(queue));
    if (name !== undefined && wanted.length + faults.length === 0) throw noQueue(name);
    // A queue whose name agentq rejects cannot have dead letters.
    const names = wanted.map(([queue]) => queue).filter(isQueueName);
    const failed = new Map(
      (await backend.failed.counts(names)).map((count, i) => [names[i], count]),
    );
    return wanted.map(([queue, counts]) => ({
      ...statusDocument(counts, queue),
      deadLetters: failed.get(queue) ?? 0,
    }));
  }
  if (name === undefined) throw new AgentqError("usage", "name a queue, or pass --all");
  const counts = await backend.holderOf(name).status(name);
  const [deadLetters] = await backend.failed.counts([name]);
  return [{ ...statusDocument(counts), deadLetters }];
}
