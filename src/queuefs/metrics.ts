/** Cumulative worker counters. They are telemetry only: queue lengths come from the backend. */
import type { QueueCounts } from "./contract.ts";

/** Counters that only grow. */
export interface WorkerMetrics {
  /** Handled and acknowledged. */
  processed: number;
  /** Put back to be tried again. */
  requeue_count: number;
  /** Handler failures, and calls to the backend that failed. */
  error_count: number;
  /** Moved to the dead letters after too many attempts. */
  failed_count: number;
  /** Deliveries reclaimed from other owners. */
  recovered_count: number;
  /** This worker's deliveries that turned out to be stale. */
  stale_count: number;
}

export function emptyMetrics(): WorkerMetrics {
  return {
    processed: 0,
    requeue_count: 0,
    error_count: 0,
    failed_count: 0,
    recovered_count: 0,
    stale_count: 0,
  };
}

/** Returns new counters that also add each of their changes to `total`. */
export function partOfMetrics(total: WorkerMetrics): WorkerMetrics {
  return new Proxy(emptyMetrics(), {
    set(part, name: keyof WorkerMetrics, value: number) {
      total[name] += value - part[name];
      part[name] = value;
      return true;
    },
  });
}

export function addMetrics(a: WorkerMetrics, b: WorkerMetrics): WorkerMetrics {
  const sum = emptyMetrics();
  for (const name of Object.keys(sum) as (keyof WorkerMetrics)[]) sum[name] = a[name] + b[name];
  return sum;
}

export interface QueueMetrics {
  readonly queue: string;
  readonly counts: QueueCounts;
  readonly workers: WorkerMetrics;
}

const GAUGES = {
  pending: "Jobs that no worker holds, including delayed jobs and retries.",
  processing: "Jobs that a worker has taken and not yet settled.",
  unacked: "The sum of the pending and processing gauges.",
};
const COUNTERS: Record<keyof WorkerMetrics, [name: string, help: string]> = {
  processed: ["processed_total", "Jobs that succeeded and left the queue."],
  requeue_count: ["requeue_total", "Failed attempts after which the job got another try."],
  error_count: ["error_total", "Errors that workers met, in a job or in the backend."],
  failed_count: ["failed_total", "Jobs that became dead letters."],
  recovered_count: ["recovered_total", "Jobs that were taken back from another worker."],
  stale_count: ["stale_total", "Jobs whose lease a worker lost before it could settle them."],
};

/** The Prometheus text format, version 0.0.4. */
export function prometheusText(queues: readonly QueueMetrics[]): string {
  const lines: string[] = [];
  const family = (
    name: string,
    type: string,
    help: string,
    value: (queue: QueueMetrics) => number,
  ) => {
    lines.push(`# HELP agentq_queue_${name} ${help}`, `# TYPE agentq_queue_${name} ${type}`);
    for (const each of queues) {
      lines.push(`agentq_queue_${name}{queue="${label(each.queue)}"} ${value(each)}`);
    }
  };
  family("pending", "gauge", GAUGES.pending, ({ counts }) => counts.pending);
  family("processing", "gauge", GAUGES.processing, ({ counts }) => counts.processing);
  family(
    "unacked",
    "gauge",
    GAUGES.unacked,
    ({ counts }) => counts.pending + counts.processing,
  );
  for (const [key, [name, help]] of Object.entries(COUNTERS)) {
    family(name, "counter", help, ({ workers }) => workers[key as keyof WorkerMetrics]);
  }
  return `${lines.join("\n")}\n`;
}

/**
 * Escapes a queue name as a Prometheus label value. Other programs' queues can have any name, so control characters are
 * percent-encoded. So is "%", to keep different names distinct.
 */
export function label(text: string): string {
  return text.toWellFormed()
    .replace(/[%\p{Cc}\p{Cf}\u2028\u2029]/gu, (char) => char === "\n" ? char : percent(char))
    .replace(/[\\"\n]/g, (char) => char === "\n" ? "\\n" : `\\${char}`);
}

function percent(char: string): string {
  return char === "%" ? "%25" : encodeURIComponent(char);
}
