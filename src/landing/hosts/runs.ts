/** The check provider whose runs are staged commits. It paces its own requests. */
import { isAgentqError } from "../../errors.ts";
import type { Oid } from "../../git/types.ts";
import type { HostedBranch, HostedRun, HostedStatus } from "../workspace/hosted.ts";
import type { Admission } from "./admission.ts";
import { type JobReport, oneLine } from "./host.ts";
import { readStageRefs, type StageRef } from "./stage-refs.ts";
import { isStagingPull, pullOf, stage, type Staged, stageInPlace, unstage } from "./staging.ts";
import { pauseAfter, type Target } from "./target.ts";
import { verdictOf } from "./verdict.ts";

/** How often the refs are read for runs that other processes started or cancelled. */
const LIST_MS = 10_000;
/** A commit that is submitted again still has its old failure. CI gets this long to replace it. */
const RESTART_MS = 60_000;
/** The round of {@link pauseAfter} for a commit whose checks were started earlier. */
const LATE_ROUND = 8;

/** The last reports of one commit, and when to read them again. */
interface Watch {
  reports: readonly JobReport[];
  round: number;
  due: number;
}

export function createRuns(
  target: Target,
  admission: Admission,
): Pick<HostedBranch, "checks" | "statusOf"> {
  const { host, queue, config, clock } = target;
  const runs = new Map<string, Staged & Watch>();
  const controls = new Map<Oid, Watch>();
  /** Refs that belong to somebody else or cannot be deleted. */
  const ignored = new Set<string>();
  const seenOpen = new WeakSet<Staged>();
  let listDue = -Infinity;
  const unread = (): Watch => ({ reports: [], round: LATE_ROUND, due: -Infinity });

  async function refresh(
    watch: Watch,
    commit: Oid,
    pull: number | null,
    signal: AbortSignal,
  ): Promise<void> {
    if (clock.monotonic() < watch.due) return;
    const before = host.requests();
    watch.reports = await host.reports(commit, pull, signal);
    watch.due = clock.monotonic() + pauseAfter(++watch.round, host.requests() - before);
  }

  /** The host's own required checks always apply, because it would not merge without them. */
  async function judge(reports: readonly JobReport[], signal: AbortSignal): Promise<HostedStatus> {
    const checks = new Set([
      ...config.hosted?.checks ?? [],
      ...(await target.rules(signal)).checks,
    ]);
    return verdictOf(host.kind, [...checks], reports);
  }

  async function describe(run: Staged & Watch, signal: AbortSignal): Promise<HostedRun> {
    const { commit, pull } = run;
    await refresh(run, commit, pull.number, signal);
    const startedAt = run.inPlace?.at ?? pull.createdAt;
    // Hosts give times in whole seconds.
    const isOutdated = ({ state, at }: JobReport): boolean =>
      state === "failed" && at !== null && at + 1000 <= startedAt &&
      clock.wall() < startedAt + RESTART_MS;
    const status = await judge(
      run.reports.map((job) => isOutdated(job) ? { ...job, state: "cancelled" } : job),
      signal,
    );
    const report = `${status.report}\nPull request: ${oneLine(pull.url)}`.trimStart();
    return { ...status, report, commit, startedAt };
  }

  /** A push needs an open pull request, so each is read once when it passes. A publisher reopens by itself. */
  async function wasClosed(run: Staged, signal: AbortSignal): Promise<boolean> {
    if (host.fastForward || run.inPlace || seenOpen.has(run)) return false;
    if ((await host.pull(run.pull.number, signal))?.state === "closed") return true;
    seenOpen.add(run);
    return false;
  }

  async function remove(staged: StageRef, signal: AbortSignal, hasFailed = false): Promise<void> {
    try {
      await unstage(target, staged, signal, hasFailed);
    } catch (error) {
      if (!isAgentqError(error, "push-refused", "forbidden")) throw error;
      ignored.add(staged.ref);
      target.warn(`${staged.ref} could not be removed: ${error.message}`);
    }
    runs.delete(staged.ref);
  }

  async function discover(signal: AbortSignal): Promise<void> {
    const { staged, refs } = await readStageRefs(queue, signal);
    for (const [ref, { commit }] of runs) if (refs.get(ref) !== commit) runs.delete(ref);
    for (const one of staged.filter(({ ref }) => !runs.has(ref) && !ignored.has(ref))) {
      const pull = await pullOf(target, one, signal);
      // A holder died halfway through staging or cleaning up. The lander starts the run again if it needs it.
      if (pull === null) await remove(one, signal);
      else if (one.inPlace || isStagingPull(pull)) runs.set(one.ref, { ...one, pull, ...unread() });
      else ignored.add(one.ref);
    }
    listDue = clock.monotonic() + LIST_MS;
  }

  const checks: HostedBranch["checks"] = {
    async start(request, signal) {
      const [ticket, ...others] = request.tickets;
      const route = others.length === 0 ? await admission.route(ticket!, false, signal) : null;
      if (route?.verdict === "refused") return;
      let staged: Staged | null;
      if (route === null) staged = await stage(target, request, signal);
      else {
        try {
          staged = await stageInPlace(target, request, route.pull, signal);
        } catch (error) {
          if (!isAgentqError(error, "push-refused")) throw error;
          const problem = `The branch of pull request ${route.pull.number} could not be updated`;
          return admission.refuse(ticket!, `${problem}: ${error.message}`);
        }
        if (staged === null) return admission.forget(ticket!);
        listDue = -Infinity;
      }
      if (runs.get(staged.ref)?.pull.number === staged.pull.number) return;
      const due = clock.monotonic() + pauseAfter(1);
      runs.set(staged.ref, { ...staged, reports: [], round: 1, due });
    },
    async poll(signal) {
      if (clock.monotonic() >= listDue) await discover(signal);
      const found: HostedRun[] = [];
      for (const run of runs.values()) {
        const described = await describe(run, signal);
        if (described.state === "passed" && await wasClosed(run, signal)) await remove(run, signal);
        else found.push(described);
      }
      return found;
    },
    async cancel({ commit, state }, signal) {
      for (const run of runs.values()) {
        if (run.commit === commit) await remove(run, signal, state === "failed");
      }
    },
  };

  return {
    checks,
    async statusOf(commit, signal) {
      for (const [oid, { due }] of controls) if (due <= clock.monotonic()) controls.delete(oid);
      const watch = controls.get(commit) ?? unread();
      controls.set(commit, watch);
      await refresh(watch, commit, null, signal);
      return await judge(watch.reports, signal);
    },
  };
}
