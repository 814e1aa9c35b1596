/** The API as outside data: its address, credentials, malformed replies and rate limits. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { openRepository } from "../../src/git/repository/repository.ts";
import { createRateLimiter } from "../../src/git/transport/protocol/rate-limit.ts";
import { addressOf, apiUrls } from "../../src/landing/lander/hosts/address.ts";
import { createApi } from "../../src/landing/lander/hosts/api.ts";
import { type Caller, connectHost, findHost } from "../../src/landing/lander/hosts/connect.ts";
import { githubHost } from "../../src/landing/lander/hosts/github.ts";
import { gitlabHost } from "../../src/landing/lander/hosts/gitlab.ts";
import { hostedSettings } from "../../src/landing/lander/hosts/suggest.ts";
import { serveGit } from "../git/transport-http/server.ts";
import { git, makeRepo, tempDir, write } from "../helpers/git.ts";

const { signal } = new AbortController();
const server = await serveGit(tempDir());
const cleanups: (() => unknown)[] = [server.close];
after(() => Promise.all(cleanups.map((cleanup) => cleanup())));
const anonymous = `${server.url}/acme/app.git`;

function callerWith(settings: Record<string, string> = {}): Caller {
  const dir = makeRepo();
  const all = { "remote.origin.url": anonymous.replace("//", "//me:secret-token@"), ...settings };
  for (const [key, value] of Object.entries(all)) git(dir, "config", key, value);
  return {
    remote: "origin",
    signal,
    rateLimitWaitMs: 0,
    progress: { warn() {} },
    repositoryOrNull: () => openRepository(dir, { env: {} }),
    defer: (cleanup) => void cleanups.push(cleanup),
  };
}

/** Sends the replies in order, and repeats the last one. */
function reply(...replies: [status: number, body: string, headers?: Record<string, string>][]) {
  server.log.length = 0;
  server.intercept = (_, response) => {
    const [status, body, headers] = replies.length > 1 ? replies.shift()! : replies[0];
    response.writeHead(status, headers).end(body);
    return true;
  };
}

async function lister(settings?: Record<string, string>): Promise<() => Promise<unknown>> {
  const host = await connectHost(callerWith(settings), "main", "github");
  return () => host.findPull("topic", signal);
}

const sent = (header: string) => server.log.map(({ headers }) => headers[header]);

test("the API's address follows from the remote", () => {
  const HOME = tempDir();
  write(HOME, ".ssh/config", "Host work\n  HostName ssh.github.com\n");
  const cases = [
    ["github", "https://github.com/o/r", "https://api.github.com/repos/o/r"],
    ["github", "git@work:o/r.git", "https://api.github.com/repos/o/r"],
    ["github", "https://github.com.test/o/r", "https://github.com.test/api/v3/repos/o/r"],
    ["gitlab", "ssh://git@a.test:2222/g/s/r.git", "https://a.test/api/v4/projects/g%2Fs%2Fr"],
    [
      "gitlab",
      "https://a.test/x/g/r",
      "https://a.test/x/api/v4/projects/g%2Fr",
      "https://a.test/x",
    ],
    ["gitea", "http://u:p@a.test:3000/x/o/r.git/", "http://a.test:3000/x/api/v1/repos/o/r"],
    ["gitea", "git@a.test:o/r", "http://b.test:3000/api/v1/repos/o/r", "http://b.test:3000"],
    ["gitea", "/srv/o/r.git", null],
    ["gitea", "https://a.test/r.git", null],
  ] as const;
  for (const [kind, url, expected, root = ""] of cases) {
    const { config } = callerWith({ "remote.origin.agentqHost": root }).repositoryOrNull()!;
    const address = addressOf(url, { config, env: { HOME }, base: "/", remote: "origin" });
    assert.equal(address && apiUrls(kind, address).repository, expected);
  }
});

test("a plain git server gets three anonymous requests", async () => {
  reply([401, "who are you?"]);
  assert.equal(await findHost(callerWith(), "detect"), null);
  assert.deepEqual(sent("authorization"), [undefined, undefined, undefined]);
  await assert.rejects(connectHost(callerWith(), "main"), { code: "host-unsupported" });
});

test("the token comes from git's credentials, and follows no redirect or link", async () => {
  reply([401, "{}"], [200, "[]", { link: `<${server.url}/elsewhere>; rel="next"` }]);
  await (await lister({ "credential.helper": "!echo password=renewed #" }))();
  assert.deepEqual(sent("authorization"), ["Bearer secret-token", "Bearer renewed"]);

  reply([301, "", { location: `${server.url}/elsewhere` }]);
  const header = `AUTHORIZATION: basic ${btoa("x-access-token:from-header")}`;
  await assert.rejects((await lister({ "http.extraHeader": header }))(), { hint: /moved/ });
  assert.deepEqual(sent("authorization"), ["Bearer from-header"]);

  const error = { code: "auth-required", hint: /AGENTQ_TOKEN/ };
  await assert.rejects((await lister({ "remote.origin.url": anonymous }))(), error);
});

test("an unchanged reply is revalidated, and a server error is retried", async () => {
  reply([200, "[]", { etag: '"1"' }], [502, ""], [304, ""]);
  const list = await lister();
  assert.deepEqual([await list(), await list()], [null, null]);
  assert.deepEqual(sent("if-none-match"), [undefined, '"1"', '"1"']);
});

test("nothing is sent until a rate limit has passed", async () => {
  const reset = String(Math.round(Date.now() / 1000) + 600);
  const limits: Parameters<typeof reply> = [
    [403, "{}", { "x-ratelimit-remaining": "0", "x-ratelimit-reset": reset }],
    [403, '{"message":"You have exceeded a secondary rate limit"}'],
    [429, "Retry later", { "retry-after": "600" }],
  ];
  for (const limit of limits) {
    reply(limit);
    const list = await lister();
    for (const _ of [1, 2]) await assert.rejects(list(), { code: "server-error", retryable: true });
    assert.equal(server.log.length, 1);
  }
});

test("a malformed reply is an error, and the host's words are plain text", async () => {
  const list = await lister();
  const cases = [
    [200, "<html>", /is not JSON/],
    [200, '[{"number":"1"}]', /0\.number is missing or invalid/],
    [200, "[".repeat(100_000) + "]".repeat(100_000), /is not what GitHub sends/],
    [200, " ".repeat(17 << 20), /larger than 16 MiB/],
    [422, '{"message":"a\\u001b[2J\\nb secret-token"}', /HTTP 422: a \[2J b (?!secret)/],
  ] as const;
  for (const [status, body, message] of cases) {
    reply([status, body]);
    await assert.rejects(list(), { code: "host-error", message });
  }
});

/** What `init` makes of a host that answers its probe, and every request about the repository with `status`. */
function settingsAfter(kind: "github" | "gitlab" | "gitea", status: number) {
  const probes = {
    github: ["/api/v3/meta", 200, {}],
    gitlab: ["/api/v4/version", 401, { message: "401 Unauthorized" }],
    gitea: ["/api/v1/version", 200, { version: "1.24.0" }],
  } as const;
  const [path, probeStatus, body] = probes[kind];
  server.intercept = ({ url }, response) => {
    if (url === path) {
      response.writeHead(probeStatus, { "x-github-request-id": "1" }).end(JSON.stringify(body));
    } else if (url.includes("acme")) {
      response.writeHead(status, status < 400 ? { location: `${server.url}/new` } : {}).end("{}");
    } else response.writeHead(404).end();
    return true;
  };
  const refs = new Map([["refs/heads/main", "a".repeat(40)]]);
  const origin = () => Promise.resolve({ refs: () => Promise.resolve({ refs }) });
  return hostedSettings({ ...callerWith(), branch: "main", origin });
}

test("the checks stay local if the repository has moved, or the token cannot see it", async () => {
  for (const [kind, moved] of [["github", 301], ["gitlab", 301], ["gitea", 307]] as const) {
    for (const [status, remedy] of [[moved, /remote's URL/], [404, /token's account/]] as const) {
      const { check, warnings } = await settingsAfter(kind, status);
      assert.equal(check, null, `${kind} ${status}`);
      assert.match(warnings[0], remedy);
    }
  }
});

test("rules that are unread for another reason give a hosted check, and a warning of one line", async () => {
  const { check, warnings } = await settingsAfter("github", 422);
  assert.deepEqual(check, { host: "github", checks: [] });
  assert.match(warnings[0], /^The branch's rules could not be read.*direct pushes work\.$/);
});

/** An API with fixed replies by path, and 404 for the rest. */
const fixed = (replies: Record<string, unknown>) =>
  createApi("github", ({ url }) => {
    const json = replies[url.split("?")[0]];
    return Promise.resolve({ status: json ? 200 : 404, headers: new Map(), json });
  }, createRateLimiter());

test("GitHub's classic protection is read on a server without rulesets", async () => {
  const refUpdateRule = { requiredApprovingReviewCount: 2, requiresLinearHistory: true };
  const api = fixed({
    "/repos/o/r/branches/main": { protection: { required_status_checks: { contexts: ["test"] } } },
    "/graphql": { data: { repository: { ref: { refUpdateRule } } } },
  });
  const rules = await githubHost(api, "/repos/o/r", "main").rules(signal);
  const { checks, needsApproval, linearHistory, canPush } = rules;
  assert.deepEqual([checks, needsApproval, linearHistory, canPush], [["test"], true, true, false]);
});

test("a classic rule without approvals allows pushes only if it is known to need no pull request", async () => {
  const refUpdateRule = { requiredApprovingReviewCount: 0, requiresLinearHistory: false };
  const noForce = { allow_force_pushes: { enabled: false }, allow_deletions: { enabled: false } };
  const reviews = { required_approving_review_count: 0 };
  const cases = [
    [noForce, true],
    [{ ...noForce, required_pull_request_reviews: reviews }, false],
    // Whoever is no administrator gets a 404.
    [undefined, false],
  ] as const;
  for (const [rule, canPush] of cases) {
    const required_status_checks = { enforcement_level: "off", contexts: [] };
    const api = fixed({
      "/repos/o/r/branches/main": { protection: { required_status_checks } },
      "/repos/o/r/branches/main/protection": rule,
      "/graphql": { data: { repository: { ref: { refUpdateRule } } } },
    });
    assert.equal((await githubHost(api, "/repos/o/r", "main").rules(signal)).canPush, canPush);
  }
});

test("GitLab's merged results pipeline counts only for the head that it merged", async () => {
  const [base, head, sha] = ["a", "b", "c"].map((digit) => digit.repeat(40));
  const head_pipeline = { id: 1, sha, status: "success", web_url: "" };
  const api = fixed({
    "/merge_requests/1": { detailed_merge_status: "mergeable", head_pipeline },
    [`/repository/commits/${sha}`]: { parent_ids: [base, head] },
    [`/repository/commits/${sha}/statuses`]: [],
  });
  const host = gitlabHost(api, "", "main");
  assert.equal((await host.reports(head, 1, signal))[0].state, "passed");
  assert.deepEqual(await host.reports(base, 1, signal), []);
});

test("GitLab's free edition needs no approvals, but open threads block a merge request", async () => {
  const api = fixed({
    "/merge_requests/1": { detailed_merge_status: "discussions_not_resolved" },
    "/merge_requests/1/approvals": { approved: false },
  });
  const review = await gitlabHost(api, "", "main").review(1, signal);
  assert.deepEqual(review, { required: false, missing: "has unresolved threads" });
});
