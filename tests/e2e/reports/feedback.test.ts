/** The `feedback` of `status N` and `status --key`. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const feedbackOf = async (agent, key) => (await runJson(agent, ["status", "--key", key])).feedback;

scenario("feedback has a failed check's output until the repair is queued", async () => {
  const origin = makeOrigin();
  const [author, other] = [makeAgent(origin), makeAgent(origin)];
  const check = "test ! -e bad || { printf 'Run `%s sync` first\\n' agentq; exit 1; }";
  agentCommit(author, { bad: "bad\n" });
  const { report } = await runJson(author, ["submit", "--key", "job", "--verify-cmd", check], 1);
  assert.match(report, /agentq try/);
  const feedback = await feedbackOf(other, "job");
  assert.match(feedback, /^The change has not landed: verify command failed\.\n/);
  assert.deepEqual(feedback.match(/^.*agentq \w.*/gm), ["Run `agentq sync` first"]);

  await runJson(other, ["reopen", "0"]);
  assert.equal((await runJson(author, ["status", "0"])).feedback, feedback);
  assert.equal((await runJson(author, ["status"])).open[0].feedback, undefined);
  agentCommit(other, { more: "more\n" });
  await runJson(other, ["submit", "--no-wait"]);
  assert.equal(await feedbackOf(author, "job"), undefined);
});

scenario("feedback names a conflict and its cause, also without a clone", async () => {
  const origin = makeOrigin({ files: { "a.txt": "one\n" } });
  const [first, second] = [makeAgent(origin), makeAgent(origin)];
  agentCommit(first, { "a.txt": "first\n" }, "Say first");
  agentCommit(second, { "a.txt": "second\n" });
  await runJson(first, ["submit", "--key", "early"]);
  await runJson(second, ["submit", "--key", "late"], 1);
  const feedback = await feedbackOf(first, "late");
  assert.match(
    feedback,
    /\n {2}a\.txt \(content, lines .*\na\.txt was changed by task 0 "Say first"\.$/,
  );
  assert.doesNotMatch(feedback, /agentq/);
  const server = await serveGit(dirname(origin.dir));
  try {
    const shallow = makeAgent(origin, { clone: ["--depth", "1"] });
    const args = ["status", "--key", "late", "--remote", `${server.url}/origin.git`];
    for (const cwd of [shallow.dir, dirname(shallow.dir)]) {
      assert.equal((await runJson(shallow, args, 0, { cwd })).feedback, feedback);
    }
  } finally {
    await server.close();
  }
  assert.equal(await feedbackOf(first, "early"), undefined);
});

scenario("feedback has the gate's findings, and a reviewer's request", async () => {
  const origin = makeOrigin();
  const [author, other] = [makeAgent(origin), makeAgent(origin)];
  agentCommit(author, { a: "a\n" });
  pushOutside(origin, { lost: "a line that the merge drops\n" });
  git(author.dir, "pull", "--no-rebase", "--no-edit", "--strategy", "ours");
  await runJson(author, ["submit", "--key", "drops"], 1);
  const findings = await feedbackOf(other, "drops");
  assert.match(findings, /drops committed changes[^]*a line that the merge drops/);
  assert.doesNotMatch(findings, /agentq/);

  agentCommit(other, { b: "b\n" });
  await runJson(other, ["submit", "--no-wait", "--key", "reviewed"]);
  await runJson(author, ["cancel", "1", "--reason", "Changes requested: add a test"]);
  assert.equal(
    await feedbackOf(author, "reviewed"),
    "The change has not landed, because it was sent back.\nChanges requested: add a test",
  );
});
