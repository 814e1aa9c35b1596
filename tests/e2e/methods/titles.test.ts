/** A ticket has one title wherever it is named. */
import assert from "node:assert/strict";
import { git, write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { change, newWorld } from "../provenance/world.ts";
import { FIX } from "../shared-tasks/steps.ts";
import { withWorld } from "../submit/world.ts";

scenario("the squash, log, show and revert agree, and a fix gets no warning", async () => {
  const { origin, ada } = newWorld({ method: "squash", verify: [{ run: "! grep BAD list" }] });
  const subject = () => git(origin.dir, "log", "-1", "--format=%s", "main");
  change(ada, "wip", { notes: "notes\n" });
  write(ada.dir, "list", "one\nBAD\n");
  await runJson(ada, ["submit", "-m", "Extend the list"], 1);
  await runJson(ada, ["reopen", "0"]);
  write(ada.dir, "list", "one\ntwo\n");
  const fixed = await run(ada, ["submit", "-m", "Fix the check"]);
  assert.equal(fixed.status, 0);
  assert.doesNotMatch(fixed.stdout + fixed.stderr, /warning|refused/);

  assert.equal(subject(), "Extend the list");
  assert.equal((await runJson(ada, ["show", "1"])).title, "Extend the list");
  assert.equal((await runJson(ada, ["log", "-n", "1", "--long"])).subject, "Extend the list");
  await runJson(ada, ["revert", "1"]);
  assert.equal(subject(), 'Revert "Extend the list"');
});

scenario("submit -m names work that was all committed as wip", async () => {
  const { origin, ada } = newWorld({ method: "squash" });
  change(ada, "wip", { login: "login\n" });
  await runJson(ada, ["submit", "-m", "Add login"]);
  assert.equal(git(origin.dir, "log", "-1", "--format=%s", "main"), "Add login");
});

const SEARCH = "save Debug debug; echo 1 > search; agentq submit -m Search";

for (
  const [name, script, title] of [
    ["-m wins over an earlier commit", SEARCH, "Search"],
    ["-m sums up finished commits", "save A a; save B b; agentq submit -m Both", "Both"],
    ["a type wins over -m", "save 'feat!: a' a; echo 1 > b; agentq submit -m 'fix: b'", "feat!: a"],
    ["a repair does not win", "save A a; echo 1 >> a; agentq submit -m 'Fix the sum'", "A"],
    ["nor does one with a type", "save A a; echo 1 > b; agentq submit -m 'fix: typo'", "A"],
    ["nor a placeholder with a type", "save 'feat: wip' a; agentq submit -m Paging", "Paging"],
    ["a real fix does", "save A a; echo 1 >> a; agentq submit -m 'fix: sum'", "fix: sum"],
    ["a fix of something else does", "save A a; echo 1 > b; agentq submit -m 'Fix b'", "Fix b"],
    ["a repeat keeps it", `${SEARCH} --no-wait; agentq submit -m Search`, "Search"],
    [
      "a refused task keeps it",
      `save Debug debug; echo bad > one.c; agentq submit -m One || agentq reopen 0
      ${FIX}; agentq submit -m Declare`,
      "One",
    ],
  ]
) {
  scenario(`${name}: ${title}`, () =>
    withWorld(async ({ ada, titles }) => {
      assert.doesNotMatch(await ada(script), /without this --title/);
      assert.deepEqual([titles().at(-1), (await ada.json("status 0")).title], [title, title]);
    }));
}

scenario("the title of -m outlasts an outage", () =>
  withWorld(async ({ ada, titles, offline }) => {
    await offline(() => ada(`${SEARCH} --offline || true; agentq submit --offline || true`));
    await ada("agentq flush; agentq wait");
    assert.deepEqual(titles(), ["Search"]);
  }));

scenario(
  "the title of -m outlasts a stop, whose hint has no -m",
  () =>
    withWorld(async ({ ada, titles }) => {
      const stopped = await ada(`echo A=1 > .env; git add -f .env; ${SEARCH} || true`);
      assert.deepEqual(titles(), []);
      await ada(`agentq submit ${/--accept \S+/.exec(stopped)[0]}`);
      assert.deepEqual(titles(), ["Search"]);
    }),
);
