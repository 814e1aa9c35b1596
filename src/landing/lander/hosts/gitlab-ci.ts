/** Reads GitLab's pipelines. The check named `pipeline` is the whole pipeline, and other names are jobs. */
import * as z from "zod/mini";
import type { Oid } from "../../../git/types.ts";
import { count, oid } from "../../queue/chain/message-schemas.ts";
import { type Api, nullOn, time } from "./api.ts";
import { type HostCi, type JobReport, newestBy, type WorkflowRun } from "./host.ts";

export const PIPELINE = "pipeline";
export const PIPELINE_FILE = ".gitlab-ci.yml";
/** The source of a pipeline that only holds the statuses of outside services. It stands in for the path too. */
export const EXTERNAL = "external";

const pipelineSchema = z.object({
  id: count,
  sha: oid,
  ref: z.nullish(z.string()),
  status: z.string(),
  source: z.nullish(z.string()),
  web_url: z.string(),
  updated_at: z.nullish(time),
});
type Pipeline = z.output<typeof pipelineSchema>;

const jobsSchema = z.array(z.object({
  id: count,
  name: z.string(),
  ref: z.nullish(z.string()),
  status: z.string(),
  target_url: z.nullish(z.string()),
  finished_at: z.nullish(time),
  allow_failure: z.nullish(z.boolean()),
}));

/** All other statuses are pending. */
const STATES = new Map<string, JobReport["state"]>([
  ["success", "passed"],
  ["failed", "failed"],
  ["skipped", "skipped"],
  ["canceled", "cancelled"],
  ["manual", "blocked"],
]);

const mergeRequestOf = (ref?: string | null): string | undefined =>
  /^refs\/merge-requests\/(\d+)\//.exec(ref ?? "")?.[1];

/** A commit can have a pipeline for its branch and one for its merge request. */
const runOf = ({ source }: Pipeline, ref?: string | null): WorkflowRun => ({
  path: source === EXTERNAL ? EXTERNAL : PIPELINE_FILE,
  workflow: PIPELINE,
  name: PIPELINE,
  event: mergeRequestOf(ref) ? "merge_request" : "push",
});

export function gitlabCi(api: Api, project: string): HostCi {
  const commits = `${project}/repository/commits`;
  const post = (url: string, signal: AbortSignal) =>
    api.send({ method: "POST", url, body: {} }, z.unknown(), signal);

  async function pipelineOf(
    commit: Oid,
    pull: number | null,
    signal: AbortSignal,
  ): Promise<Pipeline | undefined> {
    if (pull === null) {
      const url = `${project}/pipelines?sha=${commit}&order_by=id&sort=desc&per_page=1`;
      return (await api.get(url, z.array(pipelineSchema), signal))[0];
    }
    const { head_pipeline: pipeline } = await api.get(
      `${project}/merge_requests/${pull}`,
      z.object({ head_pipeline: z.nullish(pipelineSchema) }),
      signal,
    );
    if (!pipeline || pipeline.sha === commit) return pipeline ?? undefined;
    // It is either a merged results pipeline, or the pipeline of an earlier head.
    const parents = z.object({ parent_ids: z.array(oid) });
    const tested = await api.get(`${commits}/${pipeline.sha}`, parents, signal).catch(nullOn(404));
    return tested?.parent_ids[1] === commit ? pipeline : undefined;
  }

  return {
    async reports(commit, pull, signal) {
      const pipeline = await pipelineOf(commit, pull, signal);
      // A skipped pipeline has tested nothing.
      if (pipeline === undefined || pipeline.status === "skipped") return [];
      const { sha, ref, status, web_url: url, updated_at: at = null } = pipeline;
      const all = await api.list(`${commits}/${sha}/statuses`, jobsSchema, signal);
      // An earlier merge request may have had the same commit.
      const own = all.filter((job) =>
        pull === null || [undefined, String(pull)].includes(mergeRequestOf(job.ref))
      );
      const jobs = newestBy(own, (job) => `${runOf(pipeline, job.ref).event} ${job.name}`).map((
        job,
      ) => ({
        name: job.name,
        state: STATES.get(job.status) ?? "pending",
        url: job.target_url ?? url,
        at: job.finished_at ?? null,
        mayFail: job.allow_failure === true,
        run: runOf(pipeline, job.ref),
        id: job.id,
      }));
      const whole = { name: PIPELINE, state: STATES.get(status) ?? "pending", url, at };
      // A pipeline whose configuration is invalid has no jobs, and then stands in for each of them.
      const standIn = jobs.length === 0
        ? [{ ...whole, run: runOf(pipeline, ref), isWholeRun: true }]
        : [];
      return [{ ...whole, run: runOf(pipeline, ref) }, ...standIn, ...jobs];
    },
    log: async ({ id }, _commit, signal) =>
      id === undefined ? null : await api.log(`${project}/jobs/${id}/trace`, signal),
    async rerun(jobs, _pull, signal) {
      const ids = jobs.flatMap(({ id }) => id ?? []);
      for (const id of ids) {
        // The status of an outside service is no job.
        if (await post(`${project}/jobs/${id}/retry`, signal).catch(nullOn(404)) === null) {
          return false;
        }
      }
      return ids.length > 0;
    },
    async cancel(commit, pull, signal) {
      const own = await pipelineOf(commit, pull.number, signal);
      const query = new URLSearchParams({ sha: commit, ref: pull.source ?? "" });
      const ofBranch = await api.list(
        `${project}/pipelines?${query}`,
        z.array(pipelineSchema),
        signal,
      );
      const running = [...own ? [own] : [], ...ofBranch].filter(({ status }) =>
        !STATES.has(status)
      );
      for (const id of new Set(running.map((pipeline) => pipeline.id))) {
        await post(`${project}/pipelines/${id}/cancel`, signal);
      }
    },
  };
}
