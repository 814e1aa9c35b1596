/** What may change on the branch while a ticket waits. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { withWorld } from "../submit/world.ts";

test("a lander does not bring back a branch that was renamed before the first landing", () =>
  withWorld(async ({ ada, ben, origin }) => {
    await ada("save One one; agentq submit --no-wait");
    git(origin, "branch", "-m", "main", "trunk");
    const text = await ben("agentq land --watch --max 1 --branch main", 2);
    assert.match(text, /"main" was renamed or deleted/);
    await ben(`${/run: (agentq cancel .*)/.exec(text)![1]}; agentq land --branch main`);
    assert.equal(git(origin, "branch", "--list", "main"), "");
  }));

test("--create-branch brings back a branch that was deleted while its ticket waited", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("git push -q origin main:rel; save One one; agentq submit --branch rel --no-wait");
    git(origin, "branch", "-D", "rel");
    await ada("agentq submit --branch rel --create-branch");
    assert.equal(git(origin, "show", "rel:one"), "One");
  }));

test("with rebase, docs do not overtake a task that edits their file and restores it", () =>
  withWorld(async ({ ada, ben, titles }) => {
    const verify = [{ run: "true", paths: ["**", "!*.md"] }];
    const settings = JSON.stringify({
      requires: "0.12",
      method: "rebase",
      parallel: 8,
      batch: 16,
      verify,
    });
    await ada(`echo '${settings}' > agentq.json; save Rules notes.md; git push -q`);
    await ada(`save Parser notes.md parser; echo Rules > notes.md; save Printer printer
      agentq submit --no-wait`);
    await ben("git pull -q; save Docs notes.md; agentq submit --no-wait; agentq land");
    assert.deepEqual(titles(), ["Rules", "Parser", "Printer", "Docs"]);
  }));
