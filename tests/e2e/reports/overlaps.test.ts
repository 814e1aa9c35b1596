/** What `status` and the hook say of others' tasks that change the files which a worktree has edited. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { git, tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { initFiles } from "../harness/settings.ts";
import { overOne } from "../harness/transports.ts";
import { duePath, hook, makeDue, notice } from "../hook/call.ts";

const files = { ...initFiles("true"), a: "a\n", "src/b": "b\n", c: "c\n" };
const overlaps = async (agent) => (await runJson(agent, ["status"])).overlaps;
const told = (task, path) =>
  `agentq: task ${task} has landed, and changed files that you have edited: ${path}.`;

function submit(agent, path, title, ...flags) {
  write(agent.dir, path, `${title}\n`);
  return runJson(agent, ["submit", "-m", title, ...flags]);
}

overOne("https", "a shallow clone hears of others' tasks in its edited files", async (make) => {
  const origin = make({ files });
  const ben = makeAgent(origin);
  await submit(ben, "c", "Before the clone");
  const ada = makeAgent(origin, { clone: ["--depth=1"] });
  await submit(ben, "a", "Change a");
  await submit(ben, "src/b", "Change \u202eb", "--no-wait");
  await submit(ben, "d", "Add d", "--no-wait");
  assert.equal(await overlaps(ada), undefined);

  agentCommit(ada, { a: "mine\n" }, "Mine");
  for (const path of ["src/b", "c", "d"]) write(ada.dir, path, "mine\n");
  assert.deepEqual(await overlaps(ada), [
    { number: 1, title: "Change a", state: "landed", paths: ["a"] },
    { number: 2, title: "Change \u202eb", state: "waiting", paths: ["src/b"] },
    { number: 3, title: "Add d", state: "waiting", paths: ["d"] },
  ]);
  const { stdout } = await run(ada, ["status"]);
  assert.match(stdout, /edited:\n {2}task 1 landed: Change a\n {4}a\n {2}task 2 waiting: /);
  assert.doesNotMatch(stdout, /\u202e/);

  write(ben.dir, "src/b", "more\n");
  assert.equal(await overlaps(ben), undefined, "its own tasks");
});

scenario("an edit is not answered from the cache of status", async () => {
  const origin = makeOrigin({ files });
  const [ada, ben] = [makeAgent(origin), makeAgent(origin)];
  await submit(ben, "a", "Change a");
  for (let calls = 0; calls < 3; calls++) assert.equal(await overlaps(ada), undefined);
  write(ada.dir, "a", "A\n");
  for (let calls = 0; calls < 3; calls++) assert.deepEqual((await overlaps(ada))[0].paths, ["a"]);
  git(ada.dir, "checkout", "a");
  assert.equal(await overlaps(ada), undefined);
});

scenario("a landing does not mark the checkouts of checks as due", async () => {
  const ada = makeAgent(makeOrigin({ files }));
  await submit(ada, "a", "Change a");
  const names = fs.readdirSync(join(ada.dir, ".git/worktrees"), { recursive: true });
  assert.notEqual(names.length, 0);
  assert.deepEqual(names.filter((name) => name.endsWith("agentq-due")), []);
});

scenario("status runs no clean filter to find the edits", async () => {
  const origin = makeOrigin({ files: { ...files, ".gitattributes": "c filter=slow\n" } });
  const [ada, ben] = [makeAgent(origin), makeAgent(origin)];
  await submit(ben, "a", "Change a");
  const mark = join(tempDir(), "ran");
  git(ada.dir, "config", "filter.slow.clean", `: > ${mark}; cat`);
  for (const path of ["a", "c"]) write(ada.dir, path, "X\n");
  assert.deepEqual((await overlaps(ada))[0].paths, ["a"]);
  assert.ok(!fs.existsSync(mark));
});

overOne(
  "https",
  "the hook tells another worktree's landing once, but not at a stop",
  async (make) => {
    const ada = makeAgent(make({ files }));
    const ben = { ...ada, dir: join(tempDir(), "ben") };
    git(ada.dir, "worktree", "add", "-q", "--detach", ben.dir);
    write(ada.dir, "a", "mine\n");
    await submit(ben, "a", "Change a");
    assert.equal(await hook(ada, { hook_event_name: "Stop" }), null);
    assert.ok(!fs.existsSync(duePath(ada)), "nothing keeps a watching hook alive");
    await submit(ben, "d", "Add d");
    assert.equal(await notice(ada), told(0, "a"));
    await submit(ben, "c", "Change c");
    assert.equal(await hook(ada), null);
    assert.ok(!fs.existsSync(duePath(ada)));
  },
);

scenario("the hook tells another clone's landing when it reads the queue anyway", async () => {
  const origin = makeOrigin({ files });
  const [ada, ben] = [makeAgent(origin), makeAgent(origin)];
  await submit(ben, "a", "Change a");
  await submit(ada, "c", "Change c", "--no-wait");
  write(ada.dir, "a", "mine\n");
  makeDue(ada);
  assert.equal(await notice(ada), told(0, "a"));
  makeDue(ada);
  assert.equal(await hook(ada), null);
});
