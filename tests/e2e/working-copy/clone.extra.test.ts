import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { commit, git, makeRepo, tempDir, write } from "../../helpers/git.ts";
import { runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { overBoth } from "../harness/transports.ts";
import { assertSound, cloned, committed, newAgent, pushed, read } from "./agents.ts";

overBoth("clone makes the refs and the history that git clone makes", async (make) => {
  const origin = make();
  git(origin.dir, "tag", "-a", "-m", "first", "v1");
  git(origin.dir, "branch", "feat/x");
  for (const n of [1, 2]) pushed(origin, { "n.txt": `${n}\n` });
  for (const flags of [[], ["--depth", "2"], ["--branch", "feat/x"]]) {
    const agent = await cloned(origin, "ada", ...flags);
    const byGit = tempDir();
    git(byGit, "clone", "-q", ...flags, `file://${origin.dir}`, ".");
    for (
      const args of [["for-each-ref"], ["log", "--all"], ["status", "-sb"], [
        "config",
        "remote.origin.fetch",
      ]]
    ) {
      assert.equal(git(agent.dir, ...args), git(byGit, ...args), `${flags}: ${args}`);
    }
    assertSound(agent);
  }
});

overBoth("a clone stores its tags peeled, as git does", async (make) => {
  const origin = make();
  git(origin.dir, "tag", "-a", "-m", "first", "v1");
  git(origin.dir, "tag", "-a", "-m", "nested", "v1-signed", "v1");
  git(origin.dir, "tag", "light");
  const agent = await cloned(origin, "ada");
  const byGit = tempDir();
  git(byGit, "clone", "-q", `file://${origin.dir}`, ".");
  const packed = (dir: string): string => readFileSync(join(dir, ".git/packed-refs"), "utf8");
  assert.equal(packed(agent.dir), packed(byGit));
});

scenario("a clone of a path reads no commit below the tips", async () => {
  const source = makeRepo();
  const [old] = [1, 2, 3].map((n) => commit(source, { "n.txt": `${n}\n` }));
  // Any read of it would fail.
  const path = `.git/objects/${old.slice(0, 2)}/${old.slice(2)}`;
  rmSync(join(source, path));
  write(source, path, "unreadable");
  const agent = newAgent(makeOrigin());
  const { shallow } = await runJson(agent, ["clone", source, "copy"], 0, { cwd: agent.home });
  assert.equal(shallow, false);
});

overBoth("a shallow clone can commit, merge and submit", async (make) => {
  const origin = make();
  pushed(origin, { "n.txt": "1\n" });
  const agent = await cloned(origin, "ada", "--depth", "1");
  assert.equal((await runJson(agent, ["commit", "--amend"], 64)).error.code, "usage");
  await committed(agent, { "mine.txt": "x\n" });
  pushed(origin, { "n.txt": "2\n" });
  assert.equal((await runJson(agent, ["sync"])).outcome, "merged");
  assert.equal((await runJson(agent, ["submit"])).outcome, "landed");
  assertSound(agent);
});

scenario("a clone of another branch submits to that branch", async () => {
  const origin = makeOrigin();
  git(origin.dir, "branch", "feat/x");
  const agent = await cloned(origin, "ada", "--branch", "feat/x");
  const { commit } = await committed(agent, { "x.txt": "x\n" });
  await runJson(agent, ["submit"]);
  assert.equal(git(origin.dir, "rev-parse", "feat/x", "main"), `${commit}\n${origin.initial}`);
});

scenario("clone names the directory after the URL, or fills an empty one", async () => {
  const origin = makeOrigin();
  const agent = newAgent(origin);
  const { directory } = await runJson(agent, ["clone", `${origin.dir}/`], 0, { cwd: agent.home });
  assert.equal(directory, join(agent.home, "origin"));
  mkdirSync(agent.dir);
  const { ino } = statSync(agent.dir);
  await runJson(agent, ["clone", "../origin", "."]);
  assert.equal(statSync(agent.dir).ino, ino);
  assert.equal(git(agent.dir, "remote", "get-url", "origin"), directory);
  assertSound(agent);
});

scenario("a failed clone leaves nothing, and never touches existing files", async () => {
  const origin = makeOrigin();
  const agent = newAgent(origin);
  const cwd = tempDir();
  const codeOf = async (...args: string[]) =>
    (await runJson(agent, ["clone", ...args], 2, { cwd })).error.code;
  assert.equal(await codeOf(join(cwd, "absent.git"), "a/b/c"), "origin-not-found");
  assert.equal(await codeOf(origin.url, "--branch", "absent"), "branch-unknown");
  assert.deepEqual(readdirSync(cwd), []);
  write(cwd, "full/mine", "x");
  assert.equal(await codeOf(origin.url, "full"), "destination-exists");
  assert.equal(await codeOf(origin.url, "full/mine"), "destination-exists");
  assert.deepEqual(readdirSync(cwd, { recursive: true }), ["full", "full/mine"]);
});

scenario("a clone of an empty origin can make the first commit, or sync to it", async () => {
  const dir = tempDir();
  git(dir, "init", "-q", "--bare", "-b", "trunk");
  const origin = { ...makeOrigin(), dir, url: dir };
  const [ada, ben] = [await cloned(origin), await cloned(origin, "ben")];
  assert.equal((await runJson(ben, ["sync"])).tip, null);
  assert.deepEqual((await committed(ada, { "a.txt": "a\n" })).parents, []);
  await runJson(ada, ["submit", "--create-branch"]);
  assert.equal((await runJson(ben, ["sync"])).upstream, "origin/trunk");
  assert.equal(read(ben, "a.txt"), "a\n");
  assertSound(ben);
});

scenario("a clone of a shallow repository, or one with alternates, is self-contained", async () => {
  const source = makeRepo();
  for (const n of [1, 2]) commit(source, `${n}`, { "n.txt": `${n}\n` });
  for (const args of [["--shared", source], ["--depth=1", `file://${source}`]]) {
    const url = tempDir();
    git(url, "clone", "-q", ...args, ".");
    const agent = await cloned({ ...makeOrigin(), url });
    assert.equal(existsSync(join(agent.dir, ".git/objects/info/alternates")), false);
    assert.equal(git(agent.dir, "log"), git(url, "log"));
    assertSound(agent);
  }
});
