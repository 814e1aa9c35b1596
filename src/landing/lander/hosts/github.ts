/** The client of GitHub's API, which GitHub Enterprise Server shares. */
import * as z from "zod/mini";
import { count, oid } from "../../queue/chain/message-schemas.ts";
import { type Api, mapped, nullOn, protection, time } from "./api.ts";
import { githubCi } from "./github-ci.ts";
import { githubRules } from "./github-rules.ts";
import { type Host, oneLine, type PullRequest } from "./host.ts";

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
    merge_commit_sha: z.nullish(z.string()),
    created_at: time,
    labels: z.optional(z.array(z.object({ name: z.string() }))),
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
    isFastForwarded: pull.merge_commit_sha === head.sha,
    createdAt: pull.created_at,
    labels: pull.labels?.map(({ name }) => name) ?? [],
  }),
);

const mergeStateSchema = z.object({ mergeable_state: z.string(), head: z.object({ sha: oid }) });
/** With `unstable`, only checks that the branch does not require are not green. */
const MERGEABLE = ["clean", "unstable", "has_hooks"];

export function githubHost(api: Api, repository: string, branch: string): Host {
  const pulls = `${repository}/pulls`;
  const owner = repository.split("/").at(-2);
  return {
    kind: "github",
    requests: api.requests,
    ...githubRules(api, repository, branch),
    ...githubCi(api, repository),
    isProtected: (signal) =>
      api.get(`${repository}/branches/${encodeURIComponent(branch)}`, protection, signal),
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
    openPulls(signal) {
      const query = new URLSearchParams({ state: "open", base: branch });
      return api.list(`${pulls}?${query}`, z.array(pullSchema), signal);
    },
    recentPulls(signal) {
      const query = new URLSearchParams({ state: "all", base: branch });
      return api.get(`${pulls}?${query}`, z.array(pullSchema), signal);
    },
    async comment(number, body, signal) {
      const url = `${repository}/issues/${number}/comments`;
      await api.send({ method: "POST", url, body: { body } }, z.unknown(), signal);
    },
    async objection(number, head, signal) {
      const pull = await api.get(`${pulls}/${number}`, mergeStateSchema, signal);
      const state = pull.head.sha === head ? pull.mergeable_state : "unknown";
      if (MERGEABLE.includes(state)) return null;
      return { why: `its merge state is "${oneLine(state)}"`, isBusy: state === "unknown" };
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
