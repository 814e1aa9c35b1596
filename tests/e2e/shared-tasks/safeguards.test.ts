/** What an owner relies on while agents work unattended: no foreign command runs, no work is lost, and status is current. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { http } from "../../acceptance/origins.ts";
import { shellScripts } from "../../acceptance/projects.ts";
import { withTeam } from "../../acceptance/team.ts";
import { commit, git, tempDir } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { scenario, until } from "../harness/scenario.ts";
import { untilWaitersEnd } from "../harness/waiters.ts";

const SETTING = {
  project: shellScripts,
  origin: http,
  layout: "clones",
  size: 2,
  initFlags: ["--verify-cmd", shellScripts.command],
};
const story = (name, body) =>
  scenario(name, () => withTeam(SETTING, ({ agents }) => body(...agents)));

story(
  "a waiter with --no-ticket-commands leaves a ticket's command to others",
  async (ada, ben) => {
    const marker = join(tempDir(), "ran");
    await runJson(ada, ["pause"]);
    ada.addTest("one");
    await runJson(ada, ["submit", "-m", "One", "--no-wait"]);
    await runJson(ada, ["start"]);
    ada.addTest("two");
    await runJson(ada, ["submit", "-m", "Two", "--no-wait", "--verify-cmd", `touch ${marker}`]);
    ben.addTest("three");
    await runJson(ben, ["submit", "-m", "Three", "--background", "--no-ticket-commands"]);
    await runJson(ada, ["resume"]);
    await until("the waiter to land what it can, and release the lock", async () => {
      const { unacked, lock } = await runJson(ben, ["status"]);
      return unacked < 3 && lock.holder === null;
    });
    assert.ok(!existsSync(marker), "The waiter ran the ticket's command.");
    await runJson(ada, ["wait"]);
    assert.ok(existsSync(marker));
    await untilWaitersEnd(ben.env.HOME);
  },
);

for (const [state, flags] of [["is queued", ["--no-wait"]], ["has landed", []]]) {
  story(`the backup ref keeps the repeat's own commit when its key ${state}`, async (ada, ben) => {
    const submit = ["submit", "--key", "job", ...flags];
    commit(ada.dir, "First attempt", { job: "done\n" });
    const copy = commit(ben.dir, "Second attempt", { job: "done\n" });
    await runJson(ada, submit);
    const { status, stdout, stderr } = await run(ben, submit);
    assert.equal(status, 0, stderr);
    const [ref] = /refs\/agentq-discarded\/\w+/.exec(stderr + stdout) ??
      assert.fail(stderr + stdout);
    assert.equal(git(ben.dir, "rev-parse", ref), copy);
  });
}

story("status stops listing a refused task once another machine gives it up", async (ada, ben) => {
  const open = async () => (await runJson(ben, ["status"])).open.map(({ ticket }) => ticket);
  ada.addTest("mistaken", 5);
  const { ticket } = await ada.fail("Expect 5");
  assert.deepEqual(await open(), [ticket]);
  await ada.abandon(ticket);
  assert.deepEqual(await open(), []);
});
