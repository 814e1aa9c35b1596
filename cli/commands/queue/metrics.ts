/** `queue metrics`: gauges from one backend snapshot, counters from the workers' files. */
import { readAllMetrics } from "../../../src/queuefs/metrics-files.ts";
import { emptyMetrics, prometheusText, type QueueMetrics } from "../../../src/queuefs/metrics.ts";
import { writeOut } from "../../output/write.ts";
import type { CommandModule } from "../../args/spec.ts";
import { withListing } from "./all-stores.ts";
import { printLines, warn } from "./common.ts";
import { countersOf } from "./counters.ts";

const countedIn = (directory: string | null) =>
  directory === null ? emptyMetrics() : readAllMetrics(directory);

export const metrics: CommandModule["run"] = (context, [name], flags) =>
  withListing(context, flags, name, async (listing, backend) => {
    await warn(context, backend);
    const counts = await listing.statuses(name === undefined ? undefined : [name]);
    const queues: QueueMetrics[] = [...counts].map(([queue, each]) => ({
      queue,
      counts: each,
      workers: countedIn(countersOf(context, listing.holderOf(queue), queue)),
    }));
    if (flags.prometheus === true) return void writeOut(prometheusText(queues));
    printLines(
      context,
      queues.map(({ queue, counts: { pending, processing }, workers }) => ({
        schema: "agentq.queue-metrics/1",
        queue,
        pending,
        processing,
        unacked: pending + processing,
        ...workers,
      })),
    );
  });
