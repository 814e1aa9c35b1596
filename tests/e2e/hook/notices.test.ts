import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { git, tempDir, write } from "../../helpers/git.ts";
import { makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { initFiles } from "../harness/settings.ts";
import { overOne } from "../harness/transports.ts";
import { untilWaitersEnd } from "../harness/waiters.ts";
import { CHECK, duePath, hook, makeDue, notice, refuse, startHook, submit } from "./call.ts";

const REFUSAL = 'agentq: task 0 "Add broken" did not land: verify command failed. ' +
  "`agentq reopen 0` sets your unfinished edits aside and shows why. " +
  "They return after you submit the fix. Edits made without `reopen` become a new task.";

function team(options) {
  const origin = makeOrigin(options);
  return { origin, ada: makeAgent(origin), bot: makeAgent(origin) };
}

overOne("https", "a refusal is told once, and edits survive its repair", async (make) => {
  const origin = make({ files: initFiles(CHECK) });
  const ada = makeAgent(origin);
  assert.equal(await hook(ada), null);
  await submit(ada, "broken", "--no-wait");
  write(ada.dir, "draft", "unfinished\n");
  await run(makeAgent(origin), ["land"]);
  assert.equal(await hook(ada), null, "the origin is read only twice a minute");
  makeDue(ada);
  const answers = await Promise.all(Array.from({ length: 8 }, () => notice(ada)));
  assert.deepEqual(answers.filter(Boolean), [REFUSAL]);
  assert.equal(await hook(ada), null);
  assert.ok(!fs.existsSync(duePath(ada)));

  await runJson(ada, /`agentq (.*?)`/.exec(REFUSAL)[1].split(" "));
  fs.renameSync(join(ada.dir, "broken"), join(ada.dir, "mended"));
  assert.equal((await runJson(ada, ["submit"])).outcome, "landed");
  assert.equal(fs.readFileSync(join(ada.dir, "draft"), "utf8"), "unfinished\n");
  makeDue(ada);
  assert.equal(await hook(ada), null);
});

scenario("the waiter records a refusal while a later task is still being checked", async () => {
  const { ada } = team({ init: false });
  const [first, second] = ["first", "second"].map((name) => join(tempDir(), name));
  const submitHeld = (file, gate) => {
    write(ada.dir, file, "");
    const check = `until test -e ${gate}; do sleep 0.1; done; ${CHECK}`;
    return runJson(ada, ["submit", "-m", `Add ${file}`, "--verify-cmd", check, "--background"]);
  };
  await submitHeld("broken", first);
  await runJson(ada, ["start"]);
  await submitHeld("good", second);
  fs.writeFileSync(first, "");
  await until("the waiter's record", () => fs.statSync(duePath(ada)).mtimeMs === 1000);
  assert.equal(await notice(ada), REFUSAL);
  fs.writeFileSync(second, "");
  await untilWaitersEnd(ada.env.HOME);
  makeDue(ada);
  assert.equal(await hook(ada), null);
  assert.ok(!fs.existsSync(duePath(ada)));
});

scenario(
  "a refusal that was told is still unseen, and covers the tasks that it blocks",
  async () => {
    const { ada, bot } = team();
    await submit(ada, "broken", "--no-wait");
    await submit(ada, "above", "--no-wait");
    await run(bot, ["land"]);
    makeDue(ada);
    assert.equal(await notice(ada), REFUSAL.replace(". ", ". Tasks built on it are blocked. "));
    assert.equal(await hook(ada), null);
    write(ada.dir, "other", "");
    const { stdout } = await run(ada, ["submit", "-m", "Add broken", "--no-wait", "--json"]);
    assert.equal(JSON.parse(stdout).task, "t3", stdout);
    assert.match((await run(ada, ["wait"])).stdout, /The build is broken/);
  },
);

scenario("each program gets its own format, and other events take nothing", async () => {
  const { ada, bot } = team();
  await refuse(ada, bot);
  const record = join(ada.dir, ".git/agentq-tasks/t1.json");
  const untold = fs.readFileSync(record);
  const cursor = { cursor_version: "2", cwd: undefined, workspace_roots: [ada.dir] };
  const added = (name) => ({
    hookSpecificOutput: { hookEventName: name, additionalContext: REFUSAL },
  });
  for (
    const [name, fields, answer] of [
      ...["PostToolBatch", "PostToolUse", "AfterTool"].map((name) => [name, {}, added(name)]),
      ...["Stop", "AfterAgent"].map((name) => [name, {}, { decision: "block", reason: REFUSAL }]),
      ["postToolUse", cursor, { additional_context: REFUSAL }],
      ["stop", { ...cursor, status: "completed" }, { followup_message: REFUSAL }],
      ["stop", { ...cursor, status: "aborted" }, null],
      ["SessionEnd", {}, null],
      ["PostToolUse", { agent_id: "a1b2" }, null],
      ["PostToolUse", { cwd: join(ada.dir, "removed") }, null],
      ["PostToolUse", { cwd: bot.dir }, null],
      ["Stop", { background_tasks: [{ type: "subagent", status: "running" }] }, null],
      ["Stop", { background_tasks: [{ type: "workflow", status: "running" }] }, null],
      ["Stop", { background_tasks: [{ type: "teammate", status: "running" }] }, {
        decision: "block",
        reason: REFUSAL,
      }],
      ["Stop", { permission_mode: "plan" }, null],
      ["PostToolUse", { permission_mode: "plan" }, null],
    ]
  ) {
    fs.writeFileSync(record, untold);
    fs.writeFileSync(duePath(ada), "");
    makeDue(ada);
    assert.deepEqual(await hook(ada, { hook_event_name: name, ...fields }), answer, name);
  }
  for (const input of ["", "nonsense", "null", "[]", '{"hook_event_name":"Stop","cwd":7}']) {
    assert.equal(await hook(ada, input), null);
  }
  // A tool's own input may name another folder.
  const nested = { tool_input: { cwd: bot.dir }, hook_event_name: "PostToolUse", cwd: ada.dir };
  assert.equal(await notice(ada, JSON.stringify(nested)), REFUSAL);
});

scenario("a worktree hears only of its own tasks, and so does its subagent", async () => {
  const { ada, bot } = team();
  const linked = { ...ada, dir: join(ada.dir, ".claude/worktrees/agent-a1b2") };
  git(ada.dir, "worktree", "add", "-q", "--detach", linked.dir);
  await submit(linked, "broken", "--no-wait");
  await run(bot, ["land"]);
  fs.utimesSync(join(ada.dir, ".git/worktrees/agent-a1b2/agentq-due"), 1, 1);
  assert.equal(await hook(ada), null);
  git(linked.dir, "init", "-q", "vendor");
  assert.equal(
    await notice(linked, { agent_id: "a1b2", cwd: join(linked.dir, "vendor") }),
    REFUSAL,
  );
});

scenario("a session hears from the worktrees in which it has worked, and no others", async () => {
  const { ada, bot } = team();
  await refuse(ada, bot);
  const record = join(ada.dir, ".git/agentq-tasks/t1.json");
  const untold = fs.readFileSync(record);
  const expected = REFUSAL.replace("reopen 0", `reopen 0 --repo ${ada.dir}`);
  const cwd = tempDir();
  const shell = (command) => ({ tool_name: "Bash", tool_input: { command } });
  const submit = shell(`cd ${ada.dir} && agentq submit`);
  const rows = [
    [shell(`cd ${ada.dir} && agentq status`), undefined],
    [{ tool_name: "Edit", tool_input: { file_path: join(ada.dir, "broken") } }, undefined],
    [{ ...submit, agent_id: "a1b2" }, undefined],
    [{ tool_calls: [shell("ls"), submit] }, expected],
    [submit, expected],
  ];
  for (const [index, [call, answer]] of rows.entries()) {
    const session = { session_id: `session-${index}`, cwd };
    fs.writeFileSync(record, untold);
    fs.rmSync(duePath(ada), { force: true });
    assert.equal(await hook(ada, { ...session, ...call }), null);
    fs.writeFileSync(duePath(ada), "");
    makeDue(ada);
    assert.equal(await notice(ada, session), answer, JSON.stringify(call));
  }
  const words = /`agentq (.*?)`/.exec(expected)[1].split(" ");
  assert.equal((await run(ada, words, { cwd })).status, 0);
});

scenario("neither an outage nor a call whose program has gone loses a notice", async () => {
  const { origin, ada, bot } = team();
  await refuse(ada, bot);
  fs.renameSync(origin.dir, `${origin.dir}.away`);
  assert.equal(await hook(ada), null);
  assert.ok(fs.statSync(duePath(ada)).mtimeMs > 1000, "the next call would ask again");
  fs.renameSync(`${origin.dir}.away`, origin.dir);
  makeDue(ada);
  const { child, done } = startHook(ada);
  child.stdout.destroy();
  assert.equal((await done).status, 0);
  makeDue(ada);
  assert.equal(await notice(ada), REFUSAL);
});

scenario("an approval and a cancellation offer no repair, and each is told once", async () => {
  const { ada, bot } = team({ files: { "agentq.json": '{"review": ["/risky"]}' } });
  await submit(ada, "risky", "--no-wait");
  await run(bot, ["land"]);
  makeDue(ada);
  const text = (why) =>
    `agentq: task 0 "Add risky" did not land: ${why}. \`agentq wait 0\` shows why, and what to do next.`;
  assert.equal(await notice(ada), text("needs approval"));
  await run(bot, ["cancel", "0", "--reason", "Keep the old column"]);
  makeDue(ada);
  assert.equal(await notice(ada), text("cancelled"));
  assert.equal(await hook(ada), null);
  assert.match((await run(ada, ["wait", "0"])).stdout, /Keep the old column/);
});

scenario("--wake exits 2 with the notice, and 0 if nothing waits", async () => {
  const { ada, bot } = team();
  const wake = (fields) => startHook(ada, { hook_event_name: "Stop", ...fields }, ["--wake"]).done;
  await submit(ada, "broken", "--no-wait");
  assert.equal((await wake({ cursor_version: "2" })).status, 0);
  const waking = wake();
  await run(bot, ["land"]);
  makeDue(ada);
  const { status, stdout, stderr } = await waking;
  assert.deepEqual([status, stdout, stderr], [2, "", `${REFUSAL}\n`]);
  assert.equal((await wake()).status, 0);
  assert.equal(await hook(ada), null);
});
