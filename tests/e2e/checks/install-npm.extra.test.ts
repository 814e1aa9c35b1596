/** The setting `install` with the real npm, and one package on loopback. */
import assert from "node:assert/strict";
import { exec, execFileSync } from "node:child_process";
import fs from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { promisify } from "node:util";
import { installPlanDocument } from "../../../src/landing/setup/init/schemas.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { installingProject } from "./installing.ts";

/** `dep` is a test tool with a program. Its install script counts the installs, and then runs `script`. */
async function npmProject(
  { script = ":", scripts = {}, files = {}, install = "npm install" } = {},
) {
  const [shared, HOME] = [tempDir(), tempDir()];
  const postinstall = `test $npm_command = rebuild || echo >>${shared}/installs; ${script}`;
  const dep = { name: "dep", version: "1.0.0", bin: "dep.sh", scripts: { postinstall } };
  write(shared, "package/package.json", JSON.stringify(dep));
  write(shared, "package/dep.sh", "#!/bin/sh\n. ./check.sh\n");
  const tarball = execFileSync("tar", ["cz", "package"], { cwd: shared });
  const server = createServer((_, response) => response.end(tarball)).unref();
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  const registry = `http://127.0.0.1:${server.address().port}/`;
  const settings = { requires: "0.17", install, verify: ["dep"], retries: 1 };
  const origin = makeOrigin({
    files: {
      "agentq.json": JSON.stringify(settings),
      "package.json": JSON.stringify({ scripts, devDependencies: { dep: `${registry}dep.tgz` } }),
      "check.sh": "",
      ...files,
    },
  });
  const agent = makeAgent(origin, {
    env: {
      ...{ HOME, PATH: process.env.PATH, AGENTQ_STATE: tempDir(), NODE_ENV: "production" },
      ...{ npm_config_registry: registry, npm_config_fetch_retries: "0" },
      npm_config_update_notifier: "false",
    },
  });
  let changes = 0;
  return {
    agent,
    shared,
    installs: () => fs.readFileSync(join(shared, "installs")).length,
    goOffline() {
      server.close().closeAllConnections();
    },
    async lands(changed) {
      agentCommit(agent, { [`f${changes++}`]: "", ...changed });
      const { status, stderr } = await run(agent, ["submit"]);
      assert.ok(status === 0 || status === 1, stderr);
      git(agent.dir, "fetch", "-q");
      git(agent.dir, "reset", "-q", "--hard", "origin/main");
      return status === 0;
    },
  };
}

const ADDS = "test ! -e node_modules/.cache && mkdir node_modules/.cache";

scenario("a warmed machine lands offline, and no run finds what a check has added", async () => {
  const { agent, shared, installs, goOffline, lands } = await npmProject();
  assert.equal((await runJson(agent, ["warm"])).isReady, true);
  goOffline();
  assert.ok(await lands({ "check.sh": ADDS }));
  assert.ok(await lands({ "check.sh": `${ADDS} && ! mkdir ${shared}/second-attempt` }));
  assert.equal(installs(), 1);
  assert.ok(await lands({ "check.sh": "echo exit 1 >node_modules/dep/dep.sh; exit" }));
  assert.match((await run(agent, ["doctor"])).stdout, /would install, because the installation/);
  assert.ok(await lands({ "check.sh": "" }));
  assert.equal(installs(), 2);
});

scenario("each run finds what a test tool has downloaded during the warm-up", async () => {
  const { agent, installs, lands } = await npmProject({
    files: { "check.sh": `${ADDS} && echo 1 >node_modules/.cache/tool && touch node_modules/made` },
  });
  assert.equal((await runJson(agent, ["warm", "--checks"])).isReady, true);
  const finds = "grep -qx 1 node_modules/.cache/tool && test ! -e node_modules/made";
  assert.ok(await lands({ "check.sh": `${finds} && echo 2 >node_modules/.cache/tool` }));
  assert.ok(await lands({ "check.sh": `${finds} && rm -r node_modules/.cache` }));
  assert.ok(await lands({ "check.sh": finds }));
  assert.equal(installs(), 1);
  assert.ok(await lands({ "check.sh": ADDS, ".npmrc": "# Another installation\n" }));
});

const PREPARES = { prepare: "sh prepare.sh" };

scenario("the project's script builds from each commit, and the packages stay", async () => {
  const files = { "prepare.sh": "cp source built", source: "good", "check.sh": "grep good built" };
  const { agent, installs, goOffline, lands } = await npmProject({ scripts: PREPARES, files });
  const { isReady, warnings } = await runJson(agent, ["warm"]);
  assert.deepEqual([isReady, warnings], [true, []]);
  const { steps: [{ later }] } = await runJson(agent, ["warm", "--dry-run"]);
  assert.match(later, /sh prepare.sh/);
  goOffline();
  fs.rmSync(join(agent.env.HOME, ".npm"), { recursive: true });
  assert.ok(await lands({ source: "also good" }));
  assert.equal(await lands({ source: "bad" }), false);
  assert.equal(await lands({ "prepare.sh": "cp source built; false" }), false);
  assert.ok(await lands({}));
  assert.equal(installs(), 1);
});

scenario("a dependency's script leaves no output of a file that has changed or gone", async () => {
  const script = 'for file in "$INIT_CWD"/models/*; do cp "$file" .; done';
  const check = "git diff-index --quiet HEAD && cat node_modules/dep/*.model | grep -x good";
  const files = { "models/a.model": "good", "models/b.model": "", "check.sh": check };
  const { agent, installs, lands } = await npmProject({ script, files });
  assert.ok(await lands({}));
  assert.ok(await lands({}));
  assert.equal(installs(), 1);
  assert.ok(await lands({ "models/a.model": "", "models/c.model": "good" }));
  assert.ok(await lands({ "models/d.model": "" }));
  assert.equal(await lands({ "models/d.model": "\n", "models/c.model": "bad" }), false);
  git(agent.dir, "rm", "-q", "models/c.model");
  assert.equal(await lands({}), false);
});

scenario(
  "a dependency's script may fail for a new file, but not for having run before",
  async () => {
    const { lands } = await npmProject({ script: 'mkdir built && test ! -e "$INIT_CWD/bad"' });
    assert.ok(await lands({}));
    assert.ok(await lands({}));
    assert.equal(await lands({ bad: "" }), false);
  },
);

scenario("a dependency's script that reads through git runs for each commit", async () => {
  const script = 'git -C "$INIT_CWD" show HEAD:model >model';
  const files = { model: "good", "check.sh": "grep good node_modules/dep/model" };
  const { lands } = await npmProject({ script, files });
  assert.ok(await lands({}));
  assert.equal(await lands({ model: "bad" }), false);
});

scenario("a warmed machine lands although a dependency's script cannot download", async () => {
  const download = `node -e 'fetch(process.env.npm_config_registry).then(() => process.exit())'`;
  const { agent, installs, goOffline, lands } = await npmProject({
    script: `rm -f tool; git -C "$INIT_CWD" config a.b c; ${download} && echo >tool`,
    files: { "check.sh": "test -e node_modules/dep/tool" },
  });
  await runJson(agent, ["warm"]);
  goOffline();
  assert.ok(await lands({ ".editorconfig": "" }));
  assert.equal(installs(), 1);
});

scenario("a script never finds what it wrote into node_modules in an earlier run", async () => {
  const adds = "test ! -e node_modules/built && echo >node_modules/built";
  const patches =
    "! grep patched node_modules/dep/dep.sh && echo : patched >>node_modules/dep/dep.sh";
  const files = { "prepare.sh": adds, "check.sh": "test -e node_modules/built" };
  const { installs, lands } = await npmProject({ scripts: PREPARES, files });
  assert.ok(await lands({}));
  assert.ok(await lands({}));
  assert.equal(installs(), 1);
  assert.equal(await lands({ "prepare.sh": "" }), false);
  assert.ok(
    await lands({ "prepare.sh": patches, "check.sh": "grep patched node_modules/dep/dep.sh" }),
  );
  assert.ok(await lands({}));
  assert.equal(await lands({ "prepare.sh": "" }), false);
  assert.ok(await lands({ "prepare.sh": "rm node_modules/dep/package.json", "check.sh": "" }));
  assert.ok(await lands({ "prepare.sh": "test -e node_modules/dep/package.json" }));
});

for (
  const [install, npmrc] of [
    ["npm install", ""],
    ["A=b npm ci --omit=dev", "script-shell=bash"],
    ["npm ci", "ignore-scripts=true"],
  ]
) {
  scenario(`the scripts get the order and variables of ${install} ${npmrc}`, async () => {
    const variables =
      "^(A|NODE|NODE_ENV|npm_(command|lifecycle_.*|package_(name|version)|config_(omit|ignore.*|script.*)))=";
    const logs =
      `echo "$0 it's $(ls -A node_modules)" >>log; env | grep -E '${variables}' | sort >>log`;
    const names = ["postprepare", "prepare", "preprepare", "prepublish", "postinstall", "install"];
    const scripts = Object.fromEntries([...names, "postprepublish"].map((name) => [name, logs]));
    const files = { ".npmrc": npmrc, ".gitignore": "node_modules\nlog\n" };
    const { agent, shared, lands } = await npmProject({ install, scripts, files });
    const { NODE_ENV: _, ...env } = agent.env;
    const shell =
      `npm install --ignore-scripts && rm -r node_modules && ${install} && touch log && mv log ${shared}`;
    await promisify(exec)(shell, { cwd: agent.dir, env });
    assert.equal(fs.readFileSync(join(shared, "log")).length > 0, !npmrc.includes("ignore"));
    const verify = [`touch log && diff log ${shared}/log && test ! -e .agentq-shell`];
    write(agent.dir, "agentq.json", JSON.stringify({ requires: "0.17", install, verify }));
    git(agent.dir, "add", "-A");
    git(agent.dir, "commit", "-qm", "Compare with npm");
    git(agent.dir, "push", "-q", "origin", "HEAD:main");
    assert.ok(await lands({}));
    assert.ok(await lands({}));
  });
}

for (
  const [name, options] of Object.entries({
    "a preinstall script": { scripts: { preinstall: "cp source node_modules/built" } },
    "a script that edits a package": {
      scripts: { prepare: "echo >>node_modules/dep/dep.sh; cp source node_modules/built" },
    },
    "a dependency's script, whose file the project's script moves,": {
      script: 'cd "$INIT_CWD"; cp source copy',
      scripts: { prepare: "mv copy node_modules/built" },
    },
    "a dependency's script": {
      script: 'cd "$INIT_CWD"; cp source copy; cp copy node_modules/built',
    },
  })
) {
  scenario(`${name} builds from each commit, also offline`, async () => {
    const files = { source: "good", "check.sh": "grep good node_modules/built" };
    const { agent, goOffline, lands } = await npmProject({ ...options, files });
    const { isReady, warnings } = await runJson(agent, ["warm"]);
    assert.equal(isReady, false);
    assert.match(
      warnings.join(),
      /because (package.json has the script preinstall|its scripts change|it writes copy)/,
    );
    goOffline();
    assert.ok(await lands({ source: "also good" }));
    assert.equal(await lands({ source: "bad" }), false);
  });
}

scenario(
  "a lock file that npm rewrites causes no install, and every run sees that edit",
  async () => {
    const files = { "package-lock.json": "{}", "check.sh": "grep dep.tgz package-lock.json" };
    const { agent, installs, goOffline, lands } = await npmProject({ files });
    assert.equal((await runJson(agent, ["warm"])).isReady, true);
    goOffline();
    assert.ok(await lands({}));
    assert.equal(installs(), 1);
  },
);

scenario("a proposed setup starts from empty caches", async () => {
  const project = installingProject();
  const agent = project.clone();
  assert.equal((await project.submit(agent)).status, 0);
  const settings = JSON.parse(fs.readFileSync(join(agent.dir, "agentq.json"), "utf8"));
  settings.setup.run = "test -d node_modules";
  const { status, stdout, stderr } = await project.submit(agent, {
    "agentq.json": JSON.stringify(settings),
  });
  assert.equal(status, 1);
  assert.match(stdout + stderr, /the setup in this ticket's agentq.json exited 1/);
});

scenario("a dry run shows either setting, or that there is none", async () => {
  const files = { "package-lock.json": "", "a\x1b[2J/package.json": "{}" };
  const agent = makeAgent(makeOrigin({ files }));
  async function planOf(settings) {
    const text = JSON.stringify({ requires: "0.17", verify: "t", ...settings });
    if (settings) write(agent.dir, "agentq.json", text);
    return installPlanDocument.parse(await runJson(agent, ["warm", "--dry-run"]));
  }
  assert.equal((await planOf()).setting, null);
  const ofSetup = await planOf({ setup: { run: "make deps", inputs: ["*-lock.json"] } });
  assert.deepEqual(ofSetup.steps.map(({ first, inputs }) => [first, inputs]), [
    ["make deps", ["package-lock.json"]],
  ]);
  const { steps: [step] } = await planOf({ install: "npm ci" });
  assert.deepEqual([step.later, step.locks[0].path], [null, "package-lock.json"]);
  const { stdout } = await run(agent, ["warm", "--dry-run"]);
  assert.match(stdout, /^npm ci\n {2}keeps +node_modules /);
  assert.ok(!stdout.includes("\x1b"));
  assert.equal((await run(agent, ["warm", "--dry-run", "--checks"])).status, 64);
});
