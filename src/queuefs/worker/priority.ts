/**
 * Chooses the order in which a worker reads its queues. It is the order of the list, until `maxStreak` jobs from earlier
 * queues have passed a queue. That queue is then overdue, and goes first for one job. Of several overdue queues, the one
 * that was served longest ago goes first.
 */

export interface Plan<Q> {
  readonly order: readonly Q[];
  /** How many jobs may be taken in this order. */
  readonly count: number;
  /** Records the queue of each job that was taken, in order. */
  took(sources: readonly Q[]): void;
}

/** Returns a function that plans how to fill up to `free` slots. */
export function createPriority<Q>(
  queues: readonly Q[],
  maxStreak: number | undefined,
): (free: number) => Plan<Q> {
  if (maxStreak === undefined) return (count) => ({ order: queues, count, took: () => {} });
  /** How many jobs have passed each queue. The queue that was served longest ago is first. */
  const passed = new Map<Q, number>(queues.map((queue) => [queue, 0]));

  function serve(queue: Q): void {
    passed.delete(queue);
    passed.set(queue, 0);
    for (const later of queues.slice(queues.indexOf(queue) + 1)) {
      passed.set(later, passed.get(later)! + 1);
    }
  }

  return (free) => {
    const overdue = [...passed.keys()].filter((queue) => passed.get(queue)! >= maxStreak);
    const room = overdue.length > 0 ? 1 : maxStreak - Math.max(...passed.values());
    const count = Math.min(free, room);
    return {
      order: [...new Set([...overdue, ...queues])],
      count,
      took(sources) {
        // Each overdue queue has had its chance, even if it had no job to offer.
        for (const queue of overdue) passed.set(queue, 0);
        sources.forEach(serve);
        // A streak ends with a later queue's turn, and when no job is left waiting.
        if (sources.some((queue) => overdue.includes(queue)) || sources.length < count) {
          for (const queue of queues) passed.set(queue, 0);
        }
      },
    };
  };
}
