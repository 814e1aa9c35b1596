/** A check sees the commit under test, and nothing that the lander's clone or an earlier attempt has left. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import process from "node:process";
import { listProcesses } from "../../../src/platform/process/process-table.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { checkoutOf, checkoutToBe } from "../harness/checkout.ts";
import { logLines, makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

function project(files = {}, settings = undefined) {
  const all = settings ? { ...files, "agentq.json": JSON.stringify(settings) } : files;
  const origin = makeOrigin({ files: { note: "0", ...all } });
  const [TMPDIR, log] = [tempDir(), join(tempDir(), "log")];
  const agent = makeAgent(origin, { env: { TMPDIR, LOG: log, PATH: "/usr/bin:/bin" } });
  let count = 0;
  async function passes(check, changes = {}, env = {}) {
    agentCommit(agent, { note: String(++count), ...changes });
    const flags = check ? ["--verify-cmd", check] : [];
    const { status, stdout, stderr } = await run(agent, ["try", ...flags], { env });
    assert.equal(status, 0, stdout + stderr);
  }
  return { origin, agent, TMPDIR, log, passes };
}

const isRunning = (pid) => listProcesses().some((one) => one.pid === +pid && !one.isZombie);
/** The prefix may be `env -i`. */
const daemon = (prefix = "") =>
  `setsid ${prefix} /bin/sleep 60 >/dev/null 2>&1 </dev/null & ` +
  'until grep -qs ^sleep /proc/$!/comm; do sleep 0.05; done; echo $! >>"$LOG"';

scenario("search paths lead to the checkout, and the clone still lends its tools", async () => {
  const { agent, log, passes } = project({
    ".gitignore": "out\nnode_modules\n",
    "bin/a": "",
    "web/yarn.lock": "",
  });
  write(agent.dir, "out/venv/pyvenv.cfg", "");
  const other = join(tempDir(), "other");
  git(agent.dir, "worktree", "add", "-q", "--detach", other);
  const inClone = ["bin", "out", "out/venv/bin", "node_modules/.bin"];
  const env = {
    PATH: [...inClone.map((path) => `${agent.dir}/${path}`), "/usr/bin:/bin"].join(":"),
    RUBYLIB: `${other}/bin:lib`,
  };
  async function seen(check) {
    await passes(`echo "$PATH $RUBYLIB" >"$LOG" # ${check}`, {}, env);
    return logLines(log)[0].replaceAll(checkoutOf(agent), "NEW").replaceAll(agent.dir, "OLD");
  }
  const first = "NEW/bin:NEW/out:OLD/out:OLD/out/venv/bin:NEW/node_modules/.bin";
  assert.equal(await seen(""), `${first}:OLD/node_modules/.bin:/usr/bin:/bin NEW/bin:lib`);
  assert.equal(await seen("cd web && npm ci"), await seen(""));
  assert.equal(await seen("npm ci"), `${first}:/usr/bin:/bin NEW/bin:lib`);
});

scenario(
  "Node finds the package by the checkout's path, in the first run and the next",
  async () => {
    const { passes } = project({ "index.js": "exports.isPackage = true;\n" });
    const check = `node -e 'process.exit(require(process.cwd()).isPackage ? 0 : 1)'`;
    await passes(check, {}, { PATH: process.env.PATH });
    await passes(check, {}, { PATH: process.env.PATH });
  },
);

scenario(
  "an editable install loads the checkout, whatever PYTHONPATH is, and borrows no ignored module",
  async () => {
    const { agent, passes } = project({
      ".gitignore": ".venv\n_version.py\ngen/\n*.mo\n*.egg-info\n__pycache__\n",
      "src/shop/__init__.py": "",
      "lib/__init__.py": "",
    });
    execFileSync("python3", ["-m", "venv", "--without-pip", ".venv"], { cwd: agent.dir });
    const [python] = fs.readdirSync(`${agent.dir}/.venv/lib`);
    const packages = `${agent.dir}/.venv/lib/${python}/site-packages`;
    write(packages, "shop.pth", `${agent.dir}/src\nimport __editable___finder\n`);
    write(
      packages,
      "__editable___finder.py",
      `MAPPING = {'prices': '${agent.dir}/lib/__init__.py'}\n`,
    );
    write(agent.dir, "lib/_version.py", "");
    write(agent.dir, "src/shop/_version.py", "version = 7\n");
    write(agent.dir, "src/shop/gen/a_pb2.py", "");
    write(agent.dir, "src/shop/de.mo", "");
    write(agent.dir, "src/shop.egg-info/PKG-INFO", "Name: shop\nVersion: 7\n");
    write(agent.dir, ".git/info/exclude", "only_here/\n");
    write(agent.dir, "src/only_here/a.py", "");
    const check = [
      "import os, shop, __editable___finder as finder, importlib.metadata, importlib.util",
      "assert shop.__file__ == os.getcwd() + '/src/shop/__init__.py'",
      "assert finder.MAPPING == {'prices': os.getcwd() + '/lib/__init__.py'}",
      "assert importlib.util.find_spec('shop._version') is None",
      "assert importlib.util.find_spec('shop.gen') is None and not os.path.exists('src/shop/de.mo')",
      "assert importlib.metadata.version('shop') == '7'",
      "assert importlib.util.find_spec('only_here') is None",
    ].join("\n");
    const own = "import os; os.environ['CUSTOMIZED'] = '1'";
    const ways = ["python", "PYTHONPATH=. python", "python -I"].map((one) => `${one} check.py`);
    ways.push(`python -c "import os; os.environ['CUSTOMIZED']"`);
    await passes(ways.join(" && "), { "check.py": check, "own/sitecustomize.py": own }, {
      PATH: `${agent.dir}/.venv/bin:/usr/bin:/bin`,
      PYTHONPATH: `${agent.dir}/own`,
    });
  },
);

for (
  const [statement, file, named] of [
    ["from ._version import version", "_version.py", "_version.py"],
    ["from . import _version", "_version.py", "_version.py"],
    ["import shop.build.steps", "build/steps.py", "build/"],
  ]
) {
  scenario(`"${statement}" finds no ignored module, and the refusal names it`, async () => {
    const { agent } = project({
      ".gitignore": "build/\n_version.py\n",
      "src/shop/__init__.py": "",
    });
    write(agent.dir, `src/shop/${file}`, "version = 7\n");
    agentCommit(agent, { "src/shop/__init__.py": statement });
    const { status, json } = await run(
      agent,
      ["submit", "--json", "--verify-cmd", 'python3 -B -c "import shop"'],
      { env: { PYTHONPATH: `${agent.dir}/src` } },
    );
    assert.equal(status, 1);
    assert.match(json.report, new RegExp(`lacks the ignored src/shop/${named}, .*"install"`));
  });
}

scenario("a branch whose check needs a generated module can get its first setup", async () => {
  const verify = 'python3 -B -c "import shop._version"';
  const { agent } = project({ ".gitignore": "_version.py\n", "src/shop/__init__.py": "" }, {
    verify,
  });
  write(agent.dir, "src/shop/_version.py", "");
  const env = { PYTHONPATH: `${agent.dir}/src` };
  const setup = { run: "touch src/shop/_version.py" };
  agentCommit(agent, { "agentq.json": JSON.stringify({ verify, setup }), "code": "" });
  const refused = await run(agent, ["submit"], { env });
  assert.equal(refused.status, 1);
  assert.match(refused.stdout + refused.stderr, /_version\.py, .*only sets "install"/);
  await runJson(agent, ["start"]);
  agentCommit(agent, { "agentq.json": JSON.stringify({ verify, setup }) });
  const { status, stdout, stderr } = await run(agent, ["submit"], { env });
  assert.equal(status, 0, stdout + stderr);
});

scenario("a package's ignored data stays in the clone, and localFiles supplies it", async () => {
  const verify = 'python3 -B -c "import shop"';
  const { agent } = project({ ".gitignore": "*.mo\n", "src/shop/__init__.py": "" }, { verify });
  write(agent.dir, "src/shop/de.mo", "");
  agentCommit(agent, { "src/shop/__init__.py": "open(__path__[0] + '/de.mo')" });
  const env = { PYTHONPATH: `${agent.dir}/src` };
  const { status, stdout, stderr } = await run(agent, ["submit"], { env });
  assert.equal(status, 1);
  assert.match(stdout + stderr, /lacks the ignored src\/shop\/de\.mo.*"localFiles"/);
  agentCommit(agent, { "agentq.json": JSON.stringify({ verify, localFiles: ["src/shop/de.mo"] }) });
  const again = await run(agent, ["submit"], { env });
  assert.equal(again.status, 0, again.stdout + again.stderr);
});

scenario(
  "a strict editable install loads the checkout, also from an inactive environment",
  async () => {
    const { agent, passes } = project({ ".gitignore": ".venv\nbuild\n", "src/shop/a.py": "" });
    execFileSync("python3", ["-m", "venv", "--without-pip", ".venv"], { cwd: agent.dir });
    const [python] = fs.readdirSync(`${agent.dir}/.venv/lib`);
    const links = `${agent.dir}/build/__editable__.shop-1-py3-none-any`;
    write(agent.dir, `.venv/lib/${python}/site-packages/shop.pth`, `${links}\n`);
    fs.mkdirSync(`${links}/shop`, { recursive: true });
    fs.symlinkSync(`${agent.dir}/src/shop/a.py`, `${links}/shop/a.py`);
    const check = "import os, shop.a; assert shop.a.__file__ == os.getcwd() + '/src/shop/a.py'";
    await passes(`"$AGENTQ_REPO/.venv/bin/python" -c "${check}"`);
  },
);

scenario(
  "a tracked folder of the PATH keeps its links to ignored tools, and one of headers lends nothing",
  async () => {
    const { agent, passes } = project({
      ".gitignore": ".venv\n.tools\nthird\n",
      "include/a.h": "",
    });
    const script = (path, text) => {
      write(agent.dir, path, `#!/bin/sh\n${text}\n`);
      fs.chmodSync(join(agent.dir, path), 0o755);
    };
    write(agent.dir, ".venv/pyvenv.cfg", "");
    write(agent.dir, "include/third/x.h", "");
    script(".venv/bin/tool", "true");
    script(".tools/lint", "true");
    script("bin/wrapper", 'cd "${0%/*}/.." && ./.venv/bin/tool');
    fs.symlinkSync("../.tools/lint", join(agent.dir, "bin/lint"));
    git(agent.dir, "add", "bin");
    const headers = 'test "$CPATH" -ef include && test ! -e "$CPATH/third"';
    const env = { PATH: `${agent.dir}/bin:/usr/bin:/bin`, CPATH: `${agent.dir}/include` };
    await passes(`lint && test "$(command -v wrapper)" -ef bin/wrapper && ${headers}`, {}, env);
    const { stdout, stderr } = await run(agent, ["try", "--verify-cmd", "wrapper"], { env });
    assert.match(stdout + stderr, /PATH leads to .*"\$AGENTQ_REPO\/\.venv\/bin\/tool"/);
  },
);

scenario(
  "a file that a search path no longer finds is named, and the branch is not blamed",
  async () => {
    const { agent } = project({ ".gitignore": "third\n", "include/sys/a.h": "" }, {
      verify: 'cat "$CPATH/sys/third/x.h"',
    });
    write(agent.dir, "include/sys/third/x.h", "");
    agentCommit(agent, { a: "" });
    const env = { CPATH: `${agent.dir}/include` };
    const { status, stdout, stderr } = await run(agent, ["submit"], { env });
    assert.notEqual(status, 0);
    assert.match(
      stdout + stderr,
      /CPATH leads to the checkout's include .* include\/sys\/third\/x\.h/,
    );
    assert.doesNotMatch(stdout + stderr, /repair the branch/i);
  },
);

scenario("an attempt's files and daemons end with it, and its folder keeps its name", async () => {
  const { TMPDIR, log, passes } = project();
  const fill = 'mkdir "$TMPDIR/a" && touch "$TMPDIR/a/b" && chmod 500 "$TMPDIR/a"';
  const check = `echo "$TMPDIR" >>"$LOG"; ${daemon()}; ${daemon("env -i")}; ${fill}`;
  for (const _ of [1, 2]) await passes(check);
  const [folder, marked, unmarked, next] = logLines(log);
  assert.deepEqual([dirname(folder), next], [TMPDIR, folder]);
  assert.deepEqual([marked, unmarked].filter(isRunning), []);
  assert.deepEqual(fs.readdirSync(TMPDIR), []);
});

scenario("the next run clears what a killed run has left", async () => {
  const { agent, TMPDIR, log, passes } = project();
  agentCommit(agent, { a: "" });
  const check = `touch "$TMPDIR/left"; ${daemon()}; sleep 60`;
  const call = start(agent, ["try", "--verify-cmd", check]);
  await until("the daemon", () => logLines(log).length > 0);
  call.child.kill("SIGKILL");
  await until("the end of the call", () => !isRunning(call.child.pid));
  await passes('test ! -e "$TMPDIR/left"');
  assert.equal(isRunning(logLines(log)[0]), false);
  assert.deepEqual(fs.readdirSync(TMPDIR).filter((name) => name.startsWith("aq")), []);
});

scenario("a daemon stays while a run beside its own may use it", async () => {
  const { agent, log, passes } = project({}, { jobs: 2, verify: "true" });
  agentCommit(agent, { a: "" });
  const wait = 'touch "$LOG.began"; until [ -e "$LOG.go" ]; do sleep 0.05; done';
  const beside = run(agent, ["try", "--verify-cmd", wait]);
  await until("the first run", () => fs.existsSync(`${log}.began`));
  await passes(daemon());
  const hasStayed = isRunning(logLines(log)[0]);
  fs.writeFileSync(`${log}.go`, "");
  await beside;
  assert.deepEqual([hasStayed, isRunning(logLines(log)[0])], [true, false]);
});

scenario("the service of a setup stays, and checks find its files", async () => {
  const { log, passes } = project({ lock: "" }, {
    setup: {
      run: `${daemon("env -i")}; echo $! >"$TMPDIR/service"; mkdir -p "$TMPDIR/a/b"`,
      inputs: ["lock"],
    },
    verify: 'kill -0 $(cat "$TMPDIR/service") && test -d "$TMPDIR/a/b"',
  });
  for (const _ of [1, 2]) await passes();
  const [pid, ...others] = logLines(log);
  assert.deepEqual([isRunning(pid), others], [true, []]);
  process.kill(+pid);
});

scenario(
  "a service that detaches after its setup has ended stays, and checks find its files",
  async () => {
    const { log, passes } = project({
      lock: "",
      "late.sh": `touch "$LOG.up"; until [ -e "$LOG.go" ]; do sleep 0.05; done; ${
        daemon("env -i")
      }; touch "$TMPDIR/ready"`,
    }, {
      setup: {
        run: 'setsid sh late.sh >/dev/null 2>&1 & until [ -e "$LOG.up" ]; do sleep 0.05; done',
        inputs: ["lock"],
      },
      verify: 'touch "$LOG.go"; until [ -e "$TMPDIR/ready" ]; do sleep 0.05; done',
    });
    await passes();
    assert.ok(isRunning(logLines(log)[0]));
    process.kill(+logLines(log)[0]);
  },
);

for (const [command, isShared] of [["true", true], ["npm ci --offline --no-audit", false]]) {
  scenario(
    `checks ${isShared ? "share" : "lack"} the machine's folder after ${command}`,
    async () => {
      const { TMPDIR, log, passes } = project({ lock: "" }, {
        setup: { run: command, inputs: ["lock"] },
        verify: `echo "$TMPDIR" >>"$LOG"; ${daemon()}`,
      });
      const tools = tempDir();
      fs.symlinkSync("/bin/true", join(tools, "npm"));
      await passes(undefined, {}, { PATH: `${tools}:/usr/bin:/bin` });
      const [folder, pid] = logLines(log);
      assert.deepEqual([isShared ? folder : dirname(folder), isRunning(pid)], [TMPDIR, false]);
    },
  );
}

scenario("checks find a socket at the top of the machine's folder, and no other file", async () => {
  const { TMPDIR, passes } = project();
  execFileSync("python3", ["-c", "import socket; socket.socket(socket.AF_UNIX).bind('s')"], {
    cwd: TMPDIR,
  });
  write(TMPDIR, "file", "");
  await passes('test -S "$TMPDIR/s" && test ! -e "$TMPDIR/file"');
});

scenario(
  "a manifest drops Cargo's programs, and the fingerprints of its own packages",
  async () => {
    const { passes } = project({ "Cargo.toml": "", ".gitignore": "target\n" });
    const kept = "CACHEDIR.TAG .rustc_info.json debug/.fingerprint/p-sys-1f debug/deps/a";
    const gone = "debug/old debug/.fingerprint/p-1f";
    await passes(
      `mkdir -p target/debug/.fingerprint target/debug/deps && cd target && touch ${kept} ${gone}`,
    );
    await passes(`cd target && ls ${kept} && test -z "$(ls ${gone} 2>/dev/null)"`, {
      "Cargo.toml": '[package]\nname = "p"',
    });
  },
);

scenario("a Python manifest has a new time in each run, and git sees no change", async () => {
  const { log, passes } = project({ "lib/pyproject.toml": "" });
  const check = 'stat -c %z lib/pyproject.toml >>"$LOG" && git diff-index --quiet HEAD';
  for (const _ of [1, 2, 3]) await passes(check);
  assert.equal(new Set(logLines(log)).size, 3);
});

scenario("stats names install for a check that installs by itself, until it is set", async () => {
  const { agent } = project();
  agentCommit(agent, { a: "" });
  await runJson(agent, ["submit", "--verify-cmd", "true || npm ci"]);
  const { stdout } = await run(agent, ["stats"]);
  assert.match(stdout, /"true \|\| npm ci" installs in every run\.\n.* as "install" in agentq/);
  agentCommit(agent, { "agentq.json": JSON.stringify({ install: "npm ci" }) });
  git(agent.dir, "push", "-q", "origin", "HEAD:main");
  assert.equal((await runJson(agent, ["stats"])).installingCheck, undefined);
});

scenario("a warmed checkout stays in a repository, unless it is a workspace of pnpm", async () => {
  const { agent } = project({ lock: "" }, {
    setup: { run: "true", inputs: ["lock"] },
    verify: 'pwd >"$LOG"',
  });
  const outer = tempDir();
  const env = { AGENTQ_STATE: join(outer, "state"), LOG: join(outer, "log") };
  async function staysAfter(changes) {
    agentCommit(agent, changes);
    assert.equal((await run(agent, ["try"], { env })).status, 0);
    return logLines(env.LOG)[0].startsWith(outer);
  }
  assert.equal((await run(agent, ["warm"], { env })).status, 0);
  git(outer, "init", "-q");
  assert.equal(await staysAfter({ "pnpm-workspace.yaml": "" }), true);
  assert.equal(await staysAfter({ a: "" }), false);
});

scenario(
  "a manifest drops what checks have built for its language, and no installation",
  async () => {
    const { log, passes } = project({ lock: "", "Cargo.toml": "", "package.json": "{}" }, {
      setup: { run: 'mkdir -p tools; touch tools/a; echo setup >>"$LOG"', inputs: ["lock"] },
      cache: ["tools", "target", "node_modules"],
      verify:
        'for d in target node_modules; do [ -e $d/a ] || { mkdir -p $d; touch $d/a; echo $d >>"$LOG"; }; done',
    });
    for (
      const changes of [{}, { "a.rs": "" }, { "Cargo.toml": "#" }, { "web/package.json": "{}" }]
    ) {
      await passes(undefined, changes);
    }
    assert.deepEqual(logLines(log), ["setup", "target", "node_modules", "target", "node_modules"]);
  },
);

scenario("checks leave a state directory that lies in a repository", async () => {
  const { agent, passes } = project();
  const outer = tempDir();
  git(outer, "init", "-q");
  await passes("true", {}, { AGENTQ_STATE: join(outer, "state") });
  assert.equal(checkoutOf(agent).startsWith(outer), false);
});

scenario(
  "a checkout with the common name stays in use until Compose would take that name",
  async () => {
    const { origin, agent, passes } = project();
    const own = checkoutToBe(agent, origin);
    const common = join(dirname(own), "verify");
    write(common, ".git", `gitdir: ${agent.dir}/.git/worktrees/verify\n`);
    await passes("true", { "compose.yaml": "" });
    assert.equal(checkoutOf(agent), common);
    await passes("true");
    assert.deepEqual(fs.readdirSync(`${agent.dir}/.git/worktrees`), [basename(own)]);
    assert.deepEqual(fs.readdirSync(dirname(own)).filter((name) => /^verify(\.|$)/.test(name)), []);
    assert.notEqual(basename(own), basename(checkoutToBe(agent, makeOrigin())));
  },
);

scenario("a suite that never ends times out behind head, and the report names sed", async () => {
  const { agent } = project({ "suite.sh": "while echo failed; do sleep 0.1; done" });
  agentCommit(agent, { note: "1" });
  const flags = ["--verify-timeout", "2", "--verify-cmd", "sh suite.sh | head -1"];
  const { reason, report } = await runJson(agent, ["try", ...flags], 1);
  assert.equal(reason, "verify timed out");
  assert.match(report, /sed 3q/);
});
