/** GitLab Premium. Replies have only some of the fields in its OpenAPI description. */
import * as z from "zod";
import { git } from "../helpers/git.ts";
import {
  type Dialect,
  type FakeJob,
  type FakePull,
  type FakeState,
  PAGED,
  type Route,
} from "./fake-host.ts";
import { jobUrl } from "./hosted-repository.ts";

const PROJECT = "/api/v4/projects/acme%2Fapp";
const PULLS = `${PROJECT}/merge_requests`;

export const UNFINISHED = [
  "created",
  "waiting_for_resource",
  "waiting_for_callback",
  "preparing",
  "pending",
  "scheduled",
  "running",
  "canceling",
];
/** From the worst to the best. */
export const FINISHED = ["failed", "canceled", "manual", "success", "skipped"];

const statusOf = ({ state }: FakeJob): string =>
  z.enum([...UNFINISHED, ...FINISHED]).parse(
    { failure: "failed", cancelled: "canceled" }[state] ?? state,
  );
const isUnfinished = (job: FakeJob): boolean => UNFINISHED.includes(statusOf(job));

const pullJson = (pull: FakePull) => ({
  iid: pull.number,
  title: pull.title,
  description: pull.body || null,
  web_url: `https://gitlab.example/acme/app/-/merge_requests/${pull.number}`,
  state: pull.state === "open" ? "opened" : pull.state,
  draft: pull.isDraft === true,
  target_branch: "main",
  source_branch: pull.source,
  target_project_id: 1,
  source_project_id: pull.isFork ? 2 : 1,
  sha: pull.head,
  created_at: pull.createdAt,
  labels: pull.labels,
});

function routes(state: FakeState): Route[] {
  const pullOf = (id: string): FakePull => state.pulls[Number(id) - 1];
  /** A merge request keeps the pipeline of an earlier head until its new head has one. */
  const tested = new Map<number, string>();

  function refOf({ commit, event }: FakeJob): string {
    const pull = state.pulls.findLast(({ head }) => head === commit);
    if (pull === undefined) return "main";
    return event === "push" ? pull.source : `refs/merge-requests/${pull.number}/head`;
  }

  function pipeline(sha: string) {
    const jobs = state.newestJobs(sha);
    if (jobs.length === 0) return null;
    const counted = jobs.map((job) =>
      job.mayFail && !isUnfinished(job) ? "success" : statusOf(job)
    );
    const status = [...UNFINISHED, ...FINISHED].find((one) => counted.includes(one))!;
    const updated_at = jobs.map(({ at }) => at).sort().at(-1);
    return {
      id: jobs[0].id,
      sha,
      ref: refOf(jobs[0]),
      source: jobs.some(({ workflow }) => workflow) ? "merge_request_event" : "external",
      status,
      web_url: jobUrl("pipeline"),
      updated_at,
    };
  }

  function mergeStatus(pull: FakePull): string {
    if (pull.state !== "open") return "not_open";
    if (state.lacksApproval(pull)) return "not_approved";
    const status = pipeline(pull.head)?.status ?? "";
    if (state.requiredChecks().length > 0 && status !== "success") {
      return UNFINISHED.includes(status) ? "ci_still_running" : "ci_must_pass";
    }
    if (!state.contains(pull.head, "main")) return "need_rebase";
    return state.objection(pull) ?? "mergeable";
  }

  const text = z.string();
  const branches = { source_branch: text, target_branch: z.literal("main") };
  const pullFilters = { source_branch: text.optional(), state: z.literal("opened").optional() };
  const squash = z.literal(false);
  const newestFirst = { order_by: z.literal("id").optional(), sort: z.literal("desc").optional() };
  const filters = { sha: text, ref: text.optional() };
  return [
    [`GET ${PROJECT}`, {}, () => [200, {
      merge_method: state.canFastForward ? "ff" : "merge",
      squash_option: "default_on",
      only_allow_merge_if_pipeline_succeeds: state.requiredChecks().length > 0,
      automatic_rebase_enabled: false,
      merge_trains_enabled: false,
    }]],
    [`GET ${PROJECT}/repository/branches/main`, {}, () => [200, {
      protected: state.protection !== null,
      can_push: state.protection === null || state.protection.exempt === true,
    }]],
    [`GET ${PROJECT}/approval_rules`, PAGED, () => [200, [{
      rule_type: "any_approver",
      approvals_required: state.protection?.approvals ?? 0,
      applies_to_all_protected_branches: false,
      protected_branches: [{ name: "ma*" }],
    }]]],
    [`GET ${PROJECT}/pipelines`, { ...PAGED, ...newestFirst, ...filters }, ({ input }) => {
      const found = pipeline(input.sha);
      return [200, found && [undefined, found.ref].includes(input.ref) ? [found] : []];
    }],
    [`POST ${PROJECT}/pipelines/*/cancel`, {}, ({ id }) => {
      const { commit } = state.jobs[Number(id) - 1];
      for (const job of state.newestJobs(commit).filter(isUnfinished)) {
        state.report({ ...job, state: "canceled" });
      }
      return [200, pipeline(commit)];
    }],
    // The status of an outside service is no job.
    [`GET ${PROJECT}/jobs/*/trace`, {}, ({ id }) => {
      const job = state.jobs[Number(id) - 1];
      return job.workflow ? [200, job.log ?? ""] : [404, { message: "404 Not found" }];
    }],
    [`POST ${PROJECT}/jobs/*/retry`, {}, ({ id }) => {
      const job = state.jobs[Number(id) - 1];
      if (!job.workflow) return [404, { message: "404 Not found" }];
      state.rerun(job);
      return [201, { id: state.jobs.length, status: "pending" }];
    }],
    [`GET ${PROJECT}/repository/commits/*`, {}, ({ id }) => [200, {
      parent_ids: git(state.dir, "rev-parse", `${id}^@`).split("\n"),
    }]],
    [`GET ${PROJECT}/repository/commits/*/statuses`, PAGED, ({ id, page }) => {
      const jobs = page(state.newestJobs(id).filter(({ name }) => name !== null)).map((job) => ({
        id: job.id,
        name: job.name,
        ref: refOf(job),
        status: statusOf(job),
        target_url: jobUrl(job.name!),
        finished_at: isUnfinished(job) ? null : job.at,
        allow_failure: job.mayFail === true,
      }));
      return [200, jobs];
    }],
    [`GET ${PULLS}`, { ...PAGED, ...branches, ...pullFilters }, ({ input, page }) => {
      const found = state.pulls.map(pullJson).filter((pull) =>
        [undefined, pull.source_branch].includes(input.source_branch) &&
        [undefined, pull.state].includes(input.state)
      );
      return [200, page(found)];
    }],
    [`POST ${PULLS}/*/notes`, { body: text }, ({ id, input }) => {
      return [201, { id: pullOf(id).comments.push(input.body), body: input.body }];
    }],
    [`POST ${PULLS}`, { ...branches, title: text, description: text, squash }, ({ input }) => {
      const pull = state.open(input.source_branch, input.title, input.description);
      if (pull === "invalid") return [422, { message: ["Source branch is invalid"] }];
      if (pull === "duplicate") return [409, { message: ["Another open merge request exists"] }];
      return [201, pullJson(pull)];
    }],
    [`GET ${PULLS}/*`, {}, ({ id }) => {
      const pull = pullOf(id);
      if (!pull) return [404, { message: "404 Not found" }];
      if (pipeline(pull.head)) tested.set(pull.number, pull.head);
      const head_pipeline = pipeline(tested.get(pull.number) ?? "");
      return [200, { ...pullJson(pull), detailed_merge_status: mergeStatus(pull), head_pipeline }];
    }],
    [`PUT ${PULLS}/*`, { state_event: z.literal("close") }, ({ id }) => {
      if (pullOf(id).state === "open") pullOf(id).state = "closed";
      return [200, pullJson(pullOf(id))];
    }],
    [`GET ${PULLS}/*/approvals`, {}, ({ id }) => [200, {
      approvals_required: state.protection?.approvals ?? 0,
      approvals_left: Number(state.lacksApproval(pullOf(id))),
    }]],
    [`PUT ${PULLS}/*/merge`, { sha: text, squash }, ({ id, input }) => {
      const pull = pullOf(id);
      if (!state.canFastForward) throw new Error("this would have made an untested merge commit");
      if (mergeStatus(pull) !== "mergeable") return [405, { message: "405 Method Not Allowed" }];
      if (input.sha !== pull.head) return [409, { message: "SHA does not match HEAD" }];
      git(state.dir, "update-ref", "refs/heads/main", pull.head);
      state.followBranches();
      return [200, pullJson(pull)];
    }],
  ];
}

export const gitlab: Dialect = {
  kind: "gitlab",
  headers: {},
  unauthorized: { message: "401 Unauthorized" },
  forbidden: { error: "insufficient_scope" },
  acceptsGreenPush: false,
  refusal: () => "GitLab: You are not allowed to push code to protected branches on this project.",
  routes,
};
