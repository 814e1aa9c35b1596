/** Compares the fake of GitHub, and the client, with GitHub's description of its REST API. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createRateLimiter } from "../../src/git/transport/protocol/rate-limit.ts";
import { createApi } from "../../src/landing/lander/hosts/api.ts";
import { connectHost } from "../../src/landing/lander/hosts/connect.ts";
import { githubHost } from "../../src/landing/lander/hosts/github.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { openBench, signal } from "./bench.ts";
import { CONCLUSIONS, OF_RUNS_ONLY, STATUS_STATES, UNFINISHED } from "./fake-github-ci.ts";
import { github } from "./fake-github.ts";
import { startFake } from "./fake-host.ts";
import { deref, description, operationOf, sparsest, validatorOf } from "./openapi.ts";
import { githubOwner } from "./owners/github.ts";

const jsonOf = (node) => node && deref(node).content?.["application/json"];

/** Statuses that GitHub sends although the operation does not list them. */
const UNLISTED = [/^404 GET .*\/logs$/, /^422 GET .*\/check-runs$/];

function assertDescribed({ method, path, input, answer: [status, body] }) {
  const { parameters, requestBody, responses } = operationOf(method, path);
  const check = (schema, value, isPartial) => {
    const { error } = validatorOf(schema, isPartial).safeParse(value);
    assert.ok(!error, `${method} ${path}: ${error}`);
  };
  if (method === "GET") {
    const known = parameters.map(deref).filter((one) => one.in === "query").map(({ name }) => name);
    assert.deepEqual(Object.keys(input).filter((key) => !known.includes(key)), [], path);
  } else check(jsonOf(requestBody)?.schema ?? {}, input, false);
  const reply = `${status} ${method} ${path}`;
  assert.ok(responses[status] || UNLISTED.some((one) => one.test(reply)), reply);
  const schema = jsonOf(responses[status])?.schema;
  // The fake leaves out the fields that agentq does not read.
  if (schema) check(schema, body, true);
}

scenario("every route of the fake takes and gives what GitHub describes", async () => {
  const repo = await startFake(github);
  const { state } = repo;
  const bench = await openBench(repo);
  try {
    await repo.protect({ approvals: 1 });
    const host = await connectHost(bench.caller, "main", "github");
    const commit = bench.change("Work", "topic");
    const pull = await host.openPull("topic", "Work", "Text", signal);
    await assert.rejects(host.openPull("topic", "Again", "", signal));
    await repo.label(1, "land");
    for (const result of [...UNFINISHED, ...CONCLUSIONS]) {
      const name = OF_RUNS_ONLY.includes(result) ? null : result;
      state.report({ commit, name, state: result, workflow: result, log: "text" });
    }
    for (const result of STATUS_STATES) state.report({ commit, name: result, state: result });
    state.report({ commit, name: "ci", state: "success", log: "The summary of an app." });
    const jobs = await host.reports(commit, 1, signal);
    const failed = jobs.filter(({ run }) => run?.name === "failure");
    await host.log(failed[0], commit, signal);
    await host.rerun(failed, pull, signal);
    state.disabled.push("old.yml");
    assert.deepEqual(await host.disabled(["old.yml", "new.yml"], signal), ["old.yml"]);
    await host.cancel(commit, pull, signal);
    await host.reports("0".repeat(40), null, signal);
    state.denied = /check-runs/;
    await host.reports(commit, 1, signal);
    await repo.forbidFastForward();
    await host.rules(signal);
    await host.review(1, signal);
    await host.objection(1, commit, signal);
    await host.findPull("topic", signal);
    await host.openPulls(signal);
    await host.recentPulls(signal);
    await host.comment(1, "Landed.", signal);
    await host.closePull(1, signal);
    await host.pull(2, signal);
    await repo.protect({ checks: [], exempt: true, isClassic: true });
    await host.rules(signal);

    for (const call of state.calls) if (call.path !== "/api/graphql") assertDescribed(call);
    const unused = github.routes(state).map(([route]) => route).filter((route) =>
      !state.calls.some(({ method, path }) =>
        new RegExp(`^${route.replaceAll("*", "[^/]+")}$`).test(`${method} ${path}`)
      )
    );
    assert.deepEqual(unused, []);
  } finally {
    await bench.close();
  }
});

test("the owner of a scratch repository sends what GitHub describes", async () => {
  function call(method, below, body) {
    const { pathname: path, searchParams } = new URL(`https://x/api/v3/repos/acme/app${below}`);
    const { responses } = operationOf(method, path);
    const status = [200, 201, 204].find((one) => responses[one]);
    const { schema, examples } = jsonOf(responses[status]) ?? {};
    const input = body ?? Object.fromEntries(searchParams);
    assertDescribed({ method, path, input, answer: [status, schema?.type === "array" ? [] : {}] });
    return Promise.resolve(examples && deref(Object.values(examples)[0]).value);
  }
  const owner = githubOwner({ owner: call, agent: call, ownerName: "ada" });
  await owner.protect({ approvals: 1, exempt: true });
  await owner.forbidFastForward();
  await owner.unprotect();
  await owner.report("a".repeat(40), "skipped");
  const number = await owner.openPull("topic");
  for (const approves of [true, false]) await owner.review(number, approves);
  await owner.label(number, "land");
  await owner.closePull(number);
  assert.deepEqual(await owner.comments(number), ["Me too"]);
  assert.deepEqual((await owner.pulls()).map(({ source }) => source), ["new-topic"]);
});

test("a made-up field, type or state is noticed", () => {
  const path = "/api/v3/repos/acme/app/actions/runs/1/jobs";
  for (const job of [{ colour: "red" }, { id: "1" }, { conclusion: "canceled" }]) {
    const call = { method: "GET", path, input: {}, answer: [200, { jobs: [job] }] };
    assert.throws(() => assertDescribed(call), /jobs/);
  }
});

test("the fake has every documented state", () => {
  const { schemas, parameters } = description.components;
  const documented = [
    ...["job", "check-run"].flatMap((name) => {
      const { status, conclusion } = schemas[name].properties;
      return [...status.enum, ...conclusion.enum];
    }),
    ...schemas["check-suite"].properties.conclusion.enum,
    ...parameters["workflow-run-status"].schema.enum,
  ].filter((one) => one !== null && one !== "completed");
  assert.deepEqual(new Set([...UNFINISHED, ...CONCLUSIONS]), new Set(documented));
  const { requestBody } = operationOf("POST", "/api/v3/repos/acme/app/statuses/abc");
  assert.deepEqual(STATUS_STATES, jsonOf(requestBody).schema.properties.state.enum);
});

for (
  const [name, replyOf] of Object.entries({
    "the sparsest replies that GitHub may send": ({ schema }) => sparsest(schema),
    "GitHub's own examples": ({ examples }) => deref(Object.values(examples)[0]).value,
  })
) {
  test(`the client reads ${name}`, async () => {
    let deniesChecks = false;
    async function send({ method, url }) {
      const { pathname } = new URL(url);
      const reply = (status, json) => ({ status, json, headers: new Map() });
      if (pathname === "/api/graphql") return reply(200, { data: { repository: { ref: null } } });
      if (deniesChecks && pathname.endsWith("/check-runs")) {
        return reply(403, { message: "Resource not accessible by personal access token" });
      }
      const { responses } = operationOf(method, pathname);
      return reply(200, replyOf(jsonOf(responses[200] ?? responses[201])));
    }
    const limiter = createRateLimiter({ waitMs: 0, signal }, assert.fail);
    const api = createApi("github", send, limiter);
    const host = githubHost(api, "https://github.example/api/v3/repos/acme/app", "main");
    const commit = "a".repeat(40);
    assert.equal((await host.rules(signal)).marksMerged, "when-reachable");
    for (deniesChecks of [false, true]) {
      assert.ok((await host.reports(commit, 1, signal)).some(({ run }) => run));
    }
    assert.equal((await host.openPulls(signal)).length, 1);
    assert.ok((await host.pull(1, signal)).number > 0);
    assert.ok((await host.openPull("topic", "Work", "", signal)).number > 0);
    assert.equal((await host.objection(1, "b".repeat(40), signal)).isBusy, true);
    limiter.close();
  });
}
