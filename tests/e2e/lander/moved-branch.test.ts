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

const QUEUE_FOR_REL = "save One one; agentq submit --branch rel --no-wait";
const CREATE_REL = "agentq submit --branch rel --create-branch";

test("--create-branch without waiting says that no lander brings the branch back", () =>
  withWorld(async ({ ada, origin }) => {
    await ada(`git push -q origin main:rel; ${QUEUE_FOR_REL}`);
    git(origin, "branch", "-D", "rel");
    await ada(`${CREATE_REL} --background`, 2);
    assert.match(await ada(`${CREATE_REL} --no-wait`, 2), /--create-branch waits for its result/);
    await ada(CREATE_REL);
    assert.equal(git(origin, "show", "rel:one"), "One");
    git(origin, "branch", "-D", "rel");
    assert.match(await ada(`save Two two; ${CREATE_REL} --no-wait`, 2), /"rel" was deleted/);
  }));

test("--create-branch without waiting lands once the earlier ticket is withdrawn", () =>
  withWorld(async ({ ada, ben, origin }) => {
    await ada(`git push -q origin main:rel; ${QUEUE_FOR_REL}`);
    git(origin, "branch", "-D", "rel");
    const text = await ben(`save Two two; ${CREATE_REL} --no-wait`, 2);
    await ben(`${/run: (agentq cancel .*)/.exec(text)![1]}; ${CREATE_REL} --no-wait`);
    await ben("agentq land --branch rel");
    assert.equal(git(origin, "show", "rel:two"), "Two");
  }));

test("wait names a branch that was deleted under several tickets", () =>
  withWorld(async ({ ada, ben, origin }) => {
    const settings = { requires: "0.12", verify: [{ run: "true" }], parallel: 8, batch: 16 };
    await ada(`echo '${JSON.stringify(settings)}' > agentq.json; git add -A; save Rules rules
      git push -q origin main main:rel; ${QUEUE_FOR_REL}`);
    await ben("git pull -q; save Two two; agentq submit --branch rel --no-wait");
    git(origin, "branch", "-D", "rel");
    assert.match(await ben("agentq wait --wait-timeout 60", 2), /"rel" was renamed or deleted/);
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
