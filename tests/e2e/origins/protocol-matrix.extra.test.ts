/** Every kind of clone against every kind of server, with git's default `uploadpack.*` settings. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { after, test } from "node:test";
import { serveGit } from "../../git/transport-http/server.ts";
import { startSshd } from "../../helpers/git-servers.ts";
import { git, tempDir, tryGit } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import {
  chainRef,
  makeOrigin,
  pushOutside,
  SHARED_FILE,
  type TestOrigin,
} from "../harness/origin.ts";

const stops: (() => Promise<void>)[] = [];
after(() => Promise.all(stops.map((stop) => stop())));

async function overSsh(origin: TestOrigin) {
  const sshd = await startSshd({ acceptProtocol: false, restricted: true });
  const control = `ControlPath=${tempDir("aq-")}/c`;
  stops.push(() => (spawnSync("ssh", ["-o", control, "-O", "exit", "h"]), sshd.stop()));
  origin.url = `ssh://${sshd.user}@127.0.0.1:${sshd.port}${origin.dir}`;
  return {
    GIT_SSH_COMMAND:
      `/usr/bin/${sshd.ssh} -o ControlMaster=auto -o ${control} -o ControlPersist=30`,
  };
}

/** Gives the origin its url, and returns the environment that reaches it. */
type Serve = (origin: TestOrigin) => Promise<Record<string, string>>;

const overHttp = (oldProtocol: boolean): Serve => async (origin) => {
  const server = await serveGit(dirname(origin.dir), { env: { REMOTE_USER: "u" } });
  stops.push(server.close);
  server.oldProtocol = oldProtocol;
  origin.url = `${server.url}/origin.git`;
  return {};
};

const SERVERS = {
  "protocol 0 over ssh": overSsh,
  "protocol 0 over http": overHttp(true),
  "protocol 2": overHttp(false),
};

const CLONES = {
  full: [],
  shallow: ["--depth=1"],
  single: ["--single-branch", "--no-local"],
  partial: ["--filter=blob:none"],
  none: [],
};
const KINDS = Object.keys(CLONES);

/** Protocol 0 reaches old tickets by deepening, 64 commits at first. Protocol 2 asks for them by id. */
const queueLength = (server: string) => server === "protocol 2" ? size(10, 75) : 75;

/** The quick suite tries each kind of clone against one server. */
const QUICK_KINDS = {
  "protocol 0 over ssh": ["shallow", "single"],
  "protocol 0 over http": ["partial", "none"],
  "protocol 2": ["full"],
};

const each = (text: string) => Object.fromEntries(KINDS.map((kind) => [kind, `${kind}\n${text}`]));

/** For each kind of clone a merge and a conflict, both based on the first commit; then a long tail. */
function fillQueue(origin: TestOrigin, kinds: string[], length: number): void {
  const author = makeAgent(origin);
  const candidates = kinds.flatMap((kind) =>
    [`old\n${SHARED_FILE}`, `${kind}\n${SHARED_FILE}clash\n`].map((text) => {
      git(author.dir, "reset", "-q", "--hard", origin.initial);
      return agentCommit(author, { [kind]: text });
    })
  );
  const ref = chainRef(origin, "queue");
  const entry = (message: object, merge = "") =>
    `commit ${ref}\ncommitter weave <weave@localhost> now\n` +
    `data <<END\n${JSON.stringify(message)}\nEND\n${merge}\n`;
  let input = entry({ kind: "genesis", chain: "queue" });
  for (let ticket = 0; ticket < length; ticket++) {
    const candidate = candidates[ticket] ?? origin.initial;
    input += entry({
      kind: "ticket",
      ticket,
      candidate,
      submitter: `host-1-${ticket}`,
      verify_cmd: `test $(grep -cE '^(old|new)$' ${kinds[ticket >> 1]}) = 2`,
      verify_timeout: 60,
      check: null,
      checkers: null,
    }, `merge ${candidate}\n`);
  }
  const { status, stderr } = tryGit(author.dir, ["fast-import", "--date-format=now"], { input });
  assert.equal(status, 0, stderr);
  git(author.dir, "push", "-q", origin.dir, ref);
}

async function everyClone(serve: Serve, kinds: string[], length: number): Promise<void> {
  const origin = makeOrigin({
    files: each(SHARED_FILE),
    config: { "uploadpack.allowFilter": "true" },
  });
  rmSync(join(origin.dir, "hooks"), { recursive: true });
  pushOutside(origin, each(`${SHARED_FILE}new\n`));
  const onDisk = makeAgent(origin);
  const env = { ...await serve(origin), AGENTQ_LEASE_TTL: "60" };
  const agents = kinds.map((name) => {
    const agent = makeAgent(origin, { name, clone: CLONES[name], env });
    if (name !== "none") return agent;
    return { ...agent, dir: tempDir(), env: { ...agent.env, AGENTQ_REMOTE: origin.url } };
  });
  git(origin.dir, "config", "--unset", "uploadpack.allowFilter");
  fillQueue(origin, kinds, length);

  for (const [n, agent] of agents.entries()) {
    assert.equal((await runJson(agent, ["status"])).next, 2 * n);
    const { stdout, stderr } = await run(agent, ["land", "--max", "2"]);
    const results = git(
      origin.dir,
      "log",
      "--first-parent",
      "-2",
      "--format=%B",
      chainRef(origin, "done"),
    );
    assert.match(results, /"reason":"merge refused".*"reason":"landed"/s, stdout + stderr);
    assert.equal(git(origin.dir, "show", `main:${agent.name}`), `old\n${SHARED_FILE}new`, stderr);
  }
  await run(onDisk, ["land"]);
  for (const agent of agents) {
    const { stdout, stderr } = await run(agent, ["show", "0", "--state", tempDir()]);
    assert.match(stdout, /landed/, stderr);
    if (agent.name === "none") continue;
    agentCommit(agent, { [`${agent.name}.txt`]: "mine\n" });
    await runJson(agent, ["submit", "--verify-cmd", "true"]);
    agentCommit(agent, { [agent.name]: `mine\n${SHARED_FILE}new\n` });
    await runJson(agent, ["submit"], 1);
    assert.equal(git(agent.dir, "diff", "--name-only", "--diff-filter=U"), agent.name);
    git(agent.dir, "fsck", "--no-dangling");
  }
}

// Up to fifteen scenarios in one, so with a longer limit than one has.
test("every kind of clone lands, shows and submits with a long queue over protocols 0 and 2", {
  timeout: 450_000,
}, async () => {
  // Side by side, since much of the time is spent waiting for round trips.
  const failures = await Promise.all(
    Object.entries(SERVERS).map(([name, serve]) =>
      everyClone(serve, size(QUICK_KINDS[name], KINDS), queueLength(name)).then(
        () => "",
        (error) => `${name}: ${error.stack}\n`,
      )
    ),
  );
  assert.equal(failures.join(""), "");
});
