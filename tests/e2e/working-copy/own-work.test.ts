/** What `submit -m`, `commit` and `diff` take for the agent's work. */
import assert from "node:assert/strict";
import { chmodSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { commit, git, makeRepo, write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { assertSound, cloned, committed, pushed } from "./agents.ts";

const KEY = "-----BEGIN OPENSSH PRIVATE KEY-----\nnot a real key\n";
const SANDBOX = ["/usr/bin/bwrap", "--dev-bind", "/", "/", "--cap-drop", "ALL"];

scenario(
  "submit -m leaves out likely accidents, and commit takes them only by name",
  async () => {
    // A guard that only warns would publish the staged key, so that stays out too.
    const settings = { "agentq.json": '{"secrets": {"guard": "warn"}}' };
    const origin = makeOrigin({
      files: { ...settings, "old.pem": `${KEY}fixture\n`, "data/a": "1\n" },
    });
    const agent = await cloned(origin);
    const at = (path: string) => join(agent.dir, path);
    const files = {
      "app/.env.local": "A=1\n",
      ".env.example": "A=\n",
      deploy: KEY,
      "key.js": `\`${KEY}\``,
    };
    for (const [path, content] of Object.entries(files)) write(agent.dir, path, content);
    git(agent.dir, "add", "deploy");
    git(agent.dir, "worktree", "add", "-q", "nested");
    renameSync(at("old.pem"), at("moved.pem"));
    rmSync(at("data"), { recursive: true });
    symlinkSync("../data", at("data"));
    symlinkSync("../key.js", at("app/inside"));

    const { status, stderr } = await run(agent, ["submit", "-m", "work"], {
      env: { AGENTQ_PROGRESS: "1" },
    });
    assert.equal(status, 0, stderr);
    assert.equal(
      git(origin.dir, "diff", "--name-status", "--no-renames", origin.initial, "main"),
      "A\t.env.example\nA\tapp/inside\nA\tkey.js\nA\tmoved.pem\nD\told.pem",
    );
    assert.match(
      stderr,
      /added: .env.example, app\/inside, key.js, moved.pem\n.*deleted: old.pem\n/,
    );
    const accidents = ["app/.env.local", "data", "deploy", "nested"];
    assert.deepEqual(stderr.match(/(?<=left out )\S+/g), accidents);
    const repeated = await runJson(agent, ["submit", "-m", "work"]);
    assert.deepEqual(repeated.warnings.join().match(/(?<=left out )\S+/g), accidents);

    const { warnings } = await runJson(agent, ["diff"]);
    assert.deepEqual(warnings.join().match(/(?<=left out )\S+/g), accidents);
    await runJson(agent, ["commit", "-m", "all", "."], 1);
    const named = await runJson(agent, ["commit", "-m", "on purpose", ...accidents]);
    assert.deepEqual(named.warnings.join().match(/(?<=include )\S+/g), accidents);
    assert.ok(accidents.every((path) => named.files.some((file) => file.path === path)));
    assertSound(agent);
  },
);

scenario("paths that a sandbox hides keep their committed version", async () => {
  const hidden = ["device", "emptied", "covered/deep/a", "denied", "closed/a"];
  const files = Object.fromEntries([...hidden, "gone/a"].map((path) => [path, "1\n"]));
  const origin = makeOrigin({ files });
  const agent = await cloned(origin);
  const at = (path: string) => join(agent.dir, path);
  write(agent.home, "empty", "");
  rmSync(at("gone/a"));
  for (const path of ["denied", "closed"]) chmodSync(at(path), 0);
  const wrapper = [
    ...SANDBOX,
    ...["--ro-bind", "/dev/null", at("device"), "--tmpfs", at("covered")],
    ...["--ro-bind", join(agent.home, "empty"), at("emptied")],
  ];
  const { warnings } = await runJson(agent, ["commit", "-m", "work"], 0, { wrapper });
  assert.match(warnings[0], /cannot be read here: closed\/a, covered\/deep\/a, denied and/);
  await runJson(agent, ["submit"], 0, { wrapper });
  chmodSync(at("closed"), 0o755);
  assert.equal(git(origin.dir, "diff", "--name-only", origin.initial, "main"), "gone/a");
});

scenario("an edit or a new file that cannot be read stops a commit", async () => {
  const agent = await cloned(makeOrigin({ files: { edited: "1\n", untouched: "1\n" } }));
  const wrapper = SANDBOX;
  chmodSync(join(agent.dir, "untouched"), 0);
  write(agent.dir, "edited", "2\n");
  await runJson(agent, ["commit", "-m", "one"], 0, { wrapper });
  for (const path of ["edited", "new"]) {
    write(agent.dir, path, "three\n");
    chmodSync(join(agent.dir, path), 0);
  }
  const { error } = await runJson(agent, ["submit", "-m", "two"], 2, { wrapper });
  assert.deepEqual([error.code, error.details.paths], ["work-tree-dirty", ["edited", "new"]]);
  assert.equal((await runJson(agent, ["submit"], 2, { wrapper })).error.code, "work-tree-dirty");
});

scenario("with a read-only .git, submit -m lands committed work and refuses edits", async () => {
  const agent = await cloned(makeOrigin());
  const wrapper = [...SANDBOX, "--ro-bind", `${agent.dir}/.git`, `${agent.dir}/.git`];
  await committed(agent, { a: "1\n" });
  await runJson(agent, ["submit", "-m", "other words"], 0, { wrapper });
  write(agent.dir, "a", "2\n");
  const { error } = await runJson(agent, ["submit", "-m", "more"], 2, { wrapper });
  assert.match(error.message, /\.git is read-only here/);
});

scenario("a submodule that sync left behind is recorded only if it is named", async () => {
  const origin = makeOrigin({
    files: { ".gitmodules": '[submodule "d"]\npath = dep\nurl = ./d\n' },
  });
  const agent = await cloned(origin);
  write(agent.dir, "dep/v", "1\n");
  const dep = makeRepo(join(agent.dir, "dep"));
  const recorded = () => git(agent.dir, "rev-parse", "HEAD:dep");
  const old = commit(dep, "one");
  await runJson(agent, ["submit", "-m", "Add dep"]);
  const newer = commit(dep, "two", { v: "2\n" });
  git(dep, "checkout", "-q", old);
  const other = await cloned(origin, "ben");
  git(other.dir, "update-index", "--cacheinfo", `160000,${newer},dep`);
  await runJson(other, ["submit", "-m", "Update dep"]);

  await runJson(agent, ["sync"]);
  for (const a of ["1\n", "2\n"]) {
    assert.match((await committed(agent, { a })).warnings[0], /submodule dep is still at/);
    assert.equal(recorded(), newer);
  }
  await runJson(agent, ["commit", "-m", "Downgrade", "dep"]);
  assert.equal(recorded(), old);
  git(dep, "checkout", "-q", newer);
  await committed(agent, {});
  assert.equal(recorded(), newer);
});

scenario("submit -m does not conclude an untouched conflict, but commit does", async () => {
  const origin = makeOrigin({ files: { image: "\0base", text: "base\n" } });
  const agent = await cloned(origin);
  pushed(origin, { image: "\0theirs", text: null, ".env": "PUBLIC=1\n" });
  await committed(agent, { image: "\0ours", text: "ours\n" });
  await runJson(agent, ["sync"], 1);
  const unresolved = async () =>
    (await runJson(agent, ["submit", "-m", "work"], 1)).error.details.paths;
  assert.deepEqual(await unresolved(), ["image", "text"]);
  rmSync(join(agent.dir, "text"));
  assert.deepEqual(await unresolved(), ["image"]);
  assert.deepEqual((await runJson(agent, ["commit"])).warnings, []);
  assertSound(agent);
});

scenario("commits that change no file get no ticket", async () => {
  const agent = await cloned(makeOrigin());
  git(agent.dir, "commit", "-q", "--allow-empty", "-m", "empty");
  assert.equal((await runJson(agent, ["submit"], 1)).error.code, "nothing-to-commit");
  await committed(agent, { trial: "1\n" });
  git(agent.dir, "revert", "--no-edit", "HEAD");
  assert.equal((await runJson(agent, ["submit"], 1)).error.code, "nothing-to-commit");
});
