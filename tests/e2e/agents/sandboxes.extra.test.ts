/** Each call runs in a new bubblewrap sandbox, as the shell tools of coding agents do. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { git, tempDir, write } from "../../helpers/git.ts";
import { agentCommit, binary, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { overOne } from "../harness/transports.ts";

/** The check counts its runs, and passes once the file `go` exists. */
function setUp(make = makeOrigin) {
  const tmp = tempDir();
  const check = `cd ${tmp}; echo >>runs; until test -e go; do sleep 0.1; done`;
  const config = { verify: [{ run: check }], method: "squash", parallel: 4, batch: 8 };
  const origin = make({ files: { "agentq.json": JSON.stringify(config) } });
  const agent = makeAgent(origin, { env: { TMPDIR: tmp, AGENTQ_STATE: "" } });
  agentCommit(agent, { added: "1\n" });
  write(tmp, "runs", "");
  const sandbox = (...readOnly) => ({
    wrapper: [
      ..."/usr/bin/bwrap --die-with-parent --unshare-pid --ro-bind / / --dev /dev --proc /proc"
        .split(" "),
      // Scratch files may be in /dev/shm, which the new /dev hides.
      ...["--ro-bind", dirname(tmp), dirname(tmp)],
      ...[tmp, agent.dir, dirname(origin.dir)].flatMap((path) => ["--bind", path, path]),
      ...readOnly.flatMap((path) => ["--ro-bind", path, path]),
    ],
  });
  const runs = () => fs.readFileSync(join(tmp, "runs")).length;
  return { origin, agent, tmp, sandbox, runs, pass: () => write(tmp, "go", "") };
}

scenario("with a read-only home, the next call finds the state of the last", async () => {
  const { agent, sandbox, pass } = setUp();
  pass();
  await runJson(agent, ["submit", "--no-wait"], 0, sandbox());
  assert.ok(fs.existsSync(join(agent.dir, ".git/agentq/state/submissions")));
  const { ticket, outcome } = await runJson(agent, ["submit"], 0, sandbox());
  assert.deepEqual([ticket, outcome], [0, "landed"]);
  await runJson(agent, ["doctor"], 0, sandbox());
  // A worker outside the sandbox would never see a job in a substitute directory.
  const { error } = await runJson(agent, ["queue", "create", "jobs"], 2, sandbox());
  assert.equal(error.code, "state-unavailable");
});

overOne("https", "with a read-only .git too, committed work is tried and lands", async (make) => {
  const { origin, agent, tmp, sandbox, pass } = setUp(make);
  const other = makeAgent(origin);
  agentCommit(other, { theirs: "2\n" });
  git(other.dir, "push", "-q", origin.dir, "main");
  const box = sandbox(join(agent.dir, ".git"));
  pass();
  const state = join(tmp, `agentq-state-${process.geteuid()}`);
  fs.mkdirSync(state);
  fs.chmodSync(state, 0o777);
  assert.equal((await runJson(agent, ["submit"], 2, box)).error.code, "state-unavailable");
  fs.rmdirSync(state);
  await runJson(agent, ["try"], 0, box);
  await runJson(agent, ["submit", "-m", "Committed already"], 0, box);
  assert.equal(git(origin.dir, "ls-tree", "--name-only", "main"), "added\nagentq.json\ntheirs");
  assert.equal(typeof (await runJson(agent, ["show", "0", "--log"], 0, box)).log, "string");
});

scenario("a read-only skills folder is named, and its hints lead on", async () => {
  const { origin, agent, sandbox, pass } = setUp();
  pass();
  const skill = ".claude/skills/agentq/SKILL.md";
  fs.mkdirSync(join(agent.dir, ".claude/skills"), { recursive: true });
  const box = sandbox(join(agent.dir, ".claude/skills"));
  const { files, warnings } = await runJson(agent, ["init"], 0, box);
  assert.deepEqual(files.at(-1), { path: skill, action: "skipped" });
  assert.match(warnings.join(), /read-only here.*run agentq init outside the sandbox/);
  await runJson(agent, ["init"]);
  await runJson(agent, ["submit", "-m", "Set up agentq"]);
  const { checks } = await runJson(agent, ["doctor"], 0, box);
  assert.match(checks.find(({ name }) => name === "instructions").message, /agentq is read-only/);

  const other = makeAgent(origin);
  agentCommit(other, { [skill]: "theirs\n" });
  git(other.dir, "push", "-q", origin.dir, "main");
  assert.match((await runJson(agent, ["sync"], 2, box)).error.hint, /In a sandbox.* ask the user/);
  await runJson(agent, ["sync"]);
  assert.equal(fs.readFileSync(join(agent.dir, skill), "utf8"), "theirs\n");
  assert.equal(git(agent.dir, "status", "-s"), "");
});

scenario("a check that dies with its call is reported, and a longer wait lands", async () => {
  const { agent, sandbox, runs, pass } = setUp();
  await runJson(agent, ["submit", "--no-wait"], 0, sandbox());
  const wait = () => runJson(agent, ["wait", "0", "--wait-timeout", "2"], 3, sandbox());
  await until("the check to start", async () => await wait() && runs() > 0);
  assert.match((await wait()).warnings.join(), /killed.*--wait-timeout.*MCP.*land --watch/);
  pass();
  await runJson(agent, ["wait", "0"], 0, sandbox());
});

scenario("a lander outside the sandbox takes over a check that died with its call", async () => {
  const { agent, sandbox, runs, pass } = setUp();
  await runJson(agent, ["submit", "--no-wait"], 0, sandbox());
  const wait = () => runJson(agent, ["wait", "0", "--wait-timeout", "1"], 3, sandbox());
  await until("the check to start", async () => await wait() && runs() > 0);
  const lander = start(agent, ["land", "--watch"]);
  try {
    await until("the second run", () => runs() === 2);
    await wait();
    pass();
    await runJson(agent, ["wait", "0"], 0, sandbox());
    assert.equal(runs(), 2);
  } finally {
    pass();
    lander.kill("SIGTERM");
    await lander.done;
  }
});

scenario("a check outlives a call that was started through the dynamic loader", async () => {
  const { agent, runs, pass } = setUp();
  const [loader] = /\/\S*\/ld-\S*/.exec(execFileSync("ldd", [binary()], { encoding: "utf8" }));
  const options = { wrapper: [loader, "--library-path", "/lib"] };
  try {
    const submit = () => runJson(agent, ["submit", "--wait-timeout", "1"], 3, options);
    await until("the check to start", async () => await submit() && runs() > 0);
  } finally {
    pass();
  }
  await runJson(agent, ["wait", "0"], 0, options);
  assert.equal(runs(), 1);
});

scenario("an origin that accepts only branches gets a hint that works", async () => {
  const origin = makeOrigin();
  const hook = '#!/bin/sh\nif grep -v " refs/heads/"; then exit 1; fi\n';
  fs.writeFileSync(join(origin.dir, "hooks/pre-receive"), hook);
  const agent = makeAgent(origin);
  agentCommit(agent, { added: "" });
  const { stderr } = await run(agent, ["submit"]);
  assert.match(stderr, /--namespace refs\/heads\/agentq/);
  await runJson(agent, ["submit", "--namespace", "refs/heads/agentq"]);
});

scenario("a read-only package cache gets a warning whose advice lands the ticket", async () => {
  const { agent, tmp, sandbox, pass } = setUp();
  pass();
  const verify = [{ run: 'mkdir -p "${npm_config_cache:-$HOME/.npm}/$$"' }];
  const config = JSON.stringify({ verify, method: "squash", parallel: 4, batch: 8 });
  agentCommit(agent, { "package.json": "{}", "agentq.json": config });
  const outside = await run(agent, ["submit"]);
  assert.match(outside.stdout, /landed/);
  assert.doesNotMatch(outside.stderr, /cannot write/);
  await runJson(agent, ["sync"]);
  agentCommit(agent, { added: "2\n" });
  const warnings = [];
  // An unfit machine gives the ticket up after one ttl.
  const submit = ["submit", "--lease-ttl", "600", "--wait-timeout"];
  await until("the check to fail", async () => {
    const result = await run(agent, [...submit, "3"], sandbox());
    warnings.push(result.stderr);
    return result.stdout.includes("even without the ticket");
  });
  assert.match(warnings.join(), /cannot write to \S+\.npm.*set npm_config_cache/);
  assert.match((await run(agent, ["doctor"], sandbox())).stdout, /cannot write to \S+\.npm/);
  const wrapper = [...sandbox().wrapper, "--setenv", "npm_config_cache", join(tmp, "npm")];
  const result = await run(agent, [...submit, "30"], { wrapper });
  assert.match(result.stdout, /ticket 1: landed/);
  assert.doesNotMatch(result.stderr, /cannot write/);
});
