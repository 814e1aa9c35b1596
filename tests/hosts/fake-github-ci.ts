/**
 * GitHub's workflow runs, jobs, check runs and commit statuses. A job with a workflow belongs to Actions. Without
 * one, `ci` is the check run of an app, and every other name is a commit status.
 */
import * as z from "zod";
import { type FakeJob, type FakeState, PAGED, type Route } from "./fake-host.ts";
import { jobUrl } from "./hosted-repository.ts";

export const UNFINISHED = ["queued", "in_progress", "waiting", "requested", "pending"];
/** The conclusions that no job has. */
export const OF_RUNS_ONLY = ["startup_failure", "stale"];
/** From the worst to the best. */
export const CONCLUSIONS = [
  ...OF_RUNS_ONLY,
  "failure",
  "timed_out",
  "cancelled",
  "action_required",
  "success",
  "neutral",
  "skipped",
];
export const STATUS_STATES = ["error", "failure", "pending", "success"];

const APP_SUITE = 1_000_000;

function progress(state: string) {
  const isOver = CONCLUSIONS.includes(z.enum([...UNFINISHED, ...CONCLUSIONS]).parse(state));
  return { status: isOver ? "completed" : state, conclusion: isOver ? state : null };
}

export function githubCiRoutes(state: FakeState, repo: string): Route[] {
  const isSameRun = (a: FakeJob, b: FakeJob) =>
    a.commit === b.commit && a.workflow === b.workflow && a.event === b.event && a.run === b.run;
  /** A run has the id of its first report. */
  const runOf = (job: FakeJob) => state.jobs.find((one) => isSameRun(one, job))!;
  const jobsOf = (id: number | string) => {
    const run = state.jobs[Number(id) - 1];
    return state.newestJobs(run.commit).filter((job) => isSameRun(job, run));
  };
  const isUnfinished = (job: FakeJob) => UNFINISHED.includes(job.state);
  const isStatus = (job: FakeJob) => !job.workflow && job.name !== "ci";

  const jobJson = (job: FakeJob) => ({
    id: job.id,
    name: job.name,
    html_url: jobUrl(job.name!),
    ...progress(job.state),
    completed_at: isUnfinished(job) ? null : job.at,
  });

  function runJson(run: FakeJob) {
    const jobs = jobsOf(run.id);
    const states = jobs.map((job) =>
      job.mayFail && job.state === "failure" ? "success" : job.state
    );
    const worst = [...UNFINISHED, ...CONCLUSIONS].find((one) => states.includes(one))!;
    return {
      id: run.id,
      name: run.workflow,
      path: `.github/workflows/${run.workflow}.yml`,
      workflow_id: state.jobs.find(({ workflow }) => workflow === run.workflow)!.id,
      event: run.event ?? "pull_request",
      head_branch: state.pulls.find(({ head }) => head === run.commit)?.source ?? null,
      check_suite_id: run.id,
      ...progress(worst),
      html_url: jobUrl(run.workflow!),
      run_started_at: run.at,
      updated_at: jobs.map(({ at }) => at).sort().at(-1),
    };
  }

  return [
    [`GET ${repo}/actions/workflows`, PAGED, ({ page }) => {
      const workflows = page(state.disabled).map((path) => ({ path, state: "disabled_manually" }));
      return [200, { total_count: state.disabled.length, workflows }];
    }],
    [`GET ${repo}/actions/runs`, { ...PAGED, head_sha: z.string() }, ({ input, page }) => {
      const jobs = state.newestJobs(input.head_sha).filter(({ workflow }) => workflow);
      const runs = [...new Set(jobs.map(runOf))].reverse();
      return [200, { total_count: runs.length, workflow_runs: page(runs).map(runJson) }];
    }],
    [`GET ${repo}/actions/runs/*/jobs`, PAGED, ({ id, page }) => {
      const jobs = jobsOf(id).filter(({ name }) => name !== null);
      return [200, { total_count: jobs.length, jobs: page(jobs).map(jobJson) }];
    }],
    [`GET ${repo}/actions/jobs/*/logs`, {}, ({ id }) => {
      if (state.jobs[Number(id) - 1].log === undefined) return [404, { message: "Not Found" }];
      return [302, "", { location: `${state.url}/storage/${id}` }];
    }],
    [`POST ${repo}/actions/runs/*/rerun-failed-jobs`, {}, ({ id }) => {
      const jobs = jobsOf(id);
      if (jobs.some(isUnfinished)) return [403, { message: "This workflow is already running" }];
      for (const job of jobs) if (["failure", "timed_out"].includes(job.state)) state.rerun(job);
      return [201, {}];
    }],
    [`POST ${repo}/actions/runs/*/cancel`, {}, ({ id }) => {
      const running = jobsOf(id).filter(isUnfinished);
      for (const job of running) state.report({ ...job, state: "cancelled" });
      return running.length > 0 ? [202, {}] : [409, { message: "The run is completed." }];
    }],
    [`GET ${repo}/commits/*/check-runs`, PAGED, ({ id, page }) => {
      if (!state.resolve(id)) return [422, { message: `No commit found for SHA: ${id}` }];
      const checks = state.jobs
        .filter((job) => job.commit === id && job.name !== null && !isStatus(job)).reverse();
      const check_runs = page(checks).map((job) => ({
        ...jobJson(job),
        check_suite: { id: job.workflow ? runOf(job).id : APP_SUITE },
        output: { title: null, summary: job.workflow ? null : job.log ?? null },
      }));
      return [200, { total_count: checks.length, check_runs }];
    }],
    [`GET ${repo}/commits/*/status`, PAGED, ({ id, page }) => {
      const statuses = page(state.newestJobs(id).filter(isStatus)).map((job) => ({
        context: job.name,
        state: z.enum(STATUS_STATES).parse(job.state),
        description: job.log ?? null,
        target_url: jobUrl(job.name!),
        updated_at: job.at,
      }));
      return [200, { statuses }];
    }],
  ];
}
