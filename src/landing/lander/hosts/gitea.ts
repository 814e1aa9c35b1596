/** The client of Gitea's API. It needs write access and the `write:repository` scope, and `write:issue` to comment. */
import * as z from "zod/mini";
import { count, oid } from "../../queue/chain/message-schemas.ts";
import { type Api, hasStatus, mapped, nullOn, protection, time } from "./api.ts";
import { giteaCi } from "./gitea-ci.ts";
import { type Host, moreApprovals, newestBy, type PullRequest } from "./host.ts";

const flag = z.optional(z.boolean());

const repositorySchema = z.object({
  has_pull_requests: z.boolean(),
  allow_fast_forward_only_merge: flag,
  allow_manual_merge: flag,
  autodetect_manual_merge: flag,
});

const branchSchema = z.object({
  required_approvals: count,
  enable_status_check: z.boolean(),
  status_check_contexts: z.nullable(z.array(z.string())),
  user_can_push: z.boolean(),
  user_can_merge: z.boolean(),
});

const side = z.object({ ref: z.string(), sha: z.union([oid, z.literal("")]), repo_id: z.number() });
const pullSchema = mapped(
  z.object({
    number: count,
    title: z.string(),
    body: z.string(),
    html_url: z.string(),
    state: z.enum(["open", "closed"]),
    merged: z.boolean(),
    draft: flag,
    base: side,
    head: side,
    merge_commit_sha: z.nullish(z.string()),
    created_at: time,
    labels: z.nullish(z.array(z.object({ name: z.string() }))),
  }),
  ({ base, head, ...pull }): PullRequest => ({
    number: pull.number,
    title: pull.title,
    body: pull.body,
    url: pull.html_url,
    state: pull.merged ? "merged" : pull.state,
    isDraft: pull.draft === true,
    base: base.ref,
    // A pull request without a branch has `refs/pull/N/head` here.
    source: head.repo_id === base.repo_id && !head.ref.startsWith("refs/") ? head.ref : null,
    head: head.sha || null,
    isFastForwarded: pull.merge_commit_sha === head.sha,
    createdAt: pull.created_at,
    labels: pull.labels?.map(({ name }) => name) ?? [],
  }),
);

const reviewsSchema = z.array(z.object({
  id: count,
  state: z.string(),
  official: z.boolean(),
  dismissed: z.boolean(),
  user: z.nullable(z.object({ id: z.number() })),
}));

export function giteaHost(api: Api, repository: string, branch: string): Host {
  const pulls = `${repository}/pulls`;
  const readBranch = (signal: AbortSignal) =>
    api.get(`${repository}/branches/${encodeURIComponent(branch)}`, branchSchema, signal);
  const merge = async (number: number, body: object, signal: AbortSignal): Promise<void> => {
    await api.send({ method: "POST", url: `${pulls}/${number}/merge`, body }, z.unknown(), signal);
  };

  async function openPulls(signal: AbortSignal): Promise<PullRequest[]> {
    const url = `${pulls}?${new URLSearchParams({ state: "open", base_branch: branch })}`;
    const open = await api.list(url, z.array(z.nullable(pullSchema)), signal);
    return open.flatMap((pull) => pull?.base === branch ? [pull] : []);
  }

  return {
    kind: "gitea",
    requests: api.requests,
    async rules(signal) {
      const settings = await api.get(repository, repositorySchema, signal);
      const rule = await readBranch(signal);
      // Without a pattern, Gitea wants some status and all statuses green.
      const patterns = rule.status_check_contexts?.length ? rule.status_check_contexts : ["*"];
      const detects = settings.autodetect_manual_merge ? "when-reachable" : "never";
      return {
        checks: rule.enable_status_check ? patterns : [],
        needsApproval: rule.required_approvals > 0,
        linearHistory: false,
        canPush: rule.user_can_push,
        obstacles: [
          !settings.has_pull_requests && "pull requests are turned off (has_pull_requests)",
          !settings.allow_fast_forward_only_merge &&
          'the merge style "Fast-forward only" is turned off (allow_fast_forward_only_merge)',
          !rule.user_can_merge &&
          "this account lacks write access or is not on the branch's merge allowlist",
        ].filter((text) => text !== false),
        warnings: [],
        marksMerged: settings.allow_manual_merge ? "on-request" : detects,
      };
    },
    ...giteaCi(api, repository),
    isProtected: (signal) =>
      api.get(`${repository}/branches/${encodeURIComponent(branch)}`, protection, signal),
    pull: (number, signal) => api.get(`${pulls}/${number}`, pullSchema, signal).catch(nullOn(404)),
    openPulls,
    // The lookup by base and head can return a closed pull request although there is an open one.
    findPull: async (source, signal) =>
      (await openPulls(signal)).find((pull) => pull.source === source) ?? null,
    async recentPulls(signal) {
      const query = new URLSearchParams({ state: "all", base_branch: branch });
      const page = await api.get(`${pulls}?${query}`, z.array(z.nullable(pullSchema)), signal);
      return page.flatMap((pull) => pull?.base === branch ? [pull] : []);
    },
    async comment(number, body, signal) {
      const url = `${repository}/issues/${number}/comments`;
      await api.send({ method: "POST", url, body: { body } }, z.unknown(), signal);
    },
    async objection(number, _head, signal) {
      // Gitea applies its other rules only to a real merge, so `fastForward` reports those.
      const schema = z.object({ mergeable: z.boolean() });
      const { mergeable } = await api.get(`${pulls}/${number}`, schema, signal);
      return mergeable ? null : { why: "it does not count as mergeable", isBusy: true };
    },
    openPull: (head, title, body, signal) =>
      api.send(
        { method: "POST", url: pulls, body: { head, base: branch, title, body } },
        pullSchema,
        signal,
      ),
    async closePull(number, signal) {
      const url = `${pulls}/${number}`;
      // 412 means that it has been merged meanwhile.
      await api.send({ method: "PATCH", url, body: { state: "closed" } }, z.unknown(), signal)
        .catch(nullOn(412));
    },
    async review(number, signal) {
      const needed = (await readBranch(signal)).required_approvals;
      const reviews = await api.list(`${pulls}/${number}/reviews`, reviewsSchema, signal);
      const opinions = newestBy(
        reviews.filter(({ state }) => state === "APPROVED" || state === "REQUEST_CHANGES"),
        ({ user }) => user?.id,
      ).filter(({ official, dismissed }) => official && !dismissed);
      return {
        required: needed > 0,
        missing: opinions.some(({ state }) => state === "REQUEST_CHANGES")
          ? "has a review that requests changes"
          : moreApprovals(needed - opinions.length),
      };
    },
    async fastForward(number, head, signal) {
      try {
        await merge(number, { Do: "fast-forward-only", head_commit_id: head }, signal);
        return null;
      } catch (error) {
        if (!hasStatus(error, 403, 404, 405, 409, 422, 423)) throw error;
        return { why: error.message, isBusy: /try again later/i.test(error.message) };
      }
    },
    markMerged: (number, commit, signal) =>
      merge(number, { Do: "manually-merged", MergeCommitID: commit }, signal),
  };
}
