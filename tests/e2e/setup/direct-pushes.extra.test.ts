import assert from "node:assert/strict";
import { showCommitDocument, statusDocument } from "../../../src/landing/reports/schemas.ts";
import { http } from "../../acceptance/origins.ts";
import { make } from "../../acceptance/projects.ts";
import { withTeam } from "../../acceptance/team.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { agentCommit, run, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { read, served } from "./project.ts";

scenario(
  "an agent without git finds, reads and undoes the push that broke the branch",
  () =>
    withTeam({ project: make, origin: http, layout: "without git", size: 1 }, async (team) => {
      const [ada] = team.agents;
      await team.pushDirectly({ "twice.h": "static int twice(int n) { return 3 * n; }\n" });
      await team.pushDirectly({ "NOTES.md": "Later.\n" });
      ada.addTest("second");
      await ada.fail("Add a test");
      const { stdout } = await run(ada, ["status"]);
      assert.match(stdout, /The agent of ticket 1 .* was asked to repair it/);
      const [, id] = /^2 commits have bypassed the queue.*\n.*\n {2}(\w+) Push past the queue/m
        .exec(stdout);
      assert.match((await run(ada, ["show", id, "--patch"])).stdout, /^-.*2 \* n.*\n\+.*3 \* n/m);
      const { ticket } = await runJson(ada, ["revert", id, "--urgent", "-m", "Repair twice"]);
      assert.equal((await runJson(ada, ["revert", id])).ticket, ticket);
      await ada.land("Add a test");
      assert.equal(read({ dir: await team.testFreshClone() }, "NOTES.md"), "Later.\n");
      assert.equal((await runJson(ada, ["status"])).bypassed, undefined);
      assert.equal((await runJson(ada, ["report", "--out", "page"])).bypassed.count, 2);
      assert.ok(read(ada, "page").includes(`<code>${id}</code> Push past the queue`));
    }),
);

scenario("a merge of git pull is listed without the landed work, and is not reverted", async () => {
  const { origin, agent, newAgent } = await served({ "agentq.json": '{"method":"squash"}' });
  const [human, shallow] = [newAgent(), newAgent("--depth", "1")];
  agentCommit(agent, { a: "1\n" });
  const candidate = agentCommit(agent, { a: "2\n" });
  const { landed } = await runJson(agent, ["submit"]);
  agentCommit(human, { b: "é\n" });
  git(human.dir, "commit", "--amend", "-m", "<b>Café</b>", "--author", "Zoë <z@example.com>");
  const own = git(human.dir, "rev-parse", "HEAD");
  git(human.dir, "pull", "--no-rebase", "--no-edit", origin.dir, "main");
  git(human.dir, "push", origin.dir, "main");
  const merge = git(human.dir, "rev-parse", "HEAD");

  const cloneless = { dir: tempDir(), env: { ...newAgent().env, AGENTQ_REMOTE: origin.url } };
  for (const reader of [agent, shallow, cloneless]) {
    git(origin.dir, "config", "uploadpack.allowFilter", String(reader === shallow));
    const { commits } = statusDocument.parse(await runJson(reader, ["status"])).bypassed;
    assert.deepEqual([commits[0].commit, ...commits.slice(1)], [merge, {
      commit: own,
      author: "Zoë",
      subject: "<b>Café</b>",
    }]);
    const shown = showCommitDocument.parse(
      await runJson(reader, ["show", own.slice(0, 7), "--patch"]),
    );
    assert.deepEqual([shown.ticket, shown.patch.trim()], [
      null,
      git(origin.dir, "diff", `${own}^!`),
    ]);
  }
  await runJson(cloneless, ["report", "--out", "page"]);
  assert.doesNotMatch(read(cloneless, "page"), /<b>Caf/);
  assert.equal(
    (await runJson(human, ["show", "0", "--patch"])).patch.trim(),
    git(origin.dir, "diff", `${landed}^!`),
  );

  const refusal = async (id) => (await run(human, ["revert", id, "--json"])).json.error;
  assert.match((await refusal(merge)).message, /is a merge/);
  assert.match((await refusal(candidate)).hint, /run agentq revert 0$/);
  for (
    const [id, code] of [[origin.initial, "nothing-to-revert"], ["abcdef0", "revision-unknown"], [
      "9999999",
      "ticket-unknown",
    ], ["HEAD", "usage"]]
  ) {
    assert.equal((await refusal(id)).code, code);
  }
  await runJson(shallow, ["revert", own]);
  await runJson(human, ["revert", landed]);
  assert.equal((await runJson(human, ["show", "0"])).result.undone.ticket, 2);
  assert.equal(git(origin.dir, "diff", origin.initial, "main"), "");
});

scenario("an urgent ticket that landed early is neither waiting nor a bypass", async () => {
  const { agent, newAgent } = await served({ "agentq.json": '{"verify":[{"run":"true"}]}' });
  const other = newAgent();
  await runJson(agent, ["pause", "--allow-urgent"]);
  agentCommit(agent, { a: "a\n" });
  await runJson(agent, ["submit", "--no-wait"]);
  agentCommit(other, { b: "b\n" });
  await runJson(other, ["submit", "--urgent"]);
  const { pending, unacked, bypassed } = await runJson(agent, ["status"]);
  assert.deepEqual([pending, unacked, bypassed], [1, 1, undefined]);
  const { waiting, first, last, current } = await runJson(agent, ["stats"]);
  assert.deepEqual([waiting, first, last, current.stages], [1, 1, 1, [{
    stage: "blocked",
    count: 1,
  }]]);
  assert.equal(
    (await runJson(other, ["show", "0", "--patch"])).patch.trim(),
    git(agent.dir, "diff", "HEAD^!"),
  );
  await runJson(agent, ["resume"]);
  await runJson(agent, ["wait", "0"]);
  assert.equal((await runJson(agent, ["report", "--out", "page"])).bypassed, undefined);
});
