/** The client of GitHub's API, which GitHub Enterprise Server shares. */
import * as z from "zod/mini";
import { count, oid } from "../chain/message-schemas.ts";
import { type Api, mapped, nullOn, time } from "./api.ts";
import { githubRules } from "./github-rules.ts";
import { type Host, type JobReport, newestBy, type PullRequest } from "./host.ts";

const checkRunsSchema = mapped(
  z.object({
    check_runs: z.array(z.object({
      id: count,
      name: z.string(),
      conclusion: z.nullable(z.string()),
      html_url: z.nullable(z.string()),
      completed_at: z.nullable(time),
    })),
  }),
  (page) => page.check_runs,
);

const statusesSchema = mapped(
  z.object({
    statuses: z.array(z.object({
      context: z.string(),
      state: z.string(),
      target_url: z.nullable(z.string()),
      updated_at: time,
    })),
  }),
  (page) => page.statuses,
);

/** The conclusions of check runs and the states of commit statuses. All others are pending. */
const STATES = new Map<string | null, JobReport["state"]>([
  ["success", "passed"],
  ["neutral", "passed"],
  ["skipped", "skipped"],
  ["failure", "failed"],
  ["error", "failed"],
  ["timed_out", "failed"],
  ["cancelled", "cancelled"],
]);

const side = z.object({ ref: z.string(), sha: oid, repo: z.nullable(z.object({ id: count })) });
const pullSchema = mapped(
  z.object({
    number: count,
    title: z.string(),
    body: z.nullable(z.string()),
    html_url: z.string(),
    state: z.enum(["open", "closed"]),
    merged_at: z.nullable(time),
    draft: z.optional(z.boolean()),
    base: side,
    head: side,
    created_at: time,
  }),
  ({ base, head, ...pull }): PullRequest => ({
    number: pull.number,
    title: pull.title,
    body: pull.body ?? "",
    url: pull.html_url,
    state: pull.merged_at === null ? pull.state : "merged",
    isDraft: pull.draft === true,
    base: base.ref,
    source: head.repo !== null && head.repo.id === base.repo?.id ? head.ref : null,
    head: head.sha,
    createdAt: pull.created_at,
  }),
);

export function githubHost(api: Api, repository: string, branch: string): Host {
  const pulls = `${repository}/pulls`;
  const owner = repository.split("/").at(-2);
  return {
    kind: "github",
    requests: api.requests,
    ...githubRules(api, repository, branch),
    async reports(commit, _pull, signal) {
      const url = `${repository}/commits/${commit}`;
      const runs = await api.list(`${url}/check-runs`, checkRunsSchema, signal).catch(nullOn(422));
      if (runs === null) return [];
      const statuses = await api.list(`${url}/status`, statusesSchema, signal);
      return [
        ...newestBy(runs, ({ name }) => name).map((run) => ({
          name: run.name,
          state: STATES.get(run.conclusion) ?? "pending",
          url: run.html_url,
          at: run.completed_at,
        })),
        ...statuses.map((status) => ({
          name: status.context,
          state: STATES.get(status.state) ?? "pending",
          url: status.target_url,
          at: status.updated_at,
        })),
      ];
    },
    pull: (number, signal) => api.get(`${pulls}/${number}`, pullSchema, signal).catch(nullOn(404)),
    async findPull(source, signal) {
      const query = new URLSearchParams({
        state: "open",
        base: branch,
        head: `${owner}:${source}`,
      });
      const open = await api.list(`${pulls}?${query}`, z.array(pullSchema), signal);
      return open.find((pull) => pull.source === source) ?? null;
    },
    openPull: (head, title, body, signal) =>
      api.send(
        { method: "POST", url: pulls, body: { head, base: branch, title, body } },
        pullSchema,
        signal,
      ),
    async closePull(number, signal) {
      const url = `${pulls}/${number}`;
      // 422 means that it has been merged meanwhile.
      await api.send({ method: "PATCH", url, body: { state: "closed" } }, z.unknown(), signal)
        .catch(nullOn(422));
    },
  };
}
