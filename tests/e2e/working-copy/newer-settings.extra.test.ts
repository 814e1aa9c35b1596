/** Settings of git 2.52 to 2.56 mean what they mean to git. It needs a current git, whose path is in NEW_GIT. */
import assert from "node:assert/strict";
import { appendFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { commit, git, makeRepo, tempDir, tryGit, write } from "../../helpers/git.ts";
import { makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

assert.ok(process.env.NEW_GIT, "Set NEW_GIT to the path of git 2.56 or newer.");
process.env.PATH = `${dirname(process.env.NEW_GIT)}:${process.env.PATH}`;

test("an optional path counts only if it exists", () => {
  const dir = makeRepo();
  write(dir, "there", "");
  const lists = [["there"], [`${dir}/there`], ["absent"], ["there", "absent"], ["absent", "there"]];
  for (const [i, paths] of lists.entries()) {
    for (const path of paths) git(dir, "config", "--add", `test.key${i}`, `:(optional)${path}`);
    const expected = tryGit(dir, ["config", "--path", `test.key${i}`]).stdout.trim() || null;
    assert.equal(openRepository(dir).config.getPath(`test.key${i}`), expected, paths.join());
  }
  assert.ok(openRepository(dir).config.inputs().some(([, path]) => path === join(dir, "absent")));
});

test("includeIf matches the real path of each work tree, and none in a bare repository", () => {
  const base = tempDir();
  git(base, "init", "-q", "Job/app");
  const dir = join(base, "Job/app");
  commit(dir, "First");
  git(dir, "worktree", "add", "-q", join(base, "linked"));
  git(base, "init", "-q", "--bare", "Job/bare.git");
  symlinkSync(join(base, "Job"), join(base, "link"));
  const conditions = [
    ":BASE/Job/",
    ":BASE/job/",
    "/i:BASE/job/",
    ":BASE/Job/app",
    ":app",
    ":app/",
    ":linked",
    ":BASE/link/",
    ":**",
  ];
  for (const [i, condition] of conditions.entries()) {
    write(base, `${i}.inc`, `[test]\nmatched = ${i}\n`);
    const rule = `[includeIf "worktree${
      condition.replace("BASE", base)
    }"]\npath = ${base}/${i}.inc\n`;
    for (const gitDir of ["app/.git", "bare.git"]) {
      appendFileSync(join(base, "Job", gitDir, "config"), rule);
    }
  }
  for (
    const at of ["Job/app", "link/app", "linked", "Job/bare.git"].map((path) => join(base, path))
  ) {
    const expected = tryGit(at, ["config", "--get-all", "test.matched"]).stdout.match(/\d/g) ?? [];
    assert.equal(expected.length === 0, at.endsWith("bare.git"));
    assert.deepEqual(openRepository(at).config.getAll("test.matched"), expected, at);
  }
});

scenario(
  "a commit and its check follow a work tree's include, with an optional ignore file",
  async () => {
    const origin = makeOrigin();
    const agent = makeAgent(origin);
    const { HOME } = agent.env;
    write(HOME, "ignore", "notes.md\n");
    write(HOME, "job.inc", "[core]\nexcludesFile = :(optional)~/ignore\n[test]\nplace = job\n");
    write(HOME, ".gitconfig", `[includeIf "worktree:${agent.dir}"]\npath = job.inc\n`);
    for (const name of ["notes.md", "work"]) write(agent.dir, name, "text\n");
    await runJson(agent, [
      "submit",
      "-m",
      "Work",
      "--verify-cmd",
      `${process.env.NEW_GIT} config test.place`,
    ]);
    assert.equal(git(origin.dir, "diff", "--name-only", origin.initial, "main"), "work");
  },
);

scenario(
  "the move of a submodule with ignore = all is committed only if it is staged or named",
  async () => {
    const agent = makeAgent(makeOrigin());
    const [library, inner] = [makeRepo(), join(agent.dir, "lib")];
    const first = commit(library, "First");
    git(agent.dir, "-c", "protocol.file.allow=always", "submodule", "-q", "add", library, "lib");
    git(agent.dir, "config", "-f", ".gitmodules", "submodule.lib.ignore", "all");
    commit(agent.dir, "Add lib");
    async function recorded(name, ...paths) {
      write(agent.dir, name, "text\n");
      await runJson(agent, ["commit", ...paths, "-m", name]);
      return git(agent.dir, "rev-parse", "HEAD:lib");
    }
    const second = commit(inner, "Second");
    assert.equal(await recorded("unasked"), first);
    const { warnings } = await runJson(agent, ["diff"]);
    assert.match(warnings[0], /left out the move of the submodule lib .* -- lib$/);
    assert.equal(await recorded("named", "lib"), second);
    const third = commit(inner, "Third");
    git(agent.dir, "add", "--force", "lib");
    commit(inner, "Fourth");
    assert.equal(await recorded("staged"), third);
    // This setting hides the move from git status, but git add takes it.
    git(agent.dir, "config", "-f", ".gitmodules", "--unset", "submodule.lib.ignore");
    git(agent.dir, "config", "diff.ignoreSubmodules", "all");
    assert.equal(await recorded("hidden"), git(inner, "rev-parse", "HEAD"));
  },
);
