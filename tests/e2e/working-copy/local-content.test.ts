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
    await ada("echo cache >> .gitignore; chmod +x run; agentq submit -m One");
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

test("a new file in the place of a moved one lands once it is added", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("save Start old; git push; git mv old new; echo shim > old");
    const stopped = await ada("agentq submit -m Move", 2);
    await ada(`${/git add .*/.exec(stopped)![0]}; agentq submit -m Move`);
    assert.equal(git(origin, "show", "main:old", "main:new"), "shim\nStart");
  }));

test("a private file beside its staged template stops a commit, although it looks like a move", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("save Start local; git push; cp local template; git add template");
    // An editor replaces the file, so it is as new as one at the old path of a move.
    await ada("git rm -q --cached local; echo private > saved; mv saved local");
    assert.match(await ada("agentq submit -m Template", 2), /removal of local is staged/);
    await ada("echo local >> .gitignore; agentq submit -m Template");
    assert.equal(git(origin, "ls-tree", "--name-only", "main", "local", "template"), "template");
  }));

test("a bit that only the index has stops a commit, and otherwise the file's mode decides", () =>
  withWorld(async ({ ada, origin }) => {
    const mode = () => git(origin, "ls-tree", "main", "run").slice(0, 6);
    await ada("mkdir sub; save Start run; git push; echo 1 > run; git add --chmod=+x run");
    const stopped = await ada("agentq submit -m One", 2);
    const [makeExecutable, keepPlain] = stopped.match(/(?<=run: ).*/g)!;
    await ada(`cd sub; ${keepPlain}; agentq submit -m One`);
    assert.equal(mode(), "100644");
    await ada(
      `echo 2 > run; git add --chmod=+x run; cd sub; ${makeExecutable}; agentq submit -m Two`,
    );
    assert.equal(mode(), "100755");
    await ada("echo 3 > run; git add --chmod=-x run; agentq submit -m Three; test -x run");
    assert.equal(mode(), "100755");
  }));

test("the executable base of a conflict is no staged bit", () =>
  withWorld(async ({ ada, ben, origin }) => {
    await ada("echo 0 > run; chmod +x run; git add run; git commit -qm Start; git push");
    await ben("git pull -q; rm run; echo ben > run; agentq submit -m Ben");
    await ada("rm run; echo ada > run; agentq submit -m Ada", 1);
    await ada("echo both > run; agentq commit; agentq submit");
    assert.match(git(origin, "ls-tree", "main", "run"), /^100644 /);
    assert.equal(git(origin, "show", "main:run"), "both");
  }));

test("a file that lost its ignore rule stays local until it changes, and then stops a commit", () =>
  withWorld(async ({ ada, ben, origin }) => {
    await ben("echo lib >> .gitignore; save Start; git push");
    await ada("git pull -q; mkdir lib; echo 1 > lib/code; echo 1 > lib/data");
    await ben("echo app > .gitignore; save Correct; git push");
    await ada("agentq sync; touch lib/data; echo 1 > one; agentq submit -m One");
    assert.match(await ada("echo 2 > lib/code; agentq wait", 1), /lib\/code/);
    const stopped = await ada("echo 2 > two; agentq submit -m Two", 2);
    await ada(`${/git add .*/.exec(stopped)![0]}; agentq submit -m Two; agentq wait`);
    assert.equal(git(origin, "ls-tree", "--name-only", "main:lib"), "code");
    const again = await ada("echo 3 | tee three > lib/data; agentq submit -m Three", 2);
    await ada(`echo lib/data >> ${/list the path in (.*)\.$/m.exec(again)![1]}`);
    await ada("agentq submit -m Three; agentq wait");
    assert.equal(git(origin, "ls-tree", "--name-only", "main:lib"), "code");
  }));

test("a file that the task set aside ignores stays local, however it changes", () =>
  withWorld(async ({ ada, files }) => {
    await ada("echo dev.log >> .gitignore; echo 1 > dev.log; agentq submit -m Ignore --no-wait");
    await ada("agentq start; echo 2 >> dev.log; echo 1 > one; agentq submit -m One; agentq wait");
    assert.ok(files().includes("one") && !files().includes("dev.log"));
  }));

test("an old copy in a new, shallow clone is refused", () =>
  withWorld(async ({ ada, ben }) => {
    await ada("save Start list; git push");
    await ben("git pull -q");
    for (const name of ["one", "two"]) {
      await ben(`echo ${name} | tee ${name} >> list; agentq submit -m ${name}`);
    }
    const copy = `git clone -q --depth 1 -c user.name=Ada -c user.email=ada@example.com \\
      $(git remote get-url origin) ~/new; cp list ~/new; cd ~/new`;
    assert.match(await ada(`${copy}; save Help help; agentq submit`, 1), /old copy/);
  }));

// A list that is worked off has the same history, so it needs the printed --accept.
test("an old copy is refused although later landings have cancelled each other", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("save Start list; git push");
    const submit = (lines, step) =>
      `printf '%s\\n' ${lines} > list; echo ${step} >> steps; agentq submit -m Step${step}`;
    for (const [step, lines] of ["Start auth", "Start auth debug", "Start auth"].entries()) {
      await ada(submit(lines, step));
    }
    const refused = await ada(submit("Start", 3), 1);
    assert.match(refused, /old copy/);
    assert.equal(git(origin, "show", "main:list"), "Start\nauth");
    await ada(/agentq submit --accept \S+/.exec(refused)![0]);
    assert.equal(git(origin, "show", "main:list"), "Start");
  }));

test("an untracked leftover stops a submit once, and a staged or committed one lands", () =>
  withWorld(async ({ ada, files }) => {
    const work = "echo 1 > one; cp main.c main.c.bak; cp /bin/true a.out";
    assert.match(await ada(`${work}; agentq submit -m One`, 2), /published: a.out.*main.c.bak/);
    await ada("rm main.c.bak; agentq submit -m One");
    await ada("save Two two.orig; cp /bin/ls tool; git add tool; agentq submit -m Tool");
    assert.deepEqual(files(), ["a.out", "one", "tool", "two.orig"]);
    await ada("git rm -q tool; agentq submit -m Tidy; agentq revert 2");
    assert.ok(files().includes("tool"));
    const backups = "for n in 1 2 3 4 5; do cp main.c $n.bak; done";
    assert.match(await ada(`${backups}; agentq submit -m Again`, 2), /5\.bak/);
  }));

test("the guard refuses an editor's copy of an environment file", () =>
  withWorld(async ({ ada }) => {
    assert.match(await ada("echo 1 | tee one .env~; agentq submit -m One"), /left out \.env~/);
    assert.match(await ada("save Copy .env~; agentq submit", 1), /environment file/);
  }));

test("a backup of a file that only the clone ignores stays private", () =>
  withWorld(async ({ ada, files }) => {
    const work = "echo local >> .git/info/exclude; echo 1 > one; echo 2 | tee local local~";
    assert.match(await ada(`${work}; agentq submit -m One`, 2), /would be published: local~/);
    assert.match(await ada("agentq submit -m One", 1), /backup of an ignored file/);
    await ada("agentq scrub; rm local~; agentq submit -m One");
    assert.deepEqual(files(), ["one"]);
  }));

test("a checkout with CRLF stops a commit, but a file that was converted by hand lands", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("save Start list other; git push; rm list; git -c core.autocrlf=true checkout list");
    await ada("touch -t 202001010000 list; git -c core.autocrlf=true add list; touch list new");
    const stopped = await ada("agentq submit -m New", 2);
    const check = "--verify-cmd 'grep -qx Start list'";
    await ada(`${/git config .*/.exec(stopped)![0]}; agentq submit -m New ${check}`);
    assert.equal(git(origin, "diff", "--name-only", "main~", "main"), "new");
    await ada("git config core.autocrlf false; rm list; git checkout list");
    await ada("printf 'Start\\r\\n' > other; agentq submit -m Convert");
    assert.equal(git(origin, "diff", "--name-only", "main~", "main"), "other");
  }));

test("an old copy of a file is refused, even from the worktree that made the changes", () =>
  withWorld(async ({ ada, ben, origin }) => {
    await ada("save Start list; git push");
    await ben("git pull -q");
    for (const name of ["one", "two"]) {
      await ben(`echo ${name} | tee ${name} >> list; agentq submit -m ${name}`);
    }
    const stopped = await ada("git pull -q; echo Start > list; save Help help; agentq submit", 1);
    const repair = /git diff --binary [^`]*/.exec(stopped)![0];
    await ada(`${repair}; agentq submit -m Help`);
    assert.equal(git(origin, "show", "main:list"), "Start\none\ntwo");
    const own = await ben("agentq sync; echo Start > list; save Fix fix; agentq submit", 1);
    assert.match(own, /old copy/);
    await ben(/agentq submit --accept [^`\n]*/.exec(own)![0]);
    assert.equal(git(origin, "show", "main:list"), "Start");
  }));

test("a draft keeps a staged removal and a staged mode, but not the private file", () =>
  withWorld(async ({ ada, origin }) => {
    await ada("save Start local run; git push; chmod +x run; git add run");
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
