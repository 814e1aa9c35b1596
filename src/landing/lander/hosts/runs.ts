/** The check provider whose runs are staged commits. It paces its own requests. */
import { isAgentqError } from "../../../errors.ts";
import { hasWording } from "../../../git/hosts.ts";
import type { Oid } from "../../../git/types.ts";
import type { HostedBranch, HostedRun, HostedStatus } from "../workspace/hosted.ts";
import type { Admission } from "./admission.ts";
import { hasStatus } from "./api.ts";
import { type JobReport, oneLine } from "./host.ts";
import { createJudge, type Judgement, type Subject } from "./judge.ts";
import { readStageRefs, type Rerun, rerunRef, type StageRef } from "./stage-refs.ts";
import { isStagingPull, pullOf, stage, type Staged, stageInPlace, unstage } from "./staging.ts";
import { moveRefs, pauseAfter, type Target } from "./target.ts";
import { breaksHostRule, lacksWorkflowPermission } from "../../queue/chain/host-rules.ts";
import { isRefusedForNow } from "../../queue/chain/passing-refusal.ts";

/** How often the refs are read for runs that other processes started or cancelled. */
const LIST_MS = 10_000;
/** The round of {@link pauseAfter} for a commit whose checks were started earlier. */
const LATE_ROUND = 8;
/** A look that also reads rules and logs is rare, and must not put off the next one for long. */
const MAX_PAUSE_MS = 60_000;
/** How long CI may take to start before a progress line names the missing reports. */
const LATE_MS = 15_000;

/** A staged commit, what the host last said about it, and when to ask again. */
interface Watch extends Subject {
  reruns: readonly Rerun[];
  refusedPush?: Subject["refusedPush"];
  judgement?: Judgement;
  round: number;
  due: number;
  /** `wanted` waits for the failed jobs' workflows to end. After `refused`, the failure stands. */
  rerun?: "wanted" | "refused";
  /** The checks that this process has run again. */
  repeated?: readonly string[];
  /** The last progress line about CI that has not reported. */
  notice?: string;
}

const NOT_READ: HostedStatus = { state: "pending", checks: [], report: "" };

const failedJobs = ({ judgement }: Watch): JobReport[] =>
  judgement?.jobs.filter((job): job is JobReport => job.state === "failed") ?? [];

export function createRuns(
  target: Target,
  admission: Admission,
): Pick<HostedBranch, "checks" | "statusOf" | "rerun" | "declined"> {
  const { host, queue, config, clock } = target;
  const judge = createJudge(target);
  const runs = new Map<string, Watch>();
  /** Staged commits without an open pull request. A holder died halfway, or somebody closed it. */
  const abandoned = new Map<string, StageRef>();
  const controls = new Map<Oid, { status: HostedStatus; due: number }>();
  /** Refs that belong to somebody else or cannot be deleted. */
  const ignored = new Set<string>();
  /** One refusal may be a bad reply, so these refs get another try when they are listed next. */
  const refusedOnce = new Set<string>();
  let listDue = -Infinity;
  const watchesOf = (commit: Oid): Watch[] =>
    [...runs.values()].filter((run) => run.commit === commit);

  async function refresh(run: Watch, signal: AbortSignal): Promise<void> {
    if (clock.monotonic() < run.due) return;
    const before = host.requests();
    const judgement = await judge.staged(run, signal);
    const isGreen = judgement.state === "passed" || judgement.isBlocked;
    if (isGreen && !run.inPlace && (await host.pull(run.pull.number, signal))?.state === "closed") {
      runs.delete(run.ref);
      abandoned.set(run.ref, run);
    }
    // A lost approval has a better explanation in the admission than in the merge state.
    if (judgement.isBlocked) admission.expire();
    run.judgement = judgement;
    reportSilence(run, judgement);
    const requests = judgement.state === "pending" && run.round < LATE_ROUND
      ? Math.min(host.requests() - before, 3)
      : host.requests() - before;
    run.due = clock.monotonic() + Math.min(pauseAfter(++run.round, requests), MAX_PAUSE_MS);
  }

  function reportSilence(run: Watch, { state, jobs, advice = "" }: Judgement): void {
    const silent = jobs.filter((job) => job.state === "has not reported");
    if (state !== "pending" || silent.length === 0 || clock.wall() < run.startedAt + LATE_MS) {
      return;
    }
    const names = oneLine([...new Set(silent.map(({ name }) => name))].join(", "));
    const notice = `pull request ${run.pull.number}: waiting for ${names} to report.`;
    if (notice !== run.notice) target.onProgress?.(`${notice} ${advice}`.trimEnd());
    run.notice = notice;
  }

  function describe(run: Watch): HostedRun {
    const { commit, pull, judgement, reruns } = run;
    const { state, checks, report } = judgement ?? NOT_READ;
    const failed = failedJobs(run);
    // Only the host's own CI can be run again, and an invalid workflow would only fail again.
    const canRerun = failed.length > 0 && reruns.length < config.retries &&
      run.rerun !== "refused" && failed.every((job) => job.run && !job.isWholeRun);
    const waitsToRerun = canRerun && run.rerun === "wanted" &&
      failed.some((job) => job.run!.isRunning);
    return {
      commit,
      checks,
      state: waitsToRerun ? "pending" : state,
      report: `${report}\nPull request: ${oneLine(pull.url)}`.trimStart(),
      startedAt: Math.max(run.startedAt, ...reruns.map(({ at }) => at)),
      hasEnded: judgement?.hasEnded,
      canRerun: canRerun && !waitsToRerun,
      flaky: state === "passed" && reruns.length > 0 ? run.repeated ?? ["the host's CI"] : [],
    };
  }

  async function rerun(run: Watch, signal: AbortSignal): Promise<void> {
    const failed = failedJobs(run);
    if (!describe(run).canRerun) return;
    run.rerun = "wanted";
    if (failed.some((job) => job.run!.isRunning)) return;
    const hasStarted = await host.rerun(failed, run.pull, signal).catch((error) => {
      if (!hasStatus(error, 403, 404, 409, 422)) throw error;
      target.warn(`the failed jobs could not be run again: ${error.message}`);
      return false;
    });
    run.rerun = hasStarted ? undefined : "refused";
    if (!hasStarted) return;
    const at = Math.round(clock.wall());
    const failedAt = Math.max(...failed.map((job) => job.at ?? 0));
    const marker = { ref: rerunRef(queue.names, failedAt, at), commit: run.commit, failedAt, at };
    run.repeated = run.judgement!.checks;
    run.reruns = [...run.reruns, marker];
    run.judgement = undefined;
    run.round = 1;
    run.due = clock.monotonic() + pauseAfter(1);
    const updates = [{ ref: marker.ref, old: null, new: run.commit }];
    await moveRefs(target, updates, signal, await target.history.reading(run.commit, signal), [
      run.commit,
    ]);
  }

  async function remove(staged: StageRef, signal: AbortSignal, hasFailed = false): Promise<void> {
    try {
      await unstage(target, staged, signal, hasFailed);
    } catch (error) {
      if (!isAgentqError(error, "push-refused", "forbidden")) throw error;
      (refusedOnce.has(staged.ref) ? ignored : refusedOnce).add(staged.ref);
      target.warn(`${staged.ref} could not be removed: ${error.message}`);
    }
    runs.delete(staged.ref);
    abandoned.delete(staged.ref);
  }

  async function discover(signal: AbortSignal): Promise<void> {
    const { staged, reruns, refs } = await readStageRefs(queue, signal);
    for (const [ref, { commit }] of runs) if (refs.get(ref) !== commit) runs.delete(ref);
    abandoned.clear();
    for (const one of staged.filter(({ ref }) => !runs.has(ref) && !ignored.has(ref))) {
      const pull = await pullOf(target, one, signal);
      if (pull === null) abandoned.set(one.ref, one);
      else if (one.inPlace || isStagingPull(pull)) {
        const startedAt = one.inPlace?.at ?? pull.createdAt;
        runs.set(one.ref, {
          ...one,
          pull,
          startedAt,
          reruns: [],
          round: LATE_ROUND,
          due: -Infinity,
        });
      } else ignored.add(one.ref);
    }
    for (const run of runs.values()) {
      const recorded = reruns.filter(({ commit }) => commit === run.commit);
      if (recorded.length <= run.reruns.length) continue;
      run.reruns = recorded;
      run.due = -Infinity;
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
          if (!isAgentqError(error, "push-refused") || breaksHostRule(error)) throw error;
          const problem = `The branch of pull request ${route.pull.number} could not be updated`;
          return admission.refuse(ticket!, `${problem}: ${error.message}`);
        }
        // The push may have dismissed the approval.
        admission.forget(ticket!);
        if (staged === null) return;
        listDue = -Infinity;
      }
      abandoned.delete(staged.ref);
      if (runs.get(staged.ref)?.pull.number === staged.pull.number) return;
      const due = clock.monotonic() + pauseAfter(1);
      const startedAt = staged.inPlace?.at ?? staged.pull.createdAt;
      runs.set(staged.ref, { ...staged, startedAt, reruns: [], round: 1, due });
    },
    async poll(signal) {
      if (clock.monotonic() >= listDue) await discover(signal);
      for (const run of runs.values()) await refresh(run, signal);
      const leftovers = [...abandoned.values()].map(({ commit }) => (
        { ...NOT_READ, commit, startedAt: clock.wall(), isAbandoned: true }
      ));
      return [...[...runs.values()].map(describe), ...leftovers];
    },
    async cancel({ commit, isAbandoned }, signal) {
      for (const one of abandoned.values()) if (one.commit === commit) await remove(one, signal);
      for (const run of isAbandoned ? [] : watchesOf(commit)) {
        await remove(run, signal, run.judgement?.state === "failed" && !run.judgement.isBlocked);
      }
    },
  };

  return {
    checks,
    async rerun({ commit }, signal) {
      for (const run of watchesOf(commit)) await rerun(run, signal);
    },
    async declined(commit, error, signal) {
      const [run] = watchesOf(commit);
      const said = String(error.details?.remoteOutput || error.message);
      // A refusal that concerns the time, the branch or the account leaves the ticket queued.
      const isOfOtherCause: boolean = lacksWorkflowPermission(error.message) ||
        hasWording("closedBranch", said) || isRefusedForNow(error);
      if (run === undefined || isOfOtherCause) return false;
      const why = oneLine(
        said.replace(/^.*(GH0\d\d|Review all repository rules).*\n(?=\s*\S)/gm, ""),
      );
      run.refusedPush = { why, at: clock.wall() };
      run.due = -Infinity;
      await refresh(run, signal);
      return run.judgement!.state !== "passed";
    },
    async statusOf(commit, signal) {
      for (const [oid, { due }] of controls) if (due <= clock.monotonic()) controls.delete(oid);
      if (!controls.has(commit)) {
        const status = await judge.landed(commit, signal);
        controls.set(commit, { status, due: clock.monotonic() + pauseAfter(LATE_ROUND, 3) });
      }
      const { status } = controls.get(commit)!;
      // A job that runs only on the branch, such as a deployment, does not explain a ticket's failure.
      const failing = [...runs.values()].flatMap(({ judgement }) =>
        judgement?.state === "failed" ? judgement.checks : []
      );
      const isUnrelated = failing.length > 0 && !status.checks.some((one) => failing.includes(one));
      return status.state === "failed" && isUnrelated ? { ...status, state: "pending" } : status;
    },
  };
}
