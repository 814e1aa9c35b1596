/** Checks run outside the clone, and unused checkouts are removed. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { git, tempDir, write } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { type Agent, agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { checkoutGitDir, checkoutOf } from "../harness/checkout.ts";
import { doctor } from "../harness/doctor.ts";
import { makeOrigin, setHook } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

const env = () => ({ PATH: "/usr/bin:/bin", TMPDIR: tempDir() });
/** Fails below a `.git`, and where a search upwards finds what the clone hasn't committed. */
const IS_APART = 'case "$(pwd -P)" in */.git/*) exit 1;; esac; ' +
  'until [ "$PWD" = / ]; do test ! -e uncommitted || exit 1; cd -P ..; done';

let commits = 0;
async function land(agent: Agent, check = "true", ...args: string[]): Promise<void> {
  agentCommit(agent, { [`f${commits++}`]: "new\n" });
  await runJson(agent, ["submit", "--verify-cmd", check, ...args]);
}
const pools = (state: string) => fs.readdirSync(join(state, "checkouts"));

const STATES = ["../state", "state", ".git/state"];
for (const clone of [[], ["--depth=1"]]) {
  for (const state of size(clone.length === 0 ? ["../state", ".git/state"] : ["state"], STATES)) {
    scenario(`checks run outside a clone ${clone} whose state is in ${state}`, async () => {
      const agent = makeAgent(makeOrigin(), { env: env(), clone });
      write(agent.dir, "uncommitted", "");
      write(agent.dir, ".git/info/exclude", "uncommitted\nstate\n");
      await land(agent, IS_APART, "--state", join(agent.dir, state));
      await land(agent, "git diff --quiet HEAD && test $(git rev-parse HEAD) = $AGENTQ_CANDIDATE");
    });
  }
}

scenario("submit and doctor warn when checks must run inside the clone", async () => {
  const agent = makeAgent(makeOrigin(), { env: env() });
  const { AGENTQ_STATE, TMPDIR } = agent.env;
  // Another user could have made this, to have checks run in a directory of theirs.
  fs.symlinkSync(tempDir(), join(TMPDIR!, `agentq-checkouts-${process.geteuid!()}`));
  agent.env.AGENTQ_STATE = join(agent.dir, ".git/state");
  agentCommit(agent, { a: "a\n" });
  const { status, stderr } = await run(agent, ["submit", "--quiet", "--verify-cmd", "true"]);
  assert.equal(status, 0);
  assert.match(stderr, /they see the clone's uncommitted files/);
  assert.equal((await doctor(agent)).of("checkouts").status, "warn");
  const inside = checkoutOf(agent);
  agent.env.AGENTQ_STATE = AGENTQ_STATE!;
  await land(agent, IS_APART);
  assert.equal((await doctor(agent)).of("checkouts").status, "ok");
  assert.equal(fs.existsSync(inside), false);
});

scenario("a clone keeps one worktree when the state directory changes", async () => {
  const agent = makeAgent(makeOrigin(), { env: env() });
  const states = [tempDir(), tempDir()];
  for (const state of [...states, ...states]) {
    await land(agent, 'test -z "$(git status --porcelain)"', "--state", state);
    assert.ok(checkoutOf(agent).startsWith(fs.realpathSync(state)));
    assert.deepEqual(fs.readdirSync(join(agent.dir, ".git/worktrees")), [
      basename(checkoutOf(agent)),
    ]);
  }
});

scenario("landers of one clone with different states don't share a worktree", async () => {
  const origin = makeOrigin();
  git(origin.dir, "branch", "other", "main");
  setHook(origin, "pre-receive", "");
  const agent = makeAgent(origin, { env: env() });
  const signs = tempDir();
  agentCommit(agent, { a: "a\n" });
  const slow = start(agent, [
    "submit",
    "--branch=other",
    `--state=${tempDir()}`,
    "--verify-cmd",
    `touch ${signs}/begun; until [ -e ${signs}/go ]; do sleep 0.1; done; ` +
    "test $(git rev-parse HEAD) = $AGENTQ_CANDIDATE",
  ]);
  await until("its check runs", () => fs.existsSync(join(signs, "begun")));
  git(agent.dir, "switch", "-qc", "next", "origin/main");
  await land(agent);
  write(signs, "go", "");
  const { status, stderr } = await slow.done;
  assert.equal(status, 0, stderr);
});

scenario("a new clone at the same path does not inherit the old clone's check caches", async () => {
  const origin = makeOrigin({ files: { ".gitignore": "target\n" } });
  const agent = makeAgent(origin);
  await land(agent, "mkdir -p target && touch target/CACHEDIR.TAG");
  await land(agent, "test -e target");
  fs.rmSync(agent.dir, { recursive: true });
  git(dirname(agent.dir), "clone", "-q", origin.dir, agent.dir);
  await land(agent, "test ! -e target");
  assert.equal(pools(agent.state).length, 1);
});

scenario("only checkouts of deleted or long-unused clones are removed", async () => {
  const origin = makeOrigin();
  const state = tempDir();
  const data = tempDir();
  write(data, "precious", "");
  const [deleted, unused, foreign, kept, last] = Array.from(
    { length: 5 },
    () => makeAgent(origin, { env: { ...env(), AGENTQ_STATE: state } }),
  ) as [Agent, Agent, Agent, Agent, Agent];
  const paths: string[] = [];
  for (const agent of [deleted, unused, foreign, kept]) {
    await land(agent, `ln -s ${data} link; mkdir -p a/b; chmod 0 a`);
    paths.push(dirname(checkoutOf(agent)));
  }
  const owner = join(paths[2]!, "owner.json");
  fs.writeFileSync(owner, fs.readFileSync(owner, "utf8").replace('"view":"', '"view":"other-'));
  for (const { dir } of [deleted, foreign]) fs.rmSync(dir, { recursive: true });
  const old = new Date(Date.now() - 15 * 24 * 3600_000);
  for (const name of fs.readdirSync(paths[1]!)) fs.utimesSync(join(paths[1]!, name), old, old);
  await land(last);
  assert.deepEqual(paths.map((path) => fs.existsSync(path)), [false, false, true, true]);
  assert.deepEqual(fs.readdirSync(data), ["precious"]);
  await land(unused, "test -e README");
  const name = basename(checkoutOf(unused));
  for (const path of paths.slice(2)) fs.chmodSync(join(path, name, "a"), 0o700);
});

scenario("checks run outside the parent of a bare repository and its worktrees", async () => {
  const origin = makeOrigin();
  const project = tempDir();
  git(project, "clone", "-q", "--bare", origin.dir, ".bare");
  git(join(project, ".bare"), "worktree", "add", "-q", "../main", "main");
  write(project, "uncommitted", "");
  await land({ ...makeAgent(origin, { env: env() }), dir: join(project, "main") }, IS_APART);
});

scenario("checks run in TMPDIR when --state is below /proc", async () => {
  const agent = makeAgent(makeOrigin(), { env: env() });
  agentCommit(agent, { a: "a\n" });
  await run(agent, ["submit", "--no-wait", "--verify-cmd", "pwd | grep agentq-checkouts-"]);
  const { status, stdout } = await run(agent, ["land", "--state", "/proc/x/state"]);
  assert.equal(status, 0);
  assert.match(stdout, /landed/);
});

scenario(
  "the next checkout removes a killed checkout's temporary file",
  async () => {
    const agent = makeAgent(makeOrigin(), { env: env() });
    await land(agent);
    const left = join(checkoutGitDir(agent), ".agentq-added.0123456789abcdef.tmp");
    fs.writeFileSync(left, "");
    await land(agent);
    assert.equal(fs.existsSync(left), false);
  },
);
