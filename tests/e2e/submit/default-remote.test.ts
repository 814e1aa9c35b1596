/** Which remote a command uses when none is named. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { defaultRemote } from "../../../src/git/repository/push-remote.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { withWorld } from "./world.ts";

test("without an origin, the remote is chosen in the order of git push", () => {
  const dir = tempDir();
  git(dir, "init", "-q", "-b", "main");
  for (
    const [key, value, expected] of [
      ["remote.a.url", "/a", "a"],
      ["remote.b.url", "/b", "origin"],
      ["branch.main.remote", ".", "origin"],
      ["branch.main.remote", "b", "b"],
      ["remote.pushDefault", "a", "a"],
      ["branch.main.pushRemote", "b", "b"],
      ["remote.origin.url", "/origin", "origin"],
    ]
  ) {
    git(dir, "config", key, value);
    assert.equal(defaultRemote(openRepository(dir)), expected, `${key} ${value}`);
  }
});

test("a clone without an origin lands, repairs and waits on its remote", () =>
  withWorld(async ({ ada, files }) => {
    await ada("git remote rename origin github; echo broken > bad.c");
    const refusal = await ada("agentq submit -m Feature", 1);
    await ada(`${/agentq reopen.*/.exec(refusal)[0]}; echo 'int x;' > bad.c`);
    await ada("agentq submit -m Feature --background; agentq wait; agentq sync");
    assert.deepEqual(files(), ["bad.c"]);
  }));

test("submit says that git push goes elsewhere, and either command settles it", () =>
  withWorld(async ({ ada, files }) => {
    await ada(
      "git remote add same $(git remote get-url origin); git config remote.pushDefault same",
    );
    assert.doesNotMatch(await ada("echo 1 > one; agentq submit -m One"), /git push/);
    await ada(`git config --unset remote.pushDefault; git clone -q --bare . ~/new.git
      git remote add github ~/new.git; git fetch -q github; git branch -qu github/main
      git switch -qc task`);
    const { warnings } = await ada.json("submit --candidate $(save Two two; git rev-parse HEAD)");
    const [move, stay] = warnings.join("\n").match(/git config agentq.*/g);
    assert.doesNotMatch(await ada(`${stay}; save Three three; agentq submit`), /git push/);
    assert.deepEqual(files(), ["one", "three", "two"]);
    await ada(`${move}; git switch -qc next github/main; save Four four; agentq submit`);
    git(`${ada.home}/new.git`, "cat-file", "-e", "main:four");
  }));
