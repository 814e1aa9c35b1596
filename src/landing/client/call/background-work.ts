/** Work that runs beside a call's own, which never waits for it or fails with it. A call has one piece at a time. */
import { AgentqError } from "../../../errors.ts";
import { type Context, toAgentqError } from "./context.ts";

/** How long a call that has reported its result waits for the rest. */
const GRACE_MS = 20_000;

/** By the signal of the call, which its inner calls share. */
const running = new WeakMap<
  AbortSignal,
  { readonly done: Promise<void>; readonly stop: AbortController }
>();

/** @param what names the work in the message about its failure */
export function startBackgroundWork(
  { signal, progress }: Context,
  what: string,
  work: (signal: AbortSignal) => Promise<void>,
): void {
  if (running.has(signal)) return;
  const stop = new AbortController();
  const done = work(stop.signal)
    .catch((error) => progress.update(`${what} failed: ${toAgentqError(error).message}`))
    .finally(() => running.delete(signal));
  running.set(signal, { done, stop });
}

/** Call it before the origin is closed. */
export async function finishBackgroundWork({ signal }: Pick<Context, "signal">): Promise<void> {
  const work = running.get(signal);
  if (work === undefined) return;
  const stop = (): void => work.stop.abort(new AgentqError("interrupted", "the call has ended"));
  const timer = setTimeout(stop, signal.aborted ? 0 : GRACE_MS);
  signal.addEventListener("abort", stop);
  await work.done;
  clearTimeout(timer);
  signal.removeEventListener("abort", stop);
}
