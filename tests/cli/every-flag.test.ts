/** Every flag that is not argvOnly can also be set in the environment and in git config. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { commandHelp } from "../../cli/args/help.ts";
import { environmentName } from "../../cli/args/settings.ts";
import { COMMANDS } from "../../cli/specs/table.ts";
import { RUN_SETTINGS } from "../../src/platform/process/run-settings.ts";
import { commit, git, gitEnv, makeRepo, tempDir } from "../helpers/git.ts";
import { CLI_ARGUMENTS, CLI_PROGRAM } from "../helpers/cli.ts";

const LONG = { timeout: 120_000 };

/** Returns a function that runs agentq in `cwd`, with extra environment variables. */
function runner(cwd: string) {
  const state = tempDir();
  return (args: readonly string[], env: Record<string, string> = {}, input = "") => {
    const ran = spawnSync(CLI_PROGRAM, [...CLI_ARGUMENTS, ...args], {
      cwd,
      env: { ...process.env, ...gitEnv(), AGENTQ_STATE: state, ...env },
      input,
      encoding: "utf8",
    });
    return { code: ran.status, out: ran.stdout.trimEnd(), err: ran.stderr };
  };
}

test("exactly the listed flags are command-line only, and help says so", () => {
  const only = COMMANDS.flatMap(({ path, flags = [] }) =>
    flags.filter((flag) => flag.argvOnly).map(({ name }) => `${path.join(" ")} --${name}`)
  );
  assert.deepEqual(only.sort(), [
    "abandon --keep-above",
    "abandon --key",
    "abandon --with-above",
    "approve --key",
    "approve --yes",
    "cancel --key",
    "cancel --reason",
    "clone --depth",
    "commit --amend",
    "commit --drop",
    "commit --message",
    "commit --no-verify",
    "diff --outgoing",
    "diff --stat",
    "flush --drop",
    "flush --force",
    "hook --install",
    "hook --project",
    "hook --uninstall",
    "hook --wait",
    "hook --wake",
    "init --apply",
    "init --clean",
    "init --hook",
    "init --only",
    "init --try",
    "init --upgrade",
    "init --workflow",
    "land --label",
    "log --follow",
    "log --open",
    "log --since",
    "log --tasks",
    "merge-tree --by-name",
    "merge-tree --stdin",
    "pause --allow-urgent",
    "purge --apply",
    "queue ack --lease",
    "queue cancel --running",
    "queue enqueue --accept",
    "queue enqueue --delay",
    "queue enqueue --id",
    "queue fail --lease",
    "queue failed retry --all",
    "queue failed retry --note",
    "queue requeue --delay",
    "queue requeue --lease",
    "queue wait --fail-on-dead-letters",
    "queue work --fail-on-dead-letters",
    "queue work --fail-status",
    "queue work --pause-status",
    "reopen --abort",
    "reopen --carry",
    "reopen --key",
    "reopen --next",
    "reopen --revive",
    "reopen --take-over",
    "reopen --with",
    "resume --accept-tip",
    "revert --accept",
    "revert --allow-protected",
    "revert --key",
    "revert --message",
    "revert --replace",
    "revert --revive",
    "revert --urgent",
    "run --agent",
    "run --all",
    "run --dry-run",
    "run --fail-on-dead-letters",
    "run --fail-status",
    "run --from",
    "run --job-heading",
    "run --pause-status",
    "run --status",
    "scrub --accept",
    "self-test --origin",
    "show --key",
    "stats --since",
    "status --check",
    "status --key",
    "status --watch",
    "status --worktrees",
    "store init --resume-after-inspection",
    "store unlock --i-have-checked",
    "store unlock --owner-token",
    "submit --accept",
    "submit --after",
    "submit --allow-protected",
    "submit --flatten",
    "submit --include",
    "submit --merge",
    "submit --message",
    "submit --no-verify",
    "submit --pr",
    "submit --replace",
    "submit --restore",
    "submit --urgent",
    "sync --abort",
    "sync --discard",
    "sync --set-aside",
    "try --accept",
    "try --allow-protected",
    "wait --all",
    "wait --key",
    "wait --leave-unsubmitted",
    "warm --background",
    "warm --checks",
    "warm --dry-run",
    "warm --here",
  ]);
  const enqueue = COMMANDS.find(({ path }) => path.join(" ") === "queue enqueue")!;
  assert.match(commandHelp(enqueue), /only on the command line: --id, --delay, --accept\.\n/);
});

test("every name in RUN_SETTINGS is the environment variable of a flag", () => {
  const settable = new Set(
    COMMANDS.flatMap(({ flags = [] }) => flags.filter((flag) => !flag.argvOnly))
      .map(({ name }) => environmentName(name)),
  );
  assert.deepEqual(RUN_SETTINGS.filter((name) => !settable.has(name)), []);
});

test("queue commands take their flags from the environment", LONG, () => {
  const run = runner(tempDir());
  run(["queue", "create", "jobs"]);
  const lines = run(["queue", "enqueue", "jobs"], { AGENTQ_LINES: "1" }, "a\nb\nc\n").out;
  assert.equal(lines.split("\n").length, 3);
  const taken = run(["queue", "dequeue", "jobs"], { AGENTQ_COUNT: "2", AGENTQ_RECEIPT: "yes" }).out;
  const messages = taken.split("\n").map((line) => JSON.parse(line));
  assert.equal(messages.length, 2);
  assert.equal(typeof messages[0].lease, "string");
  assert.equal(run(["queue", "recover", "jobs"], { AGENTQ_STALE: "" }).out, "0");
  assert.equal(run(["queue", "recover", "jobs"], { AGENTQ_STALE: "0" }).out, "2");
  assert.equal(run(["queue", "wait", "jobs"], { AGENTQ_TIMEOUT: "0.1" }).code, 3);
  assert.equal(run(["queue", "status"], { AGENTQ_ALL: "1" }).code, 0);
  const { id } = JSON.parse(run(["queue", "dequeue", "jobs"]).out);
  run(["queue", "fail", "jobs", id], { AGENTQ_REASON: "because" });
  const failed = run(["queue", "failed", "show", "jobs", id]).out;
  assert.equal(JSON.parse(failed).reason, "because");
  const prometheus = run(["queue", "metrics"], { AGENTQ_PROMETHEUS: "on" }).out;
  assert.match(prometheus, /^# /m);
  // --id and --lease, which identify a message or a delivery, ignore the environment.
  run(["queue", "clear", "jobs"]);
  assert.notEqual(run(["queue", "enqueue", "jobs", "d"], { AGENTQ_ID: "x1" }).out, "x1");
  const one = JSON.parse(run(["queue", "dequeue", "jobs"], { AGENTQ_LEASE: "60" }).out);
  assert.equal(run(["queue", "ack", "jobs", one.id], { AGENTQ_LEASE: "60" }).code, 0);
  const bad = run(["queue", "dequeue", "jobs"], { AGENTQ_COUNT: "none" });
  assert.equal(bad.code, 64);
  assert.match(bad.err, /AGENTQ_COUNT: "none" is not a whole number/);
});

test("queue work does not pass its per-run settings to the command", LONG, () => {
  const run = runner(tempDir());
  run(["queue", "create", "jobs"]);
  run(["queue", "enqueue", "jobs", "x"]);
  const { code, out, err } = run(["queue", "work", "jobs", "--quiet", "--", "env"], {
    AGENTQ_UNTIL_EMPTY: "1",
    AGENTQ_LEASE: "20",
    AGENTQ_MAX_ATTEMPTS: "2",
    AGENTQ_COUNT: "7",
  });
  assert.equal(code, 0, err);
  const told = out.split("\n").map((line) => line.replace(/=.*/, ""))
    .filter((name) => /^AGENTQ_(?!TEST_)/.test(name)).sort();
  assert.deepEqual(told, [
    "AGENTQ_ATTEMPT",
    "AGENTQ_MAX_ATTEMPTS",
    "AGENTQ_MESSAGE_ID",
    "AGENTQ_QUEUE",
    "AGENTQ_STATE",
  ]);
});

test("landing commands take their flags from environment and config", LONG, () => {
  const origin = tempDir();
  git(origin, "init", "-q", "--bare", "-b", "main", ".");
  const seed = makeRepo();
  commit(seed, "base", { "a.txt": "a\n", "b c.txt": "b\n", "é.txt": "e\n" });
  git(seed, "push", "-q", origin, "main");
  const clone = join(tempDir(), "clone");
  git(seed, "clone", "-q", origin, clone);
  const run = runner(clone);
  const queued = () => git(origin, "log", "-1", "--format=%B", "refs/weave/main/queue");

  commit(clone, "one", { "one.txt": "1\n" });
  const submit = ["submit", "--no-wait", "--json"];
  assert.equal(JSON.parse(run(submit, { AGENTQ_DROP: "a.txt\nb c.txt\n" }).out).ticket, 0);
  assert.match(queued(), /"a\.txt"/);
  assert.match(queued(), /"b c\.txt"/);
  assert.equal(JSON.parse(run(submit).out).ticket, 0);
  git(clone, "config", "--add", "agentq.drop", "é.txt");
  git(clone, "config", "--add", "agentq.drop", "b c.txt");
  assert.equal(JSON.parse(run(submit, { AGENTQ_AGAIN: "1" }).out).ticket, 1);
  assert.match(queued(), /"é\.txt"/);
  assert.match(queued(), /"b c\.txt"/);
  git(clone, "config", "agentq.max", "1");
  assert.equal(run(["land", "--json"]).out.split("\n").length, 1);
  assert.equal(run(["log", "--json"], { AGENTQ_NUMBER: "0" }).out, "");

  git(clone, "config", "agentq.reason", "by config");
  assert.equal(JSON.parse(run(["pause", "--json"]).out).paused.reason, "by config");
  const by = JSON.parse(run(["pause", "--json"], { AGENTQ_REASON: "by environment" }).out);
  assert.equal(by.paused.reason, "by environment");
  const refused = run(["resume", "--json"], { AGENTQ_ACCEPT_TIP: "nonsense" });
  assert.equal(refused.code, 0, refused.out);
  git(clone, "config", "--unset-all", "agentq.drop");
  git(clone, "config", "agentq.create-branch", "true");
  commit(clone, "two", { "two.txt": "2\n" });
  assert.equal(run([...submit, "--branch", "new"]).code, 0);
  git(clone, "config", "agentq.create-branch", "perhaps");
  const bad = run([...submit, "--branch", "newer"]);
  assert.equal(bad.code, 64);
  assert.match(bad.out, /git config agentq\.create-branch: \\"perhaps\\"/);
});

test("a check does not inherit the lander's per-run settings", LONG, () => {
  const origin = tempDir();
  git(origin, "init", "-q", "--bare", "-b", "main", ".");
  const seed = makeRepo();
  commit(seed, "base", { "a.txt": "a\n" });
  git(seed, "push", "-q", origin, "main");
  const clone = join(tempDir(), "clone");
  git(seed, "clone", "-q", origin, clone);
  commit(clone, "one", { "one.txt": "1\n" });
  const seen = join(tempDir(), "seen");
  const { code, err } = runner(clone)(["submit", "--verify-cmd", `env >${seen}`], {
    AGENTQ_DROP: "x",
    AGENTQ_AGAIN: "1",
    AGENTQ_MAX: "3",
  });
  assert.equal(code, 0, err);
  const names = spawnSync("sed", ["s/=.*//", seen], { encoding: "utf8" }).stdout.split("\n");
  assert.ok(names.includes("AGENTQ_TICKET"));
  assert.deepEqual(names.filter((name) => RUN_SETTINGS.includes(name)), []);
});

test("demo ignores AGENTQ_* settings in the environment", LONG, () => {
  const { code, out } = runner(tempDir())(["demo", "--json"], {
    AGENTQ_NO_WAIT: "1",
    AGENTQ_CANDIDATE: "nothing",
    AGENTQ_BRANCH: "none",
    AGENTQ_MAX: "1",
  });
  assert.equal(code, 0, out);
  assert.equal(JSON.parse(out).good, true);
});

test("every command but demo lists --recover-stale, and submit accepts it", () => {
  const run = runner(makeRepo());
  // Most commands have nothing to do here, so only their help is checked.
  for (const { path } of COMMANDS) {
    if (path[0] === "demo") continue;
    assert.match(
      commandHelp(COMMANDS.find((one) => one.path === path)!),
      /^ {2}--recover-stale /m,
    );
  }
  assert.doesNotMatch(run(["submit", "--recover-stale"]).err, /unknown option/);
});

test("--version prints JSON with --json in any position or with AGENTQ_JSON", () => {
  const run = runner(tempDir());
  const plain = run(["--version"]).out;
  const document = run(["--version", "--json"]).out;
  assert.deepEqual(JSON.parse(document), {
    schema: "agentq.version/1",
    version: plain.replace("agentq ", ""),
  });
  assert.equal(run(["--json", "--version"]).out, document);
  assert.equal(run(["-V", "--json"]).out, document);
  assert.equal(run(["--version"], { AGENTQ_JSON: "1" }).out, document);
  assert.equal(run(["--version"], { AGENTQ_JSON: "0" }).out, plain);
});

test("global git config applies outside a clone, and a key without a value is true", LONG, () => {
  const dir = tempDir();
  const run = runner(dir);
  const file = join(dir, "config");
  const with_ = (text: string) => {
    writeFileSync(file, text);
    return { GIT_CONFIG_GLOBAL: file, GIT_CONFIG_NOSYSTEM: "1" };
  };
  const backend = `[agentq]\n\tbackend = sqlite:${join(dir, "q.db")}\n`;
  assert.equal(run(["queue", "create", "jobs"], with_(backend)).code, 0);
  assert.ok(existsSync(join(dir, "q.db")));
  const isJson = (text: string) =>
    run(["queue", "ls"], with_(`${backend}\t${text}\n`)).out.startsWith("{");
  assert.deepEqual(["json", "json = true", "json =", "json = off"].map(isJson), [
    true,
    true,
    false,
    false,
  ]);
});
