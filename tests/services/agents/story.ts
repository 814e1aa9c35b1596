/**
 * One agent program works on a C project, whose origin takes only the key of an ssh agent. agents.test.ts starts this
 * file in isolation, with the program's name.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { until } from "../../e2e/harness/scenario.ts";
import { startSshd } from "../../helpers/git-servers.ts";
import { commit, git, write } from "../../helpers/git.ts";
import { serveModel } from "./model.ts";
import { PROGRAMS, trustHooks } from "./programs.ts";

const routes = fs.readFileSync("/proc/net/route", "utf8").trim().split("\n").slice(1);
assert.deepEqual([process.env.HOME, routes], ["/home/agent", []], "this runs only in isolation");

const name = process.argv[2];
const program = PROGRAMS[name];
const home = process.env.HOME;
const [origin, clone, repo] = ["origin.git", "clone", "task"].map((folder) => join(home, folder));
const env = { ...process.env, SSH_AUTH_SOCK: "/tmp/ssh-agent" };

async function shell(cwd, script) {
  const [status] = await once(spawn("sh", ["-ec", script], { cwd, env, stdio: "inherit" }), "exit");
  assert.equal(status, 0, script);
}

async function setUpProject() {
  const { port, key, knownHosts } = await startSshd();
  write(home, ".ssh/known_hosts", fs.readFileSync(knownHosts));
  write(home, ".gitconfig", "[user]\nname = Ada\nemail = ada@example.com\n");
  git(home, "init", "-q", "-b", "main", clone);
  commit(clone, "Start", {
    // The story decides when the broken task is refused.
    Makefile: `test:\n\t@while test -e ${home}/hold; do sleep 0.1; done; cc -o app *.c && ./app\n`,
    "main.c": "int main(void) { return 0; }\n",
    ".gitignore": "app\n",
  });
  git(home, "clone", "-q", "--bare", clone, origin);
  await shell(
    clone,
    `ssh-agent -a "$SSH_AUTH_SOCK" >/dev/null; ssh-add -q ${key}
    git remote add origin ssh://127.0.0.1:${port}${origin}; git fetch -q
    agentq init; agentq submit -m "Set up agentq"
    git worktree add -q -b task ${repo} origin/main`,
  );
}

/** The shell blocks under the program's heading in the manual. */
function recipe() {
  const page = fs.readFileSync(
    join(import.meta.dirname, "../../../docs/guides/where-agents-run.md"),
    "utf8",
  );
  const section = page.split(/\n#{2,3} /).find((text) => text.startsWith(`${name}\n`));
  return [...section.matchAll(/^```sh\n([^]*?)^```/gm)].map(([, block]) => block).join("");
}

/** The newest request to the model, which holds the whole conversation. */
let request = "";
const notices = () => request.match(/agentq: task \d+ \S+Add two\S+ did not land/g) ?? [];

function resultIn(newest) {
  request = JSON.stringify(newest);
  return program.dialect.resultIn(newest);
}

const run = (command, more = {}) => ({ tool: "shell", input: { command, ...more } });

/** Calls an MCP tool, and returns its document. */
async function* call(tool, input = {}) {
  const text = yield { tool, input: { repo, ...input } };
  return JSON.parse(/\{"schema".*\}/.exec(text)?.[0] ?? assert.fail(text));
}

async function* submit(message) {
  const result = yield* call("submit", { message, background: true });
  assert.ifError(result.error);
  return result;
}

async function* waitForAll() {
  for (;;) {
    const document = yield* call("wait");
    if (document.outcome !== "queued") return document;
  }
}

/** On a slow machine the hook is also due earlier, for the failure that is not yet confirmed. */
function isRefusalDue() {
  const { tickets } = JSON.parse(fs.readFileSync(join(clone, ".git/agentq-tasks/t3.json"), "utf8"));
  const due = fs.statSync(join(clone, ".git/worktrees/task/agentq-due"), { throwIfNoEntry: false });
  return tickets.at(-1).reason !== null && due?.mtimeMs === 1000;
}

/** The loop that AGENTS.md teaches. */
async function* script(prompt) {
  assert.ok(
    prompt.includes("Do not push to the shared branch"),
    "the program has not read the instructions",
  );
  if (program.hasPlaceholders) {
    yield run("until test -e finished; do sleep 1; done", { run_in_background: true });
    await until("the sandbox's placeholders", () => fs.existsSync(join(repo, ".bashrc")));
  }
  yield run("echo 'int one(void) { return 1; }' | tee one.c");
  yield* submit("Add one");
  yield run("echo 'int two(void) { return typo; }' | tee two.c");
  write(home, "hold", "");
  assert.equal((yield* submit("Add two")).outcome, "queued");
  yield run("echo 'The next task is unfinished.' | tee draft.txt");
  assert.deepEqual(notices(), []);
  fs.rmSync(join(home, "hold"));
  await until("the refusal", isRefusalDue);
  yield run("echo 'Any tool brings the notice.'");
  assert.equal(notices().length, 1);
  assert.ok(!request.includes("undeclared"), "the notice holds the check's output");
  const [, task] = /agentq reopen (\d+)/.exec(request.slice(request.indexOf(notices()[0])));
  assert.ifError((yield* call("reopen", { task })).error);
  yield run("sed -i s/typo/2/ two.c");
  yield* submit();
  assert.deepEqual((yield* waitForAll()).unsubmitted.files, ["draft.txt"]);
  assert.equal((yield* call("wait", { leaveUnsubmitted: true })).outcome, "done");
  assert.match(yield run("cat draft.txt"), /unfinished/);
  assert.equal(fs.existsSync(join(repo, ".bashrc")), program.hasPlaceholders === true);
  assert.equal(notices().length, 1);
  write(repo, "finished", "");
}

await setUpProject();
const start = git(origin, "rev-parse", "main");
const model = await serveModel({ ...program.dialect, resultIn }, script);
const settings = program.settings(model.url);
Object.assign(env, settings.env);
for (const [path, text] of Object.entries(settings.files)) write(home, path, text);
await shell(repo, `agentq hook --install ${program.hookName}`);
if (name === "Codex") await trustHooks(repo, env);
await shell(repo, recipe());
assert.ok(model.isDone, "the program ended before the script");
assert.equal(
  git(origin, "log", "--reverse", "--format=%s", "--name-status", `${start}..main`),
  "Add one\n\nA\tone.c\nAdd two\n\nA\ttwo.c",
);
process.exit(0);
