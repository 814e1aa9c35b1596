/** Reads Gitea's commit statuses. Gitea Actions reports each job as a status named `WORKFLOW / JOB (EVENT)`. */
import * as z from "zod/mini";
import { count } from "../../queue/chain/message-schemas.ts";
import { type Api, mapped, nullOn, time } from "./api.ts";
import type { HostCi, JobReport, WorkflowRun } from "./host.ts";

const statusesSchema = mapped(
  z.object({
    statuses: z.nullable(z.array(z.object({
      context: z.string(),
      status: z.string(),
      description: z.string(),
      target_url: z.string(),
      updated_at: time,
    }))),
  }),
  ({ statuses }) => statuses ?? [],
);

const runsSchema = mapped(
  z.object({ workflow_runs: z.array(z.object({ id: count, html_url: z.string() })) }),
  (page) => page.workflow_runs,
);

const jobsSchema = mapped(
  z.object({ jobs: z.array(z.object({ id: count, html_url: z.string() })) }),
  (page) => page.jobs,
);

const settingsSchema = z.object({ has_actions: z.optional(z.boolean()) });
const workflowsSchema = z.object({
  workflows: z.nullable(z.array(z.object({ id: z.string(), state: z.string() }))),
});

const STATES = new Map<string, JobReport["state"]>([
  ["success", "passed"],
  ["warning", "passed"],
  ["skipped", "skipped"],
  ["failure", "failed"],
  ["error", "failed"],
]);

/** The end of the link to a job of Gitea Actions, and the part of that which names its run. */
const JOB_LINK = /(\/actions\/runs\/\d+)\/jobs\/\d+$/;

function runOf(context: string, link: string): WorkflowRun | undefined {
  const parts = JOB_LINK.test(link) && /^(|.*? )\/ .* \((\w+)\)$/.exec(context.slice(0, 1000));
  if (!parts) return undefined;
  // It is empty if the workflow has no name.
  const name = parts[1]!.trimEnd();
  return { workflow: name, name, event: parts[2]! };
}

export function giteaCi(api: Api, repository: string): HostCi {
  const actions = `${repository}/actions`;
  return {
    async reports(commit, _pull, signal) {
      const url = `${repository}/commits/${commit}/status`;
      const statuses = await api.list(url, statusesSchema, signal).catch(nullOn(404)) ?? [];
      return statuses.map(({ context, status, description, target_url, updated_at }) => ({
        name: context,
        // Gitea Actions reports a cancelled job as a failure, and links to a path.
        state: description === "Has been cancelled" ? "cancelled" : STATES.get(status) ?? "pending",
        url: target_url.startsWith("/") ? new URL(url).origin + target_url : target_url || null,
        at: updated_at,
        run: runOf(context, target_url),
        summary: description,
      }));
    },
    async log({ run, url }, commit, signal) {
      const link = run && JOB_LINK.exec(url ?? "");
      if (!link) return null;
      // The link counts runs and jobs within the repository, while the API takes their ids.
      const runs = await api.list(`${actions}/runs?head_sha=${commit}`, runsSchema, signal)
        .catch(nullOn(404));
      const id = runs?.find(({ html_url }) => html_url.endsWith(link[1]!))?.id;
      if (id === undefined) return null;
      const jobs = await api.list(`${actions}/runs/${id}/jobs`, jobsSchema, signal);
      const job = jobs.find(({ html_url }) => html_url.endsWith(link[0]));
      return job ? await api.log(`${actions}/jobs/${job.id}/logs`, signal) : null;
    },
    async disabled(paths, signal) {
      const settings = await api.get(repository, settingsSchema, signal);
      if (settings.has_actions === false) return [...paths];
      // This list has no pages, and a workflow's id is the name of its file.
      const list = await api.get(`${actions}/workflows`, workflowsSchema, signal).catch(
        nullOn(403, 404),
      );
      const off = list?.workflows?.filter(({ state }) => state.startsWith("disabled")) ?? [];
      return paths.filter((path) => off.some(({ id }) => path.endsWith(`/${id}`)));
    },
    // The API cannot run a job again.
    rerun: () => Promise.resolve(false),
  };
}
