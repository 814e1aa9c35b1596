/** Measures for a lander whether the host's CPUs are full. train/shared-host.ts decides what follows from that. */
import { systemClock } from "../../../platform/clock.ts";
import {
  type CpuTimes,
  kernelId,
  readCpuTimes,
  wereCpusFull,
} from "../../../platform/process/cpu-load.ts";

/** `unknown` lasts until enough time has been measured. */
export type Load = "full" | "free" | "unknown";

export interface HostLoad {
  /** See `kernelId`. */
  readonly kernel: string;
  /** The recent load, as far as it was measured after the wall time `from`. */
  since(from: number): Load;
  /** Resolves when `since(from)` differs from `load`, or when `signal` aborts. */
  untilChange(from: number, load: Load, signal: AbortSignal): Promise<void>;
  /** The wall time at which `since` last found the CPUs full, or 0. */
  lastFullAt(): number;
}

/** The kernel counts in steps of 10 ms, so a shorter time says little. */
const SAMPLE_MS = 250;
/** Starting a program can fill the CPUs for less than this. */
const LASTING_MS = 1000;
/** The CPUs must also have been free on average over this time, because a run pauses between its commands and probes. */
const WINDOW_MS = 8000;

type Sample = CpuTimes & { readonly at: number };
let early: Sample | null = null;

/** Takes a first sample for a lander that is about to begin, so that it need not wait for one. */
export function sampleHostLoad(): void {
  const times = readCpuTimes();
  early = times && { ...times, at: systemClock.wall() };
}

/** Undefined where the load cannot be read. */
export function watchHostLoad(): HostLoad | undefined {
  const kernel = kernelId();
  if (kernel === undefined) return undefined;
  let samples: Sample[] = early && systemClock.wall() - early.at < WINDOW_MS ? [early] : [];
  let lastFullAt = 0;

  function since(from: number): Load {
    const [times, at] = [readCpuTimes(), systemClock.wall()];
    if (times === null) return "free";
    samples = [...samples.filter((one) => from <= one.at && one.at <= at), { ...times, at }];
    samples = samples.slice(Math.max(0, samples.findLastIndex((one) => one.at <= at - WINDOW_MS)));
    const first = samples[0]!;
    if (at - first.at < SAMPLE_MS) return "unknown";
    const latest = samples.findLast((one) => one.at <= at - LASTING_MS) ?? first;
    if (!wereCpusFull(first, times) && !wereCpusFull(latest, times)) return "free";
    if (at - first.at < LASTING_MS) return "unknown";
    lastFullAt = at;
    return "full";
  }

  // With a first sample, the first question usually has an answer.
  since(0);
  return {
    kernel,
    since,
    lastFullAt: () => lastFullAt,
    async untilChange(from, load, signal) {
      while (!signal.aborted) {
        await systemClock.sleep(SAMPLE_MS, signal).catch(() => {});
        if (since(from) !== load) return;
      }
    },
  };
}
