/** GitHub Enterprise Server with a ruleset. Replies have only some of the fields in its OpenAPI description. */
import * as z from "zod";
import {
  type Answer,
  type Dialect,
  type FakePull,
  type FakeState,
  PAGED,
  type Route,
} from "./fake-host.ts";
import { githubCiRoutes } from "./fake-github-ci.ts";

const REPO = "/api/v3/repos/acme/app";
const NOT_FOUND: Answer = [404, { message: "Not Found" }];

const pullJson = (pull: FakePull, tip: string) => ({
  number: pull.number,
  title: pull.title,
  body: pull.body || null,
  html_url: `https://github.example/acme/app/pull/${pull.number}`,
  state: pull.state === "open" ? "open" : "closed",
  merged_at: pull.state === "merged" ? pull.createdAt : null,
  merge_commit_sha: pull.state === "merged" ? pull.squashedAs ?? pull.head : null,
  draft: pull.isDraft === true,
  base: { ref: "main", sha: tip, repo: { id: 1 } },
  head: { ref: pull.source, sha: pull.head, repo: { id: pull.isFork ? 2 : 1 } },
  created_at: pull.createdAt,
  labels: pull.labels.map((name) => ({ name })),
});

function mergeState(state: FakeState, pull: FakePull): string {
  if (pull.state !== "open") return "unknown";
  if (!state.isGreen(pull) || state.lacksApproval(pull) || state.objection(pull)) return "blocked";
  return state.newestJobs(pull.head).every((job) => job.state === "success") ? "clean" : "unstable";
}

function rules(state: FakeState): object[] {
  const { protection, canFastForward } = state;
  const checks = state.requiredChecks().map((context) => ({ context }));
  if (protection === null || protection.isClassic) return [];
  const approvals = protection.approvals ?? 0;
  return [
    ...protection.onlyChecks
      ? []
      : [{ type: "pull_request", parameters: { required_approving_review_count: approvals } }],
    ...checks.length === 0
      ? []
      : [{ type: "required_status_checks", parameters: { required_status_checks: checks } }],
    ...canFastForward ? [] : [{ type: "merge_queue" }],
  ].map((rule) => ({ ...rule, ruleset_id: 7 }));
}

function routes(state: FakeState): Route[] {
  const json = (pull: FakePull) => pullJson(pull, state.resolve("main"));
  const invalid = (
    message: string,
  ): Answer => [422, { message: "Validation Failed", errors: [{ code: "custom", message }] }];
  const text = z.string();
  const main = z.literal("main");
  const variables = z.looseObject({ owner: z.literal("acme"), name: z.literal("app") });
  return [
    [`GET ${REPO}/branches/main`, {}, () => [200, {
      protected: state.protection !== null,
      protection: { required_status_checks: { enforcement_level: "off", contexts: [] } },
    }]],
    [
      `GET ${REPO}/branches/main/protection`,
      {},
      () =>
        state.protection?.isClassic ? [200, { allow_force_pushes: { enabled: false } }] : NOT_FOUND,
    ],
    [`GET ${REPO}/rules/branches/main`, PAGED, ({ page }) => [200, page(rules(state))]],
    [`GET ${REPO}/rulesets/7`, {}, () => [200, {
      current_user_can_bypass: state.protection?.exempt ? "always" : "never",
    }]],
    ...githubCiRoutes(state, REPO),
    [
      `GET ${REPO}/pulls`,
      { ...PAGED, state: text, base: main, head: text.optional() },
      ({ input, page }) => {
        const found = state.pulls.filter((pull) =>
          [pull.state, "all"].includes(input.state) &&
          [undefined, `acme:${pull.source}`].includes(input.head)
        );
        return [200, page(input.state === "all" ? found.reverse() : found).map(json)];
      },
    ],
    [`POST ${REPO}/issues/*/comments`, { body: text }, ({ id, input }) => {
      return [201, { id: state.pulls[Number(id) - 1].comments.push(input.body), body: input.body }];
    }],
    [`POST ${REPO}/pulls`, { head: text, base: main, title: text, body: text }, ({ input }) => {
      const pull = state.open(input.head, input.title, input.body);
      if (pull === "invalid") return invalid(`No commits between main and ${input.head}`);
      return pull === "duplicate" ? invalid("A pull request already exists") : [201, json(pull)];
    }],
    [`GET ${REPO}/pulls/*`, {}, ({ id }) => {
      const pull = state.pulls[Number(id) - 1];
      return pull ? [200, { ...json(pull), mergeable_state: mergeState(state, pull) }] : NOT_FOUND;
    }],
    [`PATCH ${REPO}/pulls/*`, { state: z.literal("closed") }, ({ id }) => {
      const pull = state.pulls[Number(id) - 1];
      if (pull.state === "merged") return invalid("The pull request is merged");
      pull.state = "closed";
      return [200, json(pull)];
    }],
    ["POST /api/graphql", { query: text, variables }, ({ input }) => {
      if (input.query.includes("refUpdateRule")) {
        const classic = {
          requiredApprovingReviewCount: 0,
          requiresLinearHistory: false,
          requiresSignatures: false,
        };
        const refUpdateRule = state.protection?.isClassic ? classic : null;
        return [200, { data: { repository: { ref: { refUpdateRule } } } }];
      }
      const pull = state.pulls[Number(variables.parse(input.variables).number) - 1];
      const decision = state.lacksApproval(pull) ? "REVIEW_REQUIRED" : "APPROVED";
      const pullRequest = {
        reviewDecision: state.protection?.approvals ? decision : null,
        latestOpinionatedReviews: { nodes: pull.isApproved ? [{ state: "APPROVED" }] : [] },
      };
      return [200, { data: { repository: { pullRequest } } }];
    }],
  ];
}

export const github: Dialect = {
  kind: "github",
  headers: { "x-github-request-id": "1" },
  unauthorized: { message: "Bad credentials" },
  forbidden: { message: "Resource not accessible by integration" },
  acceptsGreenPush: true,
  refusal: (state) =>
    [
      "error: GH013: Repository rule violations found for refs/heads/main.",
      ...state.protection?.onlyChecks ? [] : ["- Changes must be made through a pull request."],
      ...state.requiredChecks().map((name) => `- Required status check "${name}" is expected.`),
    ].join("\n\n"),
  routes,
};
