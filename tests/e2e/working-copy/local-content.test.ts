/** What only the index or the work tree has is neither published nor lost. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { withWorld } from "../submit/world.ts";

test("a staged removal and a staged mode land, and the next task does not undo them", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("save Start cache run; git push");
    await ada("git rm -q --cached cache; git update-index --chmod=+x run; agentq submit -m One", 2);
    await ada("echo cache >> .gitignore; agentq submit -m One");
    await ada("echo private > cache; echo 2 > two; agentq submit -m Two; agentq wait");
    assert.match(git(origin, "ls-tree", "main", "cache", "run"), /^100755 .*run$/);
  }));

test("files that are generated again after git rm stay on the branch", () =>
  withWorld(async ({ ada, origin }) => {
    const generate = (count) => `mkdir -p gen; for n in $(seq ${count}); do echo $n > gen/$n; done`;
    await ada(`${generate(25)}; save Start; git push; git rm -qr gen; ${generate(26)}`);
    const stopped = await ada("echo A=1 > .env; agentq submit -m Generate", 2);
    await ada(`${/git add .*/.exec(stopped)![0]}; agentq submit -m Generate`);
    assert.equal(git(origin, "ls-tree", "main:gen").split("\n").length, 26);
  }));

test("new content at a removed path stops a commit, and both answers work", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("save Start local redone; git push; git rm -q redone; echo new > redone");
    const stopped = await ada("agentq submit -m Redo", 2);
    await ada(`${/git add .*/.exec(stopped)![0]}; agentq submit -m Redo`);
    await ada("echo private > local; git rm -q --cached local; agentq submit -m Untrack", 2);
    await ada("echo local >> .gitignore; agentq submit -m Untrack");
    assert.equal(git(origin, "show", "main:redone"), "new");
    assert.equal(git(origin, "ls-tree", "main", "local"), "");
  }));

test("a new file in the place of a moved one lands, but not an untracked one that was copied", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("echo code > old; git add old; save Start local; git push; sleep 0.05");
    await ada("git mv old new; echo shim > old; agentq submit -m Move");
    assert.deepEqual(["old", "new"].map((name) => git(origin, "show", `main:${name}`)), [
      "shim",
      "code",
    ]);
    for (const copy of ["cp", "cp -p"]) {
      await ada(`git reset -q --hard; sleep 0.05; ${copy} local example; git add example`);
      await ada("git rm -q --cached local; echo private > local; agentq submit -m Untrack", 2);
    }
  }));

test("a staged mode that chmod has taken back does not land, but a move keeps it", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("save Start run; git push; chmod +x run; git add run; sleep 0.05; chmod -x run");
    await ada("echo 1 > one; agentq submit -m One; test ! -x run");
    assert.match(git(origin, "ls-tree", "main", "run"), /^100644/);
    await ada("git add --chmod=+x run; sleep 0.05; git mv run go; agentq submit -m Two");
    assert.match(git(origin, "ls-tree", "main", "go"), /^100755/);
  }));

test("a draft keeps a staged removal and a staged mode, but not the private file", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("save Start local run; git push; git update-index --chmod=+x run");
    await ada("echo private > local; git rm -q --cached local; agentq start", 2);
    assert.match(await ada("echo local >> .gitignore; agentq start", 2), /Move them elsewhere/);
    await ada("mv local ~; agentq start; agentq reopen d1; agentq submit -m Untrack");
    assert.match(git(origin, "ls-tree", "main", "local", "run"), /^100755 .*run$/);
  }));

for (const command of ["sync", "start", "submit -m Own $(echo 1 > own)"]) {
  test(`${command.split(" ")[0]} exposes no ignored file, and saves what a filter hides`, () =>
    withWorld(async ({ ada, ben, origin }) => {
      await ben("echo data >> .gitignore; echo 'notes filter=local' > .gitattributes");
      await ben("save Start notes; git push; echo app > .gitignore; save Change notes");
      await ada(`git pull -q; git config filter.local.clean 'sed /^mine/d'
        echo private > data; echo mine >> notes`);
      await ben("git push");
      const [, copy] = /is saved as (.*)/.exec(await ada(`agentq ${command}`))!;
      assert.equal(readFileSync(copy, "utf8"), "Start\nmine\n");
      await ada("echo 1 > next; agentq submit -m Next; test -e data");
      assert.equal(git(origin, "ls-tree", "main", "data"), "");
    }));
}
