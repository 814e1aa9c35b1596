/** Keeps optional work from holding up a call whose own work is done. */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { systemClock } from "../../../platform/clock.ts";
import type { Call } from "./options.ts";
import { derive } from "./context.ts";

/** The limit is counted in ticks. Few of them pass while the process computes, so it is mostly one on waiting. */
const TICK_MS = 100;

const SILENT = { update() {}, line() {}, remedy() {}, stream() {}, warn() {} };

/** Runs `work` with a silent copy of the call. Returns null if it fails, or waits for longer than `limitMs`. */
export async function briefly<Document, T>(
  context: Call<Document>,
  limitMs: number,
  work: (call: Call<Document>) => Promise<T>,
): Promise<T | null> {
  const [late, ended] = [new AbortController(), new AbortController()];
  async function abortWhenLate(): Promise<void> {
    for (let ms = 0; ms < limitMs; ms += TICK_MS) await systemClock.sleep(TICK_MS, ended.signal);
    late.abort(new AgentqError("wait-timeout", "the origin did not answer in time"));
  }
  const signal = AbortSignal.any([context.signal, late.signal]);
  abortWhenLate().catch(() => {});
  try {
    return await work(derive(context, { signal, progress: SILENT }));
  } catch (error) {
    if (context.signal.aborted || !isAgentqError(error) && !late.signal.aborted) throw error;
    return null;
  } finally {
    ended.abort();
  }
}
