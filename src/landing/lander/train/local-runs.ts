/** The provider of this machine's runs. A run that could not be started is listed with its error. */
import { type Clock, throwIfAborted } from "../../../platform/clock.ts";
import type { LocalRun, Runner, RunRequest } from "../../checks/runs/types.ts";
import type { CheckProvider } from "../workspace/hosted.ts";

export interface LocalRuns extends CheckProvider<RunRequest, LocalRun> {
  /** Whether this process started the run. */
  hasStarted(id: string): boolean;
  /** Whether it did so during this call of the lander. */
  hasStartedInCall(id: string): boolean;
  /** Whether another process has been seen to run checks in this state directory. */
  hasNeighbours(): boolean;
  /** Whether any process has started, finished or forgotten a run since the last `poll`. */
  hasChanged(): boolean;
  /** Resolves when a run that the last `poll` saw in progress ends, or when `signal` aborts. */
  untilEnd(signal: AbortSignal): Promise<void>;
}

/** A detached waiter calls the lander again for each ticket that it gains, and its runs outlast those calls. */
const startedWith = new WeakMap<Runner, Set<string>>();

/** @param isWaiter the runs that this clone's submits have left to their waiter count as started by this process */
export function createLocalRuns(runner: Runner, clock: Clock, isWaiter = false): LocalRuns {
  const started = startedWith.get(runner) ?? new Set<string>();
  startedWith.set(runner, started);
  const startedBefore = new Set(started);
  let hasNeighbours = false;
  let listed: LocalRun[] = [];
  let unstarted: LocalRun[] = [];
  /** A run whose record cannot be removed must not be stopped again and again. */
  const cancelled = new Set<string>();
  const list = () => [...runner.list().filter(({ id }) => !cancelled.has(id)), ...unstarted];
  const summary = (runs: readonly LocalRun[]) =>
    runs.map(({ id, outcome, mostlyWaits }) => [id, outcome?.kind, mostlyWaits]).join();
  return {
    hasStarted: (id) => started.has(id),
    hasStartedInCall: (id) => started.has(id) && !startedBefore.has(id),
    hasNeighbours: () => hasNeighbours,
    hasChanged: () => summary(list()) !== summary(listed),
    untilEnd: (signal) =>
      runner.untilEnd(listed.filter(({ outcome }) => outcome === null).map(({ id }) => id), signal),
    async poll() {
      listed = list();
      for (const id of started) if (!listed.some((run) => run.id === id)) started.delete(id);
      for (const { id, machine, headStart } of isWaiter ? listed : []) {
        if (headStart?.isLeft && machine === runner.machine) started.add(id);
      }
      hasNeighbours ||= listed.some(({ id, outcome }) => outcome === null && !started.has(id));
      await runner.untilOutputPassed();
      return listed;
    },
    async start(request, signal) {
      const { subject } = request;
      try {
        if (!await runner.start(request, signal)) return;
        started.add(runner.list().findLast((run) => run.subject.key === subject.key)?.id ?? "");
      } catch (error) {
        throwIfAborted(signal);
        const outcome = { kind: "error", error } as const;
        unstarted.push({
          id: "",
          subject,
          machine: runner.machine,
          startedAt: clock.wall(),
          outcome,
        });
      }
    },
    async cancel(run) {
      unstarted = unstarted.filter((one) => one !== run);
      listed = listed.filter((one) => one !== run);
      if (run.id === "") return;
      await runner.forget(run.id);
      if (runner.list().some(({ id }) => id === run.id)) cancelled.add(run.id);
    },
  };
}
