/** A ticket has one title wherever it is named. */
import assert from "node:assert/strict";
import { git, write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { change, newWorld } from "../provenance/world.ts";

scenario("the squash, log, show and revert agree, and a fix gets no warning", async () => {
  const { origin, ada } = newWorld({ method: "squash", verify: [{ run: "! grep BAD list" }] });
  const subject = () => git(origin.dir, "log", "-1", "--format=%s", "main");
  change(ada, "wip", { notes: "notes\n" });
  write(ada.dir, "list", "one\nBAD\n");
  await runJson(ada, ["submit", "-m", "Extend the list"], 1);
  write(ada.dir, "list", "one\ntwo\n");
  const fixed = await run(ada, ["submit", "-m", "Fix the check"]);
  assert.equal(fixed.status, 0);
  assert.doesNotMatch(fixed.stdout + fixed.stderr, /warning|(?<!oldest rules, so )refused/);

  assert.equal(subject(), "Extend the list");
  assert.equal((await runJson(ada, ["show", "1"])).subject, "Extend the list");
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
