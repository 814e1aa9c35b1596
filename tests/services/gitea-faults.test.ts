/** Landers that die or freeze around the merge call, and a host or CI service that does not cooperate. */
import assert from "node:assert/strict";
import { after, it } from "node:test";
import { type Agent, agentCommit, run, runJson, start } from "../e2e/harness/agent.ts";
import { until } from "../e2e/harness/scenario.ts";
import type { Exchange } from "../git/transport-http/server.ts";
import { git } from "../helpers/git.ts";
import {
  agentOf,
  apiRequests,
  type Ci,
  mainOf,
  seed,
  startCi,
} from "../hosts/hosted-repository.ts";
import { assertSettled } from "../hosts/landings.ts";
import { giteaRepositories, type GiteaRepository } from "./gitea-repository.ts";
import { startGitea } from "./gitea.ts";

const gitea = await startGitea();
after(() => gitea.stop());
const create = giteaRepositories(gitea);

/** Each renewal is a push, so only the tests of a takeover have a short lease. */
const SHORT_LEASE = ["--lease-ttl", "5"];

interface Scene {
  readonly repo: GiteaRepository;
  readonly ci: Ci;
  /** Each has one commit, which adds a file of that name. */
  readonly ada: Agent;
  readonly ben: Agent;
}

function test(name: string, settings: object, body: (scene: Scene) => Promise<void>): void {
  it(name, { timeout: 300_000 }, async () => {
    const repo = await create();
    seed(repo, settings);
    await repo.protect();
    const [ada, ben] = ["ada", "ben"].map((name) => {
      const agent = agentOf(repo);
      agentCommit(agent, { [name]: "1\n" });
      return agent;
    });
    const ci = startCi(repo);
    await body({ repo, ci, ada, ben }).finally(ci.stop).finally(repo.server.close);
  });
}

/** Keeps the next merge call from Gitea. `release` passes it on and lets its caller have the response. */
async function holdMerge({ server }: GiteaRepository) {
  const pass = server.intercept!;
  let held: { exchange: Exchange; release(): unknown } | undefined;
  server.intercept = (exchange, response) => {
    if (held || !exchange.url.endsWith("/merge")) return pass(exchange, response);
    held = { exchange, release: () => pass(exchange, response) };
    return true;
  };
  return await until("the merge call", () => held);
}

const landedFiles = ({ dir }: GiteaRepository): string[] =>
  git(dir, "ls-tree", "--name-only", "main", "ada", "ben").split("\n").filter(Boolean);

for (const when of ["before", "after"]) {
  test(`a holder is killed ${when} the merge call`, {}, async ({ repo, ci, ada, ben }) => {
    const holder = start(ada, ["submit", ...SHORT_LEASE]);
    const { exchange } = await holdMerge(repo);
    holder.kill("SIGKILL");
    if (when === "after") {
      await until(
        "the merge",
        async () => (await repo.forward(exchange)).resume().statusCode === 200,
      );
    }
    assert.equal((await runJson(ben, ["wait", "0", ...SHORT_LEASE])).landed, mainOf(repo));
    assert.deepEqual([landedFiles(repo), ci.runs.size], [["ada"], 1]);
    await assertSettled(repo, ci);
  });
}

test("a frozen holder's merge call changes nothing later", {}, async ({ repo, ci, ada, ben }) => {
  const holder = start(ada, ["submit", "--json", ...SHORT_LEASE]);
  const { release } = await holdMerge(repo);
  holder.kill("SIGSTOP");
  const { landed } = await runJson(ben, ["submit", ...SHORT_LEASE]);
  await release();
  holder.kill("SIGCONT");
  assert.equal((await holder.done).json.outcome, "landed");
  assert.deepEqual([mainOf(repo), landedFiles(repo)], [landed, ["ada", "ben"]]);
  await assertSettled(repo, ci);
});

test("a cancel after the announcement is too late", {}, async ({ repo, ci, ada }) => {
  const holder = start(ada, ["submit", "--json"]);
  const { release } = await holdMerge(repo);
  const { status, stdout, stderr } = await run(ada, ["cancel", "0"]);
  assert.match(stdout + stderr, /too late/);
  assert.equal(status, 1);
  await release();
  assert.equal((await holder.done).json.outcome, "landed");
  await assertSettled(repo, ci);
});

test("only the lock holder polls the API", {}, async ({ repo, ci, ada, ben }) => {
  await ci.stop();
  git(ben.dir, "config", "http.extraHeader", "X-Agent: ben");
  const holder = start(ada, ["submit"]);
  const polls = () => apiRequests(repo).filter(({ url }) => url.includes("/status")).length;
  await until("the first poll", () => polls() > 0);
  await runJson(ben, ["submit", "--wait-timeout", "4"], 3);
  // A submit asks once whether the host is GitLab.
  const asked = apiRequests(repo).filter(({ headers }) => headers["x-agent"]).map(({ url }) => url);
  assert.deepEqual(asked, ["/api/v4/version"]);
  await repo.report(git(ada.dir, "rev-parse", "HEAD"), "success");
  assert.equal((await holder.done).status, 0);
});
