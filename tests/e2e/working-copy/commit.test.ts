import assert from "node:assert/strict";
import { chmodSync, existsSync, renameSync, rmSync } from "node:fs";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { readReflog } from "../../../src/landing/clone/working-copy/mod.ts";
import { commit, git, makeRepo, write } from "../../helpers/git.ts";
import { type Agent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { assertSound, cloned, committed, read } from "./agents.ts";

function hook(agent: Agent, name: string, script: string): void {
  write(agent.dir, `.git/hooks/${name}`, `#!/bin/sh\n${script}\n`);
  chmodSync(join(agent.dir, ".git/hooks", name), 0o755);
}

scenario(
  "with the same identity and dates, commit makes the same commit as git",
  async () => {
    const origin = makeOrigin();
    const [ours, theirs] = [await cloned(origin), await cloned(origin)];
    const env = {
      GIT_AUTHOR_NAME: "Zoë",
      GIT_AUTHOR_EMAIL: "z@example.com",
      GIT_AUTHOR_DATE: "2030-01-31T12:00:00+05:30",
      GIT_COMMITTER_NAME: "C",
      GIT_COMMITTER_EMAIL: "c@example.com",
      GIT_COMMITTER_DATE: "1900000000 -0800",
    };
    const args = ["commit", "-m", "\n subject  \r\n\n\n# body\n\n"];
    for (const { dir } of [ours, theirs]) write(dir, "README", "new\n");
    spawnSync("git", [...args, "-a"], { cwd: theirs.dir, env: { ...env, PATH: process.env.PATH } });
    assert.equal(
      (await runJson(ours, args, 0, { env })).commit,
      git(theirs.dir, "rev-parse", "HEAD"),
    );
  },
);

scenario("commit explains a missing identity, message or change", async () => {
  const agent = await cloned(makeOrigin());
  assert.equal((await runJson(agent, ["commit", "-m", "x"], 1)).error.code, "nothing-to-commit");
  write(agent.dir, "new.txt", "x\n");
  assert.equal((await runJson(agent, ["commit"], 64)).error.code, "usage");
  const env = { GIT_AUTHOR_NAME: "", GIT_AUTHOR_EMAIL: "" };
  const { error } = await runJson(agent, ["commit", "-m", "x"], 2, { env });
  assert.deepEqual([error.code, /export GIT_AUTHOR_NAME/.test(error.hint)], [
    "identity-unknown",
    true,
  ]);
  write(agent.home, ".gitconfig", "[user]\nname = From Config\nemail = f@example.com\n");
  await runJson(agent, ["commit", "-m", "x"], 0, { env });
  assert.equal(git(agent.dir, "log", "-1", "--format=%an %ce"), "From Config f@example.com");
});

scenario("amend keeps the author and the parents, and the reflog has git's wording", async () => {
  const origin = makeOrigin();
  const agent = await cloned(origin);
  const first = await committed(agent, { "a.txt": "a\n", "secret": "s\n" }, "Add a");
  rmSync(join(agent.dir, "secret"));
  const second = await runJson(agent, ["commit", "--amend"], 0, {
    env: { GIT_AUTHOR_NAME: "ben" },
  });
  assert.deepEqual([second.amended, second.parents], [first.commit, [origin.initial]]);
  assert.equal(git(agent.dir, "log", "-1", "--format=%an %cn %s"), "ada ben Add a");
  for (const ref of ["HEAD", "refs/heads/main"]) {
    const log = readReflog(openRepository(agent.dir), ref);
    assert.deepEqual(log.map(({ old, message }) => [old, message]), [
      [first.commit, "commit (amend): Add a"],
      [origin.initial, "commit: Add a"],
      [null, `clone: from ${origin.url}`],
    ]);
  }
  assertSound(agent);
});

scenario("commit PATH takes only those paths, from the current directory", async () => {
  const agent = await cloned(
    makeOrigin({ files: { "d/a": "1\n", "d/gone": "1\n", "dd": "1\n", "file": "1\n" } }),
  );
  for (const path of ["d/a", "d/new", "dd", "staged"]) write(agent.dir, path, "2\n");
  rmSync(join(agent.dir, "d/gone"));
  git(agent.dir, "add", "staged");
  const { files } = await runJson(agent, ["commit", "-m", "x", "."], 0, {
    cwd: join(agent.dir, "d"),
  });
  assert.deepEqual(files.map(Object.values), [["d/a", "modified"], ["d/gone", "deleted"], [
    "d/new",
    "added",
  ]]);
  assertSound(agent, " M dd\nA  staged");
  for (const path of ["absent", "../outside"]) {
    assert.equal(
      (await runJson(agent, ["commit", "-m", "x", path], 2)).error.code,
      "path-not-found",
    );
  }
  rmSync(join(agent.dir, "file"));
  write(agent.dir, "file/inner", "x\n");
  await runJson(agent, ["commit", "-m", "x", "file/inner"]);
  assertSound(agent, " M dd\nA  staged");
});

scenario(
  "hooks can refuse a commit, stage files and edit the message; --no-verify skips them",
  async () => {
    const agent = await cloned(makeOrigin());
    write(agent.dir, "a.txt", "a\n");
    hook(agent, "pre-commit", "echo lint failed; exit 3");
    const { error } = await runJson(agent, ["commit", "-m", "x"], 1);
    assert.deepEqual(error.details, { hook: "pre-commit", exit: 3, output: "lint failed\n" });
    assertSound(agent, "?? a.txt");
    await runJson(agent, ["commit", "-m", "x", "--no-verify"]);

    agent.env.PATH = process.env.PATH!;
    hook(agent, "pre-commit", "git diff --cached --name-only >staged.txt; git add staged.txt");
    hook(agent, "commit-msg", 'printf "\\nChecked: yes\\n" >>"$1"');
    hook(agent, "post-commit", "git log -1 --format=%B >.git/seen; exit 1");
    await committed(agent, { "b.txt": "b\n" }, "Add b");
    assert.equal(git(agent.dir, "show", "HEAD:staged.txt"), "b.txt");
    assert.equal(read(agent, ".git/seen"), "Add b\n\nChecked: yes\n\n");
    assertSound(agent);
  },
);

scenario(
  "after a hook has fixed a file, the hint leads to a commit of the fixed file",
  async () => {
    const agent = await cloned(makeOrigin());
    write(agent.dir, "x.py", "x=1\n");
    hook(
      agent,
      "pre-commit",
      'read x <x.py; [ "$x" = "x = 1" ] || { echo "x = 1" >x.py; exit 1; }',
    );
    const { error } = await runJson(agent, ["commit", "-m", "x"], 1);
    assert.match(error.hint, /run the same command again/);
    assert.doesNotMatch(error.hint, /--no-verify/);
    assert.match(error.message, /The hooks changed x\.py\.$/);
    await runJson(agent, ["commit", "-m", "x"]);
    assert.equal(git(agent.dir, "show", "HEAD:x.py"), "x = 1");
  },
);

scenario("a hook that objects to the branch or the message has a way on", async () => {
  const agent = await cloned(makeOrigin());
  agent.env.PATH = process.env.PATH!;
  write(agent.dir, "x", "1\n");
  hook(agent, "pre-commit", "! git symbolic-ref -q HEAD");
  hook(agent, "commit-msg", 'grep -q ^feat: "$1"');
  const { error } = await runJson(agent, ["submit", "-m", "x"], 1);
  git(agent.dir, .../run: git (.*)$/.exec(error.hint)![1]!.split(" "));
  assert.match((await runJson(agent, ["submit", "-m", "x"], 1)).error.hint, /another with -m/);
  assert.equal((await runJson(agent, ["submit", "-m", "feat: x"])).outcome, "landed");
});

scenario("a failed hook's error names the files that it changed, and no others", async () => {
  const agent = await cloned(makeOrigin({ files: { old: "1\n", toc: "1\n" } }));
  agent.env.PATH = process.env.PATH!;
  for (const path of ["page", "draft"]) write(agent.dir, path, "1\n");
  hook(agent, "pre-commit", "test ! -e old || { rm old; echo 1 >new; touch page; exit 1; }");
  const whole = await runJson(agent, ["commit", "-m", "x"], 1);
  assert.deepEqual(whole.error.details.changed, ["new", "old"]);

  hook(agent, "pre-commit", "grep -q page toc || { echo page >toc; exit 1; }");
  const { error } = await runJson(agent, ["commit", "-m", "x", "page"], 1);
  assert.deepEqual(error.details.changed, ["toc"]);
  assert.match(error.hint, /run the same command again, and name toc too/);
  await runJson(agent, ["commit", "-m", "x", "page", "toc"]);
  assert.equal(git(agent.dir, "show", "HEAD:toc"), "page");
});

scenario(
  "a file whose filter cannot be run is refused by name; a configured one is run",
  async () => {
    const pointer = `version https://git-lfs.github.com/spec/v1\noid sha256:${
      "a".repeat(64)
    }\nsize 9\n`;
    const rules = "*.bin filter=lfs\n*.key filter=git-crypt\n";
    const agent = await cloned(
      makeOrigin({ files: { ".gitattributes": rules, "old.bin": pointer } }),
    );
    renameSync(join(agent.dir, "old.bin"), join(agent.dir, "moved.bin"));
    await runJson(agent, ["commit", "-m", "Move a pointer"]);
    for (const [path, filter] of [["big.bin", "lfs"], ["a.key", "git-crypt"]] as const) {
      write(agent.dir, path, "content\n");
      const { error } = await runJson(agent, ["commit", "-m", "x", path], 2);
      assert.deepEqual([error.code, error.details], ["filter-unavailable", { path, filter }]);
    }
    git(agent.dir, "config", "filter.git-crypt.clean", "sed s/content/hidden/");
    await runJson(agent, ["commit", "-m", "x", "a.key"]);
    assert.equal(git(agent.dir, "show", "HEAD:a.key"), "hidden");
  },
);

scenario(
  "a nested repository is recorded by its commit, and a sparse checkout loses nothing",
  async () => {
    const agent = await cloned(makeOrigin({ files: { "in/a": "1\n", "out/b": "1\n" } }));
    git(agent.dir, "sparse-checkout", "set", "--sparse-index", "in");
    assert.equal(existsSync(join(agent.dir, "out")), false);
    write(agent.dir, "in/lib/x", "x\n");
    const inner = commit(makeRepo(join(agent.dir, "in/lib")), "inner");
    const { files, warnings } = await committed(agent, { "in/a": "2\n" });
    assert.deepEqual([files.map(Object.values), warnings.length], [[["in/a", "modified"], [
      "in/lib",
      "added",
    ]], 1]);
    assert.equal(git(agent.dir, "rev-parse", "HEAD:in/lib"), inner);
    assertSound(agent);
  },
);

scenario("commit.gpgSign signs the commit, and a missing key is an error", async () => {
  const agent = await cloned(makeOrigin());
  const key = join(agent.home, "key");
  agent.env.PATH = process.env.PATH!;
  write(
    agent.home,
    ".gitconfig",
    `[commit]\ngpgSign\n[gpg]\nformat = ssh\n[user]\nsigningKey = ${key}\n`,
  );
  write(agent.dir, "a.txt", "a\n");
  assert.match((await runJson(agent, ["commit", "-m", "x"], 2)).error.message, /commit\.gpgSign/);
  spawnSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
  await runJson(agent, ["commit", "-m", "x"]);
  write(agent.home, "signers", `ada@example.com ${read(agent, "../key.pub")}`);
  git(agent.dir, "-c", `gpg.ssh.allowedSignersFile=${agent.home}/signers`, "verify-commit", "HEAD");
});

scenario("diff prints what git diff prints, and changes nothing", async () => {
  const agent = await cloned(makeOrigin());
  write(agent.dir, "README", "hello\r\nthere");
  write(agent.dir, "new file.txt", "x\n");
  write(agent.dir, "image", "\0\0");
  const [patch, stat] = [await run(agent, ["diff"]), await run(agent, ["diff", "--stat"])];
  assertSound(agent, ' M README\n?? image\n?? "new file.txt"');
  git(agent.dir, "add", "-A");
  assert.equal(patch.stdout, `${git(agent.dir, "diff", "--cached")}\n`);
  assert.match(
    stat.stdout,
    /^modified README +\| \+2 -1\nadded +image +\| binary\n.*\n3 files changed, \+3 -1\n$/,
  );
});
