/** Watches the host's CPUs during one run: how long they are full, and whether the run's checks need them. */
import { formatDuration } from "../../../platform/format.ts";
import {
  hasRunnableDescendant,
  readCpuTimes,
  ticksOfExitedChildren,
  wereCpusFull,
} from "../../../platform/process/cpu-load.ts";

export interface RunLoad {
  /** The CPUs have been full for at least half of the run so far, and its checks have not mostly waited. */
  wasHostFull(): boolean;
  /** A sentence for the report of a failure, if other work has competed for the CPUs. */
  caveat(): string | null;
  end(): void;
}

const LOOK_MS = 500;
/** One look may hit a pause between two commands. */
const MIN_LOOKS = 2;
/** Full CPUs can fail a timing test in this time, however long the rest of the run is. */
const HARMFUL_MS = 10_000;
/** A run with this share of the host's busy time has filled the CPUs by itself. */
const OWN_SHARE = 3 / 4;

/**
 * @param isChecking false during `setup`, in which a download looks like waiting and a build follows
 * @param onWaiting called when the checks begin to mostly wait on a full host, and when that ends
 */
export function watchRunLoad(
  isChecking: () => boolean,
  onWaiting?: (mostlyWaits: boolean) => void,
): RunLoad {
  const first = readCpuTimes();
  if (first === null) return { wasHostFull: () => false, caveat: () => null, end() {} };
  const ticksBefore = ticksOfExitedChildren();
  const looks = { all: 0, full: 0, runnable: 0, waiting: 0 };
  let last = first;
  let mostlyWaits = false;

  const timer = setInterval(() => {
    const before = last;
    last = readCpuTimes() ?? last;
    looks.all++;
    if (!wereCpusFull(before, last)) return;
    looks.full++;
    if (!isChecking()) return;
    looks[hasRunnableDescendant() ? "runnable" : "waiting"]++;
    const waits = looks.waiting >= MIN_LOOKS && looks.waiting > looks.runnable;
    if (waits !== mostlyWaits) onWaiting?.(waits);
    mostlyWaits = waits;
  }, LOOK_MS);

  const wasMostlyFull = (): boolean => looks.full >= Math.max(MIN_LOOKS, looks.all / 2);
  return {
    wasHostFull: () => wasMostlyFull() && !mostlyWaits,
    caveat() {
      if (!wasMostlyFull() && looks.full * LOOK_MS < HARMFUL_MS) return null;
      const busyTicks = last.total - last.idle - (first.total - first.idle);
      if (ticksOfExitedChildren() - ticksBefore >= busyTicks * OWN_SHARE) return null;
      return `the host's CPUs were full for ${
        formatDuration(looks.full * LOOK_MS)
      } of this run, and other work shared them. That can fail a test that depends on timing.`;
    },
    end: () => clearInterval(timer),
  };
}
