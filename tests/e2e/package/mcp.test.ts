/** The SDK's own client drives `agentq mcp`. The server has no git on its PATH. */
import { Client } from "@modelcontextprotocol/client";
import { StdioClientTransport } from "@modelcontextprotocol/client/stdio";
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { resultDocument } from "../../../src/landing/reports/documents/schemas.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { addWorktree } from "../agents/laptop.ts";
import { push, queue, taskWorld } from "../agents/tasks/steps.ts";
import { agentCommit, binary, makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

/** Runs `body` with a function that calls a tool and returns its document. */
async function withServer(agent, args, body, options = {}) {
  const client = new Client({ name: "test", version: "1" }, options);
  // Anything on stdout that is not a protocol message arrives here.
  const errors = [];
  client.onerror = (error) => errors.push(error);
  const { dir: cwd, env } = agent;
  await client.connect(
    new StdioClientTransport({ command: binary(), args: ["mcp", ...args], cwd, env }),
  );
  try {
    await body(async (name, input = {}) => {
      const { content, structuredContent, isError } = await client.callTool({
        name,
        arguments: input,
      });
      assert.deepEqual(JSON.parse(content[0].text), structuredContent);
      assert.equal(isError === true, structuredContent.schema === "agentq.error/1");
      return structuredContent;
    }, client);
  } finally {
    await client.close();
  }
  assert.deepEqual(errors, []);
}

scenario("a landing, then a conflict that is resolved without git", async () => {
  const files = { file: "old\n", "agentq.json": '{"verify":"echo noise; echo noise >&2; cat"}' };
  const origin = makeOrigin({ files });
  const [first, second] = [makeAgent(origin), makeAgent(origin)];
  await withServer(first, [], async (call, client) => {
    const { tools } = await client.listTools();
    assert.deepEqual(tools.map(({ name }) => name), [
      "submit",
      "wait",
      "reopen",
      "start",
      "abandon",
      "status",
      "show",
      "cancel",
      "sync",
      "diff",
      "commit",
      "scrub",
      "revert",
    ]);
    write(first.dir, "file", "first\n");
    const result = resultDocument.parse(await call("submit", { message: "Change the file" }));
    assert.equal(result.landed, git(origin.dir, "rev-parse", "main"));
    assert.deepEqual(await call("show", { ticket: 0 }), {
      ...await runJson(first, ["show", "0"]),
      repo: first.dir,
    });
    assert.match((await call("show", { ticket: 0, log: true })).log, /noise/);
    assert.equal((await call("status")).next, 1);
    assert.equal((await call("status", { branch: "release" })).next, 0);
  }, { versionNegotiation: { mode: "auto" } });
  await withServer(second, ["--branch", "main"], async (call, client) => {
    assert.ok(
      (await client.callTool({ name: "status", arguments: { branch: "release" } })).isError,
    );
    write(second.dir, "file", "second\n");
    const refused = await call("submit", { message: "Change it too" });
    assert.deepEqual([refused.reason, refused.files], ["merge refused", ["file"]]);
    const { outcome, conflicts } = await call("sync");
    assert.deepEqual([outcome, conflicts[0].path], ["conflict", "file"]);
    write(second.dir, "file", "first\nsecond\n");
    assert.equal((await call("submit", { message: "Keep both" })).outcome, "landed");
  });
  assert.equal(git(origin.dir, "show", "main:file"), "first\nsecond");
});

scenario("a check outlasts a call and the server, and runs once", async () => {
  const directory = tempDir();
  const verifyCmd = `cd ${directory}; echo >>runs; until test -e go; do sleep 0.1; done`;
  const origin = makeOrigin();
  const [agent, other] = [makeAgent(origin), makeAgent(origin)];
  const input = { message: "Add a file", verifyCmd };
  write(agent.dir, "added", "1\n");
  agentCommit(other, { behind: "2\n" });
  try {
    await withServer(agent, ["--call-timeout", "2"], async (call) => {
      // On a busy machine a call can be overdue. Repeating it is the remedy for that too.
      const repeat = (...args) =>
        until(
          "an answer",
          () => call(...args).then((one) => one.error?.code !== "wait-timeout" && one),
        );
      const queued = await repeat("submit", input);
      assert.deepEqual([queued.outcome, queued.ticket, queued.position], ["queued", 0, 1]);
      assert.match(queued.nextStep, /yet\. Call wait with ticket 0/);
      await runJson(other, ["submit", "--no-wait"]);
      assert.equal((await repeat("wait", { ticket: 1 })).position, 2);
      assert.equal((await repeat("cancel", { ticket: 1 })).cancelled, true);
    });
  } finally {
    write(directory, "go", "");
  }
  await withServer(agent, [], async (call) => {
    const { outcome, ticket } = await call("submit", input);
    assert.deepEqual([outcome, ticket], ["landed", 0]);
  });
  assert.equal(fs.readFileSync(join(directory, "runs"), "utf8"), "\n");
});

scenario("a call that cannot stop in time is answered, and the repeat joins it", async () => {
  const directory = tempDir();
  const agent = makeAgent(makeOrigin());
  const hook = `#!/bin/sh\ncd ${directory}; echo >>runs; until test -e go; do sleep 0.1; done\n`;
  fs.mkdirSync(join(agent.dir, ".git/hooks"), { recursive: true });
  fs.writeFileSync(join(agent.dir, ".git/hooks/pre-commit"), hook, { mode: 0o755 });
  write(agent.dir, "added", "1\n");
  await withServer(agent, ["--call-timeout", "1"], async (call) => {
    const submit = () => call("submit", { message: "Add a file" });
    const { error } = await submit();
    const second = submit();
    write(directory, "go", "");
    assert.deepEqual([error.code, error.retryable], ["wait-timeout", true]);
    if ((await second).outcome === "landed") return;
    await until("the landing", async () => (await submit()).outcome === "landed");
  });
  assert.equal(fs.readFileSync(join(directory, "runs"), "utf8"), "\n");
});

scenario("errors are documents without credentials, and the server survives them", async () => {
  const agent = makeAgent(makeOrigin());
  const mistake = "https://me:hunter2@example.invalid/x";
  agent.env.AGENTQ_REMOTE = agent.dir + mistake;
  await withServer(agent, [], async (call, client) => {
    const { error } = await call("status");
    assert.match(error.message, /example\.invalid/);
    assert.doesNotMatch(JSON.stringify(error), /hunter2/);
    assert.equal(
      (await client.callTool({ name: "wait", arguments: { ticket: "x" } })).isError,
      true,
    );
    assert.equal((await call("submit", { candidate: "none" })).error.code, "revision-unknown");
  });
  const { status, stdout } = await run(agent, ["mcp"], { input: "not JSON\n" });
  assert.deepEqual([status, stdout], [0, ""]);
});

scenario("each call works in the worktree that it names, and in no other repository", async () => {
  const origin = makeOrigin({
    files: { "agentq.json": '{"verify":[{"run":"cat long"}]}', long: "line\n".repeat(30_000) },
  });
  const main = makeAgent(origin);
  const repo = addWorktree(main, "task").dir;
  write(main.dir, "unfinished", "half\n");
  write(repo, "src/feature", "done\n");
  await withServer(main, [], async (call) => {
    const unnamed = await call("diff");
    assert.deepEqual([unnamed.repo, unnamed.files[0].path], [main.dir, "unfinished"]);
    assert.match(unnamed.warnings[0], /several worktrees/);
    for (const wrong of [makeAgent(origin).dir, origin.dir, "../task", "", "/\0"]) {
      assert.equal((await call("submit", { repo: wrong, message: "No" })).error.code, "usage");
    }
    // A removed worktree may have been inside the main one, which must not take its place.
    assert.ok((await call("submit", { repo: join(main.dir, "gone"), message: "No" })).error);

    assert.match((await call("diff", { repo, patch: true })).patch, /^\+done$/m);
    await call("commit", { repo, message: "Add the feature" });
    assert.equal((await call("diff", { repo, outgoing: true })).commits.length, 1);
    const landed = await call("submit", { repo: join(repo, "src"), urgent: true });
    assert.deepEqual([landed.outcome, landed.urgent, landed.repo], ["landed", true, repo]);
    assert.equal(git(origin.dir, "diff", "--name-only", origin.initial, "main"), "src/feature");

    const first = await call("show", { repo, ticket: 0, log: true });
    const { page } = await call("show", {
      repo,
      ticket: 0,
      log: true,
      offset: first.page.nextOffset,
    });
    assert.ok(JSON.stringify(first).length <= 18_000 && page.length >= 150_000);
    assert.equal(page.offset, first.log.length);

    assert.equal((await call("revert", { repo, ticket: 0 })).outcome, "landed");
    assert.equal(git(origin.dir, "diff", origin.initial, "main"), "");
    write(repo, "long", "mistake\n");
    const { saved } = await call("sync", { repo, discard: true });
    assert.equal(git(repo, "show", `${saved}:long`), "mistake");
  });
  assert.equal(git(main.dir, "status", "--porcelain"), "?? unfinished");
});

scenario("a stack is repaired, and a hotfix is given up, without git", async () => {
  const { ada, ben, history } = taskWorld();
  push(ben, "Pin", { pin: "1\n" }, "release");
  await queue(ada, "One", { a: "bad\n" });
  await queue(ada, "Two", { b: "b\n" });
  await withServer(ada, [], async (call) => {
    async function wait() {
      const document = await call("wait");
      return document.outcome === "queued" ? await wait() : document;
    }
    await call("reopen", { task: (await wait()).results.at(-1).task });
    write(ada.dir, "a", "good\n");
    assert.equal((await call("submit", { background: true })).task, "t1");
    assert.equal((await call("start", { branch: "release" })).branch, "release");
    const { task } = await queue(ada, "Hotfix", { fix: "fix\n" });
    assert.deepEqual((await call("abandon", { task })).abandoned, ["t3"]);
    assert.equal((await wait()).outcome, "done");
    assert.equal((await call("wait", { ticket: "t2" })).title, "Two");
  });
  assert.deepEqual([history(), history("release")], [["One: a", "Two: b"], ["Pin: pin"]]);
});

scenario("a task is named by its key or its number, and cancelled with a reason", async () => {
  const { ada } = taskWorld();
  await withServer(ada, [], async (call) => {
    write(ada.dir, "a", "bad\n");
    assert.equal((await call("submit", { message: "One", key: "job" })).key, "job");
    assert.equal((await call("wait", { key: "job" })).reason, "verify command failed");
    write(ada.dir, "a", "bad\nstill\n");
    const repair = await call("submit", { message: "One", replace: "0" });
    assert.deepEqual([repair.number, repair.ticket], [0, 1]);
    write(ada.dir, "b", "b\n");
    assert.equal((await call("submit", { message: "Two", after: 0 })).number, 2);

    await call("cancel", { ticket: 0, reason: "Obsolete" });
    // A listing has no feedback.
    const { repo: _, feedback, ...task } = await call("status", { key: "job" });
    assert.match(feedback, /a:bad/);
    assert.deepEqual([task.number, task.state, task.ended.reason], [0, "cancelled", "Obsolete"]);
    const { tasks } = await call("status", { since: "1h" });
    assert.deepEqual(tasks.map(({ number }) => number), [2, 0]);
    assert.deepEqual(tasks[1], task);
    assert.equal((await call("status", { key: "other" })).error.code, "task-unknown");
    assert.equal((await call("wait", { key: "job", ticket: 0 })).error.code, "usage");
  });
});

scenario("a tool that brings a lock file says to install again", async () => {
  const files = { "uv.lock": "1\n", ".gitignore": ".venv\n", "agentq.json": '{"verify":"true"}' };
  const origin = makeOrigin({ files });
  const [mine, other] = [makeAgent(origin), makeAgent(origin)];
  write(mine.dir, ".venv/installed", "");
  write(other.dir, "uv.lock", "2\n");
  await run(other, ["submit", "-m", "Update"]);
  await withServer(mine, [], async (call) => {
    assert.match((await call("sync")).warnings.join(), /^uv\.lock changed\. Install [^,]*$/);
    assert.deepEqual((await call("sync")).warnings, []);
  });
});
