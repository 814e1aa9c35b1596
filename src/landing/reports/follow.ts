/** `log --follow`: polls the queue and yields each new result once. */
import { isAgentqError } from "../../errors.ts";
import { systemClock } from "../../platform/clock.ts";
import { numberOf, type ResultEntry } from "../queue/chain/chain.ts";
import { type Queue, readSnapshot, type Snapshot } from "../queue/chain/snapshot.ts";
import { resultPages } from "./history.ts";

const FIRST_PAUSE_MS = 1000;
const LONGEST_PAUSE_MS = 8000;
/** A replica may be this many results behind without causing a repeat. */
const MAX_LAG = 1000;

export interface FollowOptions {
  readonly pollMs: number | undefined;
  readonly signal: AbortSignal;
  readonly onWarning: (text: string) => void;
}

/** An origin that is restored from a backup reuses numbers, and the copy of an early result is another commit. */
const identityOf = ({ message }: ResultEntry): string =>
  `${message.candidate} ${message.submitter}`;

/** An urgent ticket was decided just before the first one that it overtook. */
const position = ({ message: { ticket, agentq } }: ResultEntry): number =>
  agentq?.overtook === undefined ? ticket : agentq.overtook - 0.5;

/** Yields what `read` makes of each new snapshot, until the signal aborts. Transient failures are retried. */
export async function* pollQueue<T>(
  queue: Queue,
  start: Snapshot,
  { pollMs, signal, onWarning }: FollowOptions,
  read: (now: Snapshot, before: Snapshot) => Promise<T>,
): AsyncGenerator<T, never> {
  const longestPause = queue.origin.objects() ? FIRST_PAUSE_MS : LONGEST_PAUSE_MS;
  let before = start;
  let pause = FIRST_PAUSE_MS;
  let isFailing = false;
  for (;;) {
    await systemClock.sleep(pollMs ?? pause, signal);
    pause = Math.min(2 * pause, longestPause);
    try {
      const now = await readSnapshot(queue, signal);
      yield await read(now, before);
      if (now.unacked > 0 || now.next !== before.next) pause = FIRST_PAUSE_MS;
      before = now;
      isFailing = false;
    } catch (error) {
      signal.throwIfAborted();
      if (!isAgentqError(error) || !error.retryable) throw error;
      if (!isFailing) {
        onWarning(`the queue cannot be read, and will be read again: ${error.message}`);
      }
      isFailing = true;
    }
  }
}

/** The results after `start`, oldest first. */
export async function* followResults(
  queue: Queue,
  start: Snapshot,
  options: FollowOptions,
): AsyncGenerator<ResultEntry> {
  const known = [...start.done ? [start.done] : [], ...start.early ?? []];
  const seen = new Map(known.map((entry) => [numberOf(entry), identityOf(entry)]));
  async function read(now: Snapshot, { next }: Snapshot): Promise<ResultEntry[]> {
    for (const ticket of seen.keys()) if (ticket < next - MAX_LAG) seen.delete(ticket);
    const found: ResultEntry[] = [];
    const [inOrder, count] = [{ ...now, early: [] }, Math.max(0, now.next - next)];
    for await (const page of resultPages(queue.chains, inOrder, count, options.signal)) {
      found.push(...page);
    }
    return [...found.reverse(), ...now.early ?? []];
  }
  for await (const found of pollQueue(queue, start, options, read)) {
    for (const result of found.sort((a, b) => position(a) - position(b))) {
      if (seen.get(numberOf(result)) === identityOf(result)) continue;
      seen.set(numberOf(result), identityOf(result));
      yield result;
    }
  }
}
