/** The stories of the README, over HTTP and with the settings that `init` writes. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { ageQueue } from "../../../bench/fixtures/aged-queue.ts";
import { http } from "../../acceptance/origins.ts";
import { shellScripts } from "../../acceptance/projects.ts";
import { withTeam } from "../../acceptance/team.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { obey } from "../agents/tasks/steps.ts";
import { binary, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { untilWaitersEnd } from "../harness/waiters.ts";

function story(name, body) {
  scenario(name, async () => {
    const origin = await http();
    const initFlags = ["--verify-cmd", shellScripts.command];
    const setting = { project: shellScripts, layout: "without git", size: 2, initFlags };
    await withTeam({ ...setting, origin: () => origin }, ({ agents: [ada, ben] }) => {
      const start = git(origin.dir, "rev-parse", "main");
      /** Each new commit of the branch, oldest first, as `title: files`. */
      const history = () =>
        git(origin.dir, "log", "--reverse", "--format=%x00%s:", "--name-only", `${start}..main`)
          .split("\0").slice(1).map((entry) => entry.trim().replace(/\n+/g, " "));
      return body({ ada, ben, origin, history });
    });
  });
}

story("a job in a shallow clone lands once, also across a checkpoint", async ({ ada, origin }) => {
  // A container starts without the caches of a process that has run other commands.
  const call = (place, args, status = 0) => runJson(place, args, status, { binary: binary() });
  async function container(text) {
    const place = { dir: tempDir(), env: { ...ada.env, HOME: tempDir() } };
    await call(place, ["clone", origin.url, ".", "--depth", "1"]);
    write(place.dir, "STYLE.md", text);
    return place;
  }
  const submit = ["submit", "-m", "Add a style guide", "--key", "style"];
  const status = ["status", "--key", "style"];
  const tickets = () => git(origin.dir, "rev-parse", "main", "refs/weave/main/queue");

  const [first, slow] = [await container("Be polite.\n"), await container("Be polite.\n")];
  const { ticket } = await call(first, submit);
  assert.equal(git(origin.dir, "show", "main:STYLE.md"), "Be polite.");
  const document = await call(first, status);
  assert.deepEqual(
    [document.key, document.title, document.state, document.needs, document.onBranch],
    ["style", "Add a style guide", "landed", null, true],
  );

  await ageQueue(origin.dir, 40, true);
  assert.notEqual(git(origin.dir, "for-each-ref", "refs/weave/main/spec/checkpoint"), "");
  const before = tickets();
  const later = await container("Be polite.\n");
  assert.deepEqual(await call(later, status), document);
  for (const place of [slow, later]) {
    const repeat = await call(place, submit);
    assert.deepEqual([repeat.outcome, repeat.ticket], ["landed", ticket]);
  }
  const other = await call(await container("Be brief.\n"), submit, 1);
  assert.match(JSON.stringify(other), /has landed with other changes/);
  assert.equal(tickets(), before);
});

story("a repair lands the stack, and no unfinished work", async ({ ada, ben, history }) => {
  const one = ada.addTest("one", 5);
  await runJson(ada, ["submit", "-m", "One", "--no-wait"]);
  const two = ada.addTest("two");
  await runJson(ada, ["submit", "-m", "Two", "--no-wait"]);
  const three = ada.addTest("three");
  const { command } = await runJson(ada, ["wait"], 1);
  assert.equal(command, "agentq reopen 1");
  await runJson(ben, ["wait", "--all"], 1);

  await obey(ada, command);
  assert.ok(!existsSync(join(ada.dir, two)) && !existsSync(join(ada.dir, three)));
  ada.addTest("one");
  await runJson(ada, ["submit", "--background"]);
  await runJson(ada, ["wait"], 1);
  await runJson(ben, ["wait", "--all"]);
  assert.deepEqual(history(), [`One: ${one}`, `Two: ${two}`]);
  await runJson(ada, ["submit", "-m", "Three"]);
  assert.equal(history()[2], `Three: ${three}`);
  await runJson(ada, ["submit", "-m", "Nothing"], 1);
  await untilWaitersEnd(ada.env.HOME);
});

story("a cancelled task does not land with the task above it", async ({ ada, ben, history }) => {
  ada.addTest("one");
  await runJson(ada, ["submit", "-m", "One", "--no-wait"]);
  const two = ada.addTest("two");
  await runJson(ada, ["submit", "-m", "Two", "--no-wait"]);
  await runJson(ben, ["cancel", "1"]);
  await runJson(ada, ["wait"], 1);
  assert.deepEqual(history(), []);
  await runJson(ada, ["abandon", "1", "--keep-above"]);
  await runJson(ada, ["wait"]);
  assert.deepEqual(history(), [`Two: ${two}`]);
  await untilWaitersEnd(ada.env.HOME);
});

story("another clone resolves a conflict under the task's title", async (world) => {
  const { ada, ben, origin, history } = world;
  write(ada.dir, "NOTES.md", "# Notes\nAda's note\n");
  write(ben.dir, "NOTES.md", "# Notes\nBen's note\n");
  await runJson(ben, ["submit", "-m", "Ben", "--no-wait"]);
  await runJson(ada, ["submit", "-m", "Ada", "--no-wait"]);
  await runJson(ben, ["wait"]);
  await obey(ben, (await runJson(ben, ["wait", "--all"], 1)).command);
  write(ben.dir, "NOTES.md", "# Notes\nBen's note\nAda's note\n");
  await runJson(ben, ["submit"]);
  await runJson(ada, ["wait"]);
  assert.deepEqual(history(), ["Ben: NOTES.md", "Ada: NOTES.md"]);
  assert.equal(git(origin.dir, "show", "main:NOTES.md"), "# Notes\nBen's note\nAda's note");
});
