/**
 * Long work in steps: between two of them whatever else the process has to do may have its turn, as the renewal
 * of a lock. Who has nothing else to do takes them all at once.
 */

import { AgentqError } from "../errors.ts";

/** Work that is left off now and then, and comes to a `T`. Where it yields a promise, it can't go on before that. */
export type Steps<T> = Generator<void | Promise<unknown>, T, void>;

/** A step that waits. Only {@link inTurns} can take it. */
export function* awaited<T>(promise: Promise<T>): Steps<T> {
  let result: T;
  yield promise.then((value) => result = value);
  return result!;
}

/** Does all of it. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
    if (value) throw new AgentqError("internal", "Work that waits can't be done at once.");
  }
}

/**
 * Does it step by step; `pause`, called after each, gives a promise to wait for when it is others' turn.
 * @throws what the work throws, and what such a promise is rejected with
 */
export async function inTurns<T>(
  steps: Steps<T>,
  pause: () => Promise<void> | undefined,
): Promise<T> {
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
    const turn = value || pause();
    if (turn) await turn;
  }
}
