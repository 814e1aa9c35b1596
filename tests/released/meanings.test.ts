/**
 * Exit codes, error codes and the fields that scripts branch on mean what the last release's manual says.
 * Each step also holds for that release's binary, which `AGENTQ_BIN` can name.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import { agentCommit, makeAgent, run } from "../e2e/harness/agent.ts";
import { makeOrigin } from "../e2e/harness/origin.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { git, write } from "../helpers/git.ts";

/** A user's `agentq(command, exitCode, fields)` runs a command with `--json`. A field's name may be a path, as in `error.code`. */
function userOf(origin) {
  const agent = makeAgent(origin);
  async function agentq(command: string, exitCode: number, fields = {}) {
    const args = command.replace(/(?= -- )|$/, " --json").split(" ");
    const { status, stdout, stderr } = await run(agent, args);
    const [first] = stdout.split("\n");
    const valueAt = (path: string) =>
      path.split(".").reduce((value, name) => value?.[name], JSON.parse(first));
    const found = Object.fromEntries(Object.keys(fields).map((path) => [path, valueAt(path)]));
    assert.deepEqual([status, found], [exitCode, fields], `${command}\n${stdout}${stderr}`);
  }
  return { agent, agentq, edit: (path: string, text: string) => write(agent.dir, path, text) };
}

/** Its check fails if a text file says `bad`. */
function project(more = {}) {
  const settings = { requires: "0.18", verify: ["! grep -sx bad *.txt"], ...more };
  const origin = makeOrigin({ files: { "agentq.json": JSON.stringify(settings), "a.txt": "a\n" } });
  return { origin, tip: () => git(origin.dir, "rev-parse", "main"), ...userOf(origin) };
}

const error = (code: string) => ({ schema: "agentq.error/1", "error.code": code });

scenario("a task waits, lands and is reverted", async () => {
  const { agent, agentq, tip } = project();
  await agentq("submit --no-such-flag", 64, error("usage"));
  await agentq("status --key job", 2, error("task-unknown"));
  await agentq("wait 7", 2, error("ticket-unknown"));
  await agentq("commit -m Nothing", 1, error("nothing-to-commit"));
  await agentq("status --check", 0, { problems: [] });

  const candidate = agentCommit(agent, { "b.txt": "b\n" }, "Add b");
  await agentq("try", 0);
  await agentq("pause --reason Release", 0);
  await agentq("submit --key job --no-wait", 0, { outcome: "queued", ticket: 0, candidate });
  await agentq("status --key job", 0, { state: "queued", needs: null, landed: null });
  await agentq("status --check", 1, { pending: 1, "paused.reason": "Release" });
  await agentq("submit --key job --wait-timeout 0.1", 3, { reason: "still queued" });
  await agentq("wait --key job --wait-timeout 0.1", 3, { outcome: "queued" });
  await agentq("land", 3);

  const before = tip();
  await agentq("resume", 0);
  await agentq("land", 0, { outcome: "landed", reason: "landed", tip: before });
  const landed = tip();
  await agentq("wait --key job", 0, { outcome: "landed", candidate, landed });
  await agentq("status 0", 0, { state: "landed", key: "job", title: "Add b", onBranch: true });
  await agentq("wait --all", 0);
  await agentq("reopen 0", 1);
  await agentq("abandon 0", 1);

  await agentq("revert --key job", 0, { outcome: "landed" });
  await agentq("status --key job", 0, { state: "reverted", onBranch: false, landed });
  await agentq("wait --key job", 1);
});

scenario("a refused task is repaired, and another is cancelled", async () => {
  const { agentq, edit } = project();
  await agentq("reopen --next", 1);
  edit("b.txt", "bad\n");
  await agentq("wait", 1);
  await agentq("init --try", 1);
  await agentq("commit -m Search", 0);
  await agentq("try", 1);
  const failure = { outcome: "refused", reason: "verify command failed", blame: "ticket" };
  await agentq("submit --key job", 1, failure);
  await agentq("status --key job", 0, { number: 0, state: "failed", needs: "repair" });
  await agentq("status --check", 1, { "problems.0.code": "needs-repair", "problems.0.key": "job" });
  await agentq("wait", 1);

  await agentq("reopen 0", 0, { outcome: "reopened" });
  edit("b.txt", "good\n");
  await agentq("submit", 0, { outcome: "landed", number: 0, ticket: 1 });
  await agentq("status --key job", 0, { state: "landed", needs: null });
  await agentq("wait", 0);

  edit("c.txt", "c\n");
  await agentq("submit -m Paging --key other --no-wait", 0);
  await agentq("cancel 2 --reason Unwanted", 0);
  await agentq("wait 2", 1, { outcome: "refused", reason: "cancelled" });
  await agentq("status --key other", 0, { state: "cancelled", "ended.reason": "Unwanted" });
});

scenario("a conflict, an approval, a secret and an outage each stop a change", async () => {
  const { agent, agentq, origin } = project({ review: ["*.sql"] });
  const ben = userOf(origin);
  ben.edit("a.txt", "Ben\n");
  await ben.agentq("submit -m Ben", 0);
  agentCommit(agent, { "a.txt": "Ada\n" });
  await agentq("sync", 1);
  await agentq("commit -m Merge", 1, error("conflict-markers"));
  await agentq("sync --abort", 0);
  await agentq("merge-tree HEAD origin/main", 1);
  await agentq("merge-tree HEAD HEAD^", 0);
  await agentq("submit", 1, { outcome: "refused", reason: "merge refused", files: ["a.txt"] });
  await agentq("status 1", 0, { state: "conflict", needs: "repair" });

  ben.edit("table.sql", "drop table\n");
  await ben.agentq("submit -m Table", 1, { outcome: "refused", reason: "needs approval" });
  await ben.agentq("status 2", 0, { state: "approval", needs: "approval" });
  await ben.agentq("approve 2 --yes", 0, { outcome: "landed" });

  const cy = userOf(origin);
  agentCommit(cy.agent, { "c.txt": "c\n" });
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1").unref();
  await once(server, "listening");
  git(cy.agent.dir, "remote", "set-url", "origin", `http://127.0.0.1:${server.address().port}/app`);
  await cy.agentq("submit --offline", 3, { outcome: "queued", reason: "offline", ticket: null });
  await cy.agentq("doctor", 1);
  server.close();

  const di = userOf(origin);
  agentCommit(di.agent, { ".env": "PASSWORD=example\n" });
  await di.agentq("submit", 1, error("secret-found"));
});

scenario("a job queue reports timeouts and dead letters", async () => {
  const { agent, agentq } = project();
  await agentq("queue status jobs", 2);
  await agentq("queue create jobs", 0);
  await agentq("queue enqueue jobs first --id one", 0);
  await agentq("queue wait jobs --timeout 0.1", 3, error("wait-timeout"));
  await agentq("queue dequeue jobs", 0, { id: "one", data: "first" });
  await agentq("queue status jobs", 0, { pending: 0, processing: 1 });
  await agentq("queue ack jobs one", 0);
  await agentq("queue ack jobs one", 1, error("stale-delivery"));

  await agentq("queue enqueue jobs second", 0);
  await agentq("queue work jobs --until-empty -- true", 0);
  await agentq("queue enqueue jobs third", 0);
  await agentq("queue work jobs --until-empty --max-attempts 1 -- false", 1);
  await agentq("queue wait jobs", 0);
  await agentq("queue wait jobs --fail-on-dead-letters", 1, error("dead-letters"));

  const store = `--store ${join(agent.state, "own-store")}`;
  await agentq(`store check ${store}`, 2);
  await agentq(`store init ${store}`, 0);
  await agentq(`store check ${store}`, 0);
});

scenario("run exits 0 only if every job has landed", async () => {
  const { agent, agentq, edit } = project();
  const run = `run night --from ${join(agent.dir, "plan.md")} --max-attempts 1`;
  edit("plan.md", "- [ ] Add b\n");
  const landed = { "jobs.0.state": "landed", "jobs.0.isDone": true };
  await agentq(`${run} -- touch b.txt`, 0, { ...landed, "jobs.0.outcome": "landed" });
  await agentq(`${run} -- touch c.txt`, 0, { ...landed, "jobs.0.outcome": "landed-earlier" });
  edit("plan.md", "- [ ] Add c\n");
  await agentq(`${run} -- true`, 1, { "jobs.0.state": "no-change", "jobs.0.isDone": false });
});
