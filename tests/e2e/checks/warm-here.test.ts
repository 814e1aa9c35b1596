/** `agentq warm --here` fills a worktree, shares nothing, and leaves nothing to commit. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { REQUIRES } from "../../../src/landing/settings/branch-config.ts";
import { warmDocument } from "../../../src/landing/setup/init/schemas.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson, toolPath } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const LOCK = "package-lock.json";
const PACKAGE = "node_modules/dep/index.js";

/** Its manager installs the lock file as a package, and then runs `script`. */
function project({ script = "", settings = {}, files = {}, manager = "npm" } = {}) {
  const [state, shared] = [tempDir(), tempDir()];
  const program = `#!/bin/sh
case $1 in config) exit ;; run) touch ${shared}/ran-$2; exit ;; esac
echo >>${shared}/installs; test ! -e ${shared}/offline || { echo ENOTFOUND; exit 1; }
rm -rf node_modules; mkdir -p node_modules/dep node_modules/.bin; cat ${LOCK} >${PACKAGE}
ln -s ../dep/index.js node_modules/.bin/dep; ${script}\n`;
  fs.writeFileSync(join(shared, manager), program, { mode: 0o755 });
  write(shared, "installs", "");
  const config = { requires: REQUIRES, install: `${manager} install`, verify: "true", ...settings };
  const origin = makeOrigin({
    files: {
      ...{ ".gitignore": "node_modules\n.env\n", "package.json": "{}", [LOCK]: "1" },
      ...{ "agentq.json": JSON.stringify(config), ...files },
    },
  });
  const PATH = `${shared}:${toolPath()}:/usr/bin:/bin`;
  const main = makeAgent(origin, { env: { AGENTQ_STATE: state, HOME: tempDir(), PATH } });
  return {
    ...{ main, shared },
    installs: () => fs.readFileSync(join(shared, "installs")).length,
    worktree() {
      const dir = join(tempDir(), "tree");
      git(main.dir, "worktree", "add", "-q", "--detach", dir);
      return { ...main, dir };
    },
  };
}

const here = async (agent, status = 0) =>
  warmDocument.parse(await runJson(agent, ["warm", "--here"], status));
const outcomes = async (agent, status = 0) =>
  (await here(agent, status)).here.steps.map(({ outcome }) => outcome).join();
const read = ({ dir }, path) => fs.readFileSync(join(dir, path), "utf8");
const changes = ({ dir }) => git(dir, "status", "--porcelain");

scenario("after a warm-up, worktrees get copies that share nothing", async () => {
  const { main, shared, worktree, installs } = project({
    settings: { localFiles: [".env"], verify: `grep -qx 1 ${PACKAGE}` },
    files: { "package.json": '{"scripts": {"prepare": "husky"}}' },
  });
  write(main.dir, ".env", "A=1");
  const [ada, ben] = [worktree(), worktree()];
  assert.match((await run(ada, ["warm"])).stdout, /has no packages.*: agentq warm --here\n/);
  write(shared, "offline", "");
  assert.deepEqual((await here(ada)).here, {
    steps: [{ command: "npm install", outcome: "copied" }],
    localFiles: [".env"],
  });
  assert.ok(fs.existsSync(join(shared, "ran-prepare")));
  assert.equal((await runJson(ada, ["warm"])).lacksPackages, undefined);

  fs.writeFileSync(join(ada.dir, "node_modules/.bin/dep"), "2");
  write(ada.dir, ".env", "A=2");
  assert.equal(await outcomes(ada), "up-to-date");
  assert.match((await run(ada, ["warm", "--here"])).stdout, /^The packages .* are current\.$/m);
  assert.equal(await outcomes(ben), "copied");
  assert.deepEqual([read(ada, PACKAGE), read(ben, PACKAGE)], ["2", "1"]);
  assert.deepEqual([read(ada, ".env"), read(ben, ".env")], ["A=2", "A=1"]);
  await runJson(main, ["warm", "--checks"]);
  assert.deepEqual([installs(), changes(ada)], [1, ""]);
});

scenario("a local file is not copied to where a commit would take it", async () => {
  const { main, worktree } = project({ settings: { localFiles: ["local.yml"] } });
  write(main.dir, "local.yml", "password: 1");
  fs.appendFileSync(join(main.dir, ".gitignore"), "\nlocal.yml\n");
  const ada = worktree();
  assert.match((await run(ada, ["warm", "--here"])).stderr, /local.yml was not copied/);
  assert.ok(!fs.existsSync(join(ada.dir, "local.yml")));
});

scenario("it replaces only what it has installed, and nobody has changed", async () => {
  const { main, shared, worktree } = project();
  write(main.dir, PACKAGE, "mine");
  assert.deepEqual([(await here(main)).outcome, read(main, PACKAGE)], ["kept", "mine"]);

  const ada = worktree();
  write(ada.dir, "node_modules/.cache/tool", "");
  write(shared, "offline", "");
  assert.match((await here(ada, 1)).report, /^ENOTFOUND\nnpm install exited 1$/);
  fs.rmSync(join(shared, "offline"));
  assert.equal(await outcomes(ada), "installed");
  write(ada.dir, "node_modules/.vite/cache", "");
  write(ada.dir, LOCK, "2");
  assert.deepEqual([await outcomes(ada), read(ada, PACKAGE)], ["installed", "2"]);
  write(ada.dir, "node_modules/added/index.js", "");
  write(ada.dir, LOCK, "3");
  assert.deepEqual([await outcomes(ada), read(ada, PACKAGE)], ["kept", "2"]);
  fs.rmSync(join(ada.dir, "node_modules"), { recursive: true });
  assert.deepEqual([await outcomes(ada), read(ada, PACKAGE)], ["installed", "3"]);
});

scenario("it names a link to another worktree's packages, and advises no install", async () => {
  const { main, worktree } = project();
  const ada = worktree();
  write(main.dir, PACKAGE, "mine");
  fs.symlinkSync(join(main.dir, "node_modules"), join(ada.dir, "node_modules"));
  const { stdout, stderr } = await run(ada, ["warm", "--here"]);
  assert.match(stderr, /node_modules is a link to .* Remove the link/);
  assert.doesNotMatch(stdout, /yourself/);
  assert.equal(read(main, PACKAGE), "mine");
});

scenario("it installs where a copy would differ", async () => {
  const { main, worktree } = project();
  await runJson(main, ["warm"]);
  const edited = worktree();
  write(edited.dir, LOCK, "2");
  assert.deepEqual([await outcomes(edited), read(edited, PACKAGE)], ["installed", "2"]);
  const sealed = fs.readdirSync(main.env.AGENTQ_STATE, { recursive: true })
    .find((path) => path.endsWith(PACKAGE));
  write(main.env.AGENTQ_STATE, sealed, "damaged");
  assert.deepEqual([await outcomes(main), read(main, PACKAGE)], ["installed", "1"]);

  const bound = project({ script: "pwd >node_modules/dep/path" });
  const partial = project({ settings: { cache: ["dep"] } });
  for (const { main } of [bound, partial]) {
    await runJson(main, ["warm"]);
    assert.equal(await outcomes(main), "installed");
  }
});

scenario("the programs in a copy of pnpm's packages lead to the worktree", async () => {
  const { main } = project({ manager: "pnpm", script: "pwd -P >node_modules/.bin/tool" });
  await runJson(main, ["warm"]);
  assert.equal(await outcomes(main), "copied");
  assert.equal(read(main, "node_modules/.bin/tool"), `${fs.realpathSync(main.dir)}\n`);
});

scenario(
  "an install's changes stay beside edits, and cannot land from a clean worktree",
  async () => {
    const { main, worktree } = project({
      files: { ".gitignore": "!kept.js\n", clean: "1", edited: "1" },
      script: "echo 2 | tee clean edited kept.js npm-shrinkwrap.json; mkdir gen; touch 'gen/a [b]'",
    });
    const clean = worktree();
    write(main.dir, "edited", "mine");
    write(main.dir, "new", "");
    await here(main);
    write(main.dir, "gen/own", "");
    assert.deepEqual([read(main, "clean"), read(main, "edited")], ["2\n", "2\n"]);
    assert.equal(read(main, ".git/agentq-undone/edited"), "mine");
    const { error } = await runJson(main, ["commit", "-m", "Work"], 2);
    assert.deepEqual(error.details.paths, ["kept.js", "gen/a [b]"]);
    for (const path of error.details.paths) fs.rmSync(join(main.dir, path));
    await runJson(main, ["commit", "-m", "Work"]);
    assert.equal(git(main.dir, "show", "--format=", "--name-only"), "clean\nedited\ngen/own\nnew");

    await here(clean);
    write(clean.dir, "gen/later", "");
    await runJson(clean, ["commit", "-m", "More"]);
    assert.equal(git(clean.dir, "show", "--format=", "--name-only"), "gen/later");
    write(clean.dir, "kept.js", "3");
    const changed = await runJson(clean, ["commit", "-m", "Change"], 2);
    assert.deepEqual(changed.error.details.paths, ["kept.js"]);
  },
);

scenario("a user's file in a large folder that the install has made is committed", async () => {
  const { main } = project({ script: "mkdir many; touch $(seq -f many/%g 101)" });
  await here(main);
  write(main.dir, "many/own", "");
  await runJson(main, ["commit", "-m", "Work"]);
  assert.equal(git(main.dir, "show", "--format=", "--name-only"), "many/own");
});

scenario("a lock file that the install updates is committed with its staged manifest", async () => {
  const { main } = project({ script: `cp package.json ${LOCK}` });
  write(main.dir, "package.json", '{"name": "shop"}');
  git(main.dir, "add", "package.json");
  await here(main);
  await runJson(main, ["commit", "-m", "Work"]);
  assert.equal(git(main.dir, "show", "--format=", "--name-only"), `${LOCK}\npackage.json`);
});

scenario("a rewritten lock file stays only beside work on an input of the install", async () => {
  const script = `echo 2 >${LOCK}`;
  const setup = { run: script, inputs: ["package.json"] };
  for (const settings of [{}, { install: undefined, setup }]) {
    const { worktree } = project({ script, settings, files: { notes: "" } });
    const [writer, adder] = [worktree(), worktree()];
    agentCommit(writer, { more: "1" });
    agentCommit(adder, { "package.json": '{"name": "shop"}' });
    for (const agent of [writer, adder]) {
      write(agent.dir, "notes", "mine");
      await here(agent);
    }
    assert.deepEqual([read(writer, LOCK), read(writer, "notes")], ["1", "mine"]);
    assert.equal(read(adder, LOCK), "2\n");
  }
});

scenario("a cache that is not ignored hides no file of any worktree", async () => {
  const setup = { run: "mkdir -p assets; touch assets/font", inputs: [LOCK] };
  const { main, worktree } = project({
    settings: { install: undefined, setup, cache: ["assets"] },
  });
  const other = worktree();
  await here(other);
  for (const agent of [main, other]) {
    write(agent.dir, "assets/logo", "");
    await runJson(agent, ["commit", "-m", "Work"]);
    assert.equal(git(agent.dir, "show", "--format=", "--name-only"), "assets/logo");
  }
});

scenario("the files of an earlier install do not count as work", async () => {
  const { main } = project({ script: "test -e first && touch second || touch first" });
  await here(main);
  fs.rmSync(join(main.dir, "node_modules"), { recursive: true });
  await here(main);
  write(main.dir, "own", "");
  await runJson(main, ["commit", "-m", "Work"]);
  assert.equal(git(main.dir, "show", "--format=", "--name-only"), "own");
  assert.match(changes(main), /first[^]*second/);
});

scenario(
  "a resolution and a file that is about to be added are saved if an install overwrites them",
  async () => {
    const { main } = project({ files: { conf: "0" }, script: "echo 0 | tee conf intended" });
    git(main.dir, "branch", "side");
    agentCommit(main, { conf: "ours" });
    git(main.dir, "checkout", "-q", "side");
    agentCommit(main, { conf: "theirs" });
    assert.throws(() => git(main.dir, "merge", "main"));
    write(main.dir, "conf", "both");
    write(main.dir, "intended", "own");
    git(main.dir, "add", "-N", "intended");
    await here(main);
    const saved = ["conf", "intended"].map((path) => read(main, `.git/agentq-undone/${path}`));
    assert.deepEqual(saved, ["both", "own"]);
  },
);

scenario("a setup runs in the branch's sandbox, and keeps no link to a store", async () => {
  const store = tempDir();
  write(store, "package", "1");
  const setup = {
    run: `mkdir deps; ln ${store}/package deps; echo $BOX >deps/box`,
    inputs: [LOCK],
  };
  const settings = { install: undefined, setup, cache: ["deps"], sandbox: ["env", "BOX=yes"] };
  const { main } = project({ settings });
  write(main.dir, "agentq.json", JSON.stringify({ ...settings, sandbox: undefined }));
  assert.deepEqual([await outcomes(main), await outcomes(main)], ["installed", "up-to-date"]);
  fs.appendFileSync(join(main.dir, "deps/package"), "2");
  assert.deepEqual([read({ dir: store }, "package"), read(main, "deps/box")], ["1", "yes\n"]);
  assert.equal(changes(main).trim(), "M agentq.json\n?? deps/");
});

scenario("a file that the install makes from a commit of the worktree stops the next", async () => {
  const { main } = project({ script: "cp schema generated" });
  agentCommit(main, { schema: "1" });
  await here(main);
  const { error } = await runJson(main, ["submit", "-m", "Add a schema"], 2);
  assert.deepEqual(error.details.paths, ["generated"]);
});
