/** Calls `agentq hook --wait` as an agent program does. ../recipes/programs.extra.test.ts has the real programs. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { scenario } from "../harness/scenario.ts";
import { untilWaitersEnd } from "../harness/waiters.ts";
import { makeProject, stop } from "../recipes/project.ts";

const assertWarns = (answer) => assert.deepEqual(Object.keys(answer), ["systemMessage"]);

scenario("the same complaint is made three times in a session, also across repairs", async () => {
  const { ada } = makeProject();
  await ada("touch broken; agentq submit -m Build --no-wait");
  const { reason } = await stop(ada);
  assert.match(reason, /The build is broken/);
  await ada(`${/^Next, run (.*)/m.exec(reason)[1]}; echo 2 > broken; agentq submit --no-wait`);
  assert.equal((await stop(ada)).decision, "block");
  assert.equal((await stop(ada)).decision, "block");
  assert.equal((await stop(ada, { session: "two" })).decision, "block");
  assertWarns(await stop(ada));
  // The session's next turn begins afresh.
  await ada(/^To give it up instead, run (.*)/m.exec((await stop(ada)).reason)[1]);
  assert.deepEqual(await stop(ada), {});
});

scenario("the hints for unsubmitted work run as printed", async () => {
  const { ada } = makeProject();
  await ada("touch scratch");
  const { reason } = await stop(ada);
  assert.doesNotMatch(reason, /--wait-timeout \d+\./);
  await ada(/none of it should land, run (.*)/.exec(reason)[1]);
});

scenario("a queued task sends the agent back, but an outage or an approval does not", async () => {
  const { origin, ada, bot } = makeProject({ settings: { review: ["/risky"] } });
  await ada("agentq pause; touch risky; agentq submit -m Risky --no-wait");
  fs.renameSync(origin, `${origin}.away`);
  assertWarns(await stop(ada));
  fs.renameSync(`${origin}.away`, origin);
  assert.equal((await stop(ada, { seconds: 1 })).decision, "block");
  await ada("agentq resume; agentq land");
  assertWarns(await stop(ada, { seconds: 1 }));
  await bot("agentq cancel 0 --reason 'Keep the old column'");
  assert.match((await stop(ada)).reason, /Keep the old column/);
});

scenario("nothing that the hook lacks traps the agent", async () => {
  const { ada } = makeProject();
  assert.deepEqual(await stop(ada, { cwd: ada.home }), {});
  assert.equal(await ada("echo nonsense | agentq hook --wait 60"), "");
  await ada("touch edit; mkdir -p ~/.local/state/agentq; touch ~/.local/state/agentq/complaints");
  assertWarns(await stop(ada));
  await ada("git init -q ~/other; touch ~/other/edit");
  assert.deepEqual(await stop(ada, { cwd: `${ada.home}/other` }), {});
});

scenario("the hook looks past a nested repository, and waits only for other agents", async () => {
  const { ada } = makeProject();
  await ada("touch broken; agentq submit -m Build --no-wait; git init -q vendor/lib");
  assert.match((await stop(ada, { cwd: `${ada.dir}/vendor/lib` })).reason, /The build is broken/);
  const tasks = [{ type: "shell", status: "running" }, { type: "subagent", status: "completed" }];
  assert.equal((await stop(ada, { tasks })).decision, "block");
  await ada("touch unfinished");
  for (const type of ["subagent", "workflow", "teammate"]) {
    assert.deepEqual(await stop(ada, { tasks: [{ type, status: "running" }] }), {}, type);
  }
});

const send = (user, event) => user(`cd /; echo '${JSON.stringify(event)}' | agentq hook --wait 60`);

scenario(
  "a stop is held for another worktree until the session's work there has landed",
  async () => {
    const { ada } = makeProject();
    const command = "cd ../work && touch broken && agentq submit -m Build --no-wait";
    await ada(`git worktree add -q -b work ../work origin/main; ${command}`);
    const call = { tool_name: "Bash", tool_input: { command } };
    await send(ada, { hook_event_name: "PostToolUse", session_id: "one", cwd: ada.dir, ...call });
    assert.deepEqual(await stop(ada, { session: "two" }), {});
    const { reason } = await stop(ada);
    assert.match(reason, /The build is broken/);
    await ada(/^Next, run (.*)/m.exec(reason)[1]);
    await ada("cd ../work; mv broken mended; agentq submit --no-wait");
    assert.deepEqual(await stop(ada), {});
    await ada("touch ../work/of-the-owner");
    assert.deepEqual(await stop(ada), {});
  },
);

scenario("each root of Cursor is served, also after an error in another", async () => {
  const { origin, ada } = makeProject();
  const other = makeProject().ada;
  await ada("touch one; agentq submit -m One --no-wait");
  fs.renameSync(origin, `${origin}.away`);
  await other("touch edit");
  const cursor = { hook_event_name: "stop", cursor_version: "3", conversation_id: "one" };
  const event = { ...cursor, workspace_roots: [ada.home, ada.dir, other.dir] };
  const { followup_message: message } = JSON.parse(await send(ada, event));
  await ada(/scratch files and run (.*)/.exec(message)[1]);
  assert.equal(await send(ada, event), "");
  assert.match(await other("git ls-tree --name-only origin/main"), /edit/);
  await untilWaitersEnd(ada.home);
});

scenario("the hook does not move from a removed worktree to the one around it", async () => {
  const { ada } = makeProject();
  await ada("touch unfinished");
  assert.equal((await stop(ada)).decision, "block");
  assert.deepEqual(await stop(ada, { cwd: `${ada.dir}/.claude/worktrees/removed` }), {});
});
