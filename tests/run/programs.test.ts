/** What `run` reads from the recorded output of each agent program. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { commandsOf } from "../../src/run/agent/programs/commands.ts";
import { namedProgram } from "../../src/run/agent/programs/mod.ts";
import { redactorFor } from "../../src/secrets/redactor.ts";
import { commit, git, makeRepo, tempDir, write } from "../helpers/git.ts";
import { recording, RESET } from "./recordings/mod.ts";

const SECRET = "a-made-up-password";
const SUMMARY = "Added new.txt.\n\n- Ran `make test`: it passes.\n- Nothing else changed.";

function begin(program, clone: string, more = {}, args = []) {
  let log = "";
  const redact = redactorFor([SECRET]);
  const session = namedProgram({ program, args }).begin({
    job: { tip: null, round: { cause: "job" }, pause: null, stop: null },
    ...{ clone, env: {}, checks: ["make test"], localFiles: [], redact },
    show: (chunk) => void (log += Buffer.from(chunk)),
    shown: () => redact(log).trim(),
    ...more,
  });
  return { session, log: () => log };
}

async function replay(program: string, name: string, edit = (text: string) => text) {
  const { status, stdout, stderr, session: sessionFile } = recording(program, name);
  const home = tempDir();
  fs.mkdirSync(join(home, ".git"));
  const probe = recording("codex", "sandbox-probe");
  const script =
    `[ $1 = sandbox ] || exec echo 9.8.7; echo '${probe.stderr}'; exit ${probe.status}`;
  fs.writeFileSync(join(home, program), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const [, thread] = /"thread_id":"(.*?)"/.exec(stdout) ?? [];
  if (thread) write(home, `sessions/2027/01/08/rollout-time-${thread}.jsonl`, edit(sessionFile));
  const env = { CODEX_HOME: home, PATH: `${home}:/usr/bin:/bin` };
  const { session, log } = begin(program, home, { env });
  const bytes = Buffer.from(edit(stdout).replaceAll("/job/clone", home));
  const size = bytes.length > 100_000 ? 65_536 : 7;
  for (let at = 0; at < bytes.length; at += size) {
    session.read(bytes.subarray(at, at + size), "stdout");
  }
  session.read(Buffer.from(stderr), "stderr");
  const failure = {
    kind: "failed",
    reason: stdout,
    publicReason: `exit status ${status}`,
    how: "exit",
  };
  return { ...await session.end(status === 0 ? { kind: "done" } : failure, status), log: log() };
}

/** The recorded model was not asked for the line that ends a whole reply. */
const withEnd = (text: string): string => text.replace("else changed.", "$&\\nEND-OF-REPLY");

for (
  const [program, name, kind, words, resetsAt] of [
    ["claude", "success-near-limit", "done"],
    ["claude", "limit", "limit", /./, null],
    ["claude", "limit-subscription", "limit", /limit/, RESET * 1000],
    ["claude", "bad-login", "login", /./],
    ["claude", "no-login", "login", /Not logged in/],
    ["claude", "no-credit", "login", /no credit: Credit balance/],
    ["claude", "billing", "login", /no credit: .*402/],
    ["claude", "monthly-limit", "login", /no credit: .*regain access/],
    ["claude", "revoked-token", "login", /^Failed to .* revoked/],
    ["claude", "expired-bedrock", "login", /^AWS authentication/],
    ["claude", "no-model", "login", /cannot find its model/],
    ["claude", "overload", "limit", /529/, null],
    ["claude", "offline", "limit", /Connection dropped/, null],
    ["claude", "max-budget", "final", /maximum budget/],
    ["claude", "max-turns", "final", /maximum number of turns/],
    ["claude", "bad-request", "certain", /400/],
    ["claude", "server-error", "certain", /500/],
    ["claude", "cut-off", "certain", /token/],
    ["claude", "bad-flag", "exit", /unknown option/],
    ["codex", "success", "done"],
    ["codex", "limit", "limit", /429/, null],
    ["codex", "limit-usage", "limit", /You’ve hit/, RESET * 1000],
    ["codex", "limit-in-stream", "limit", /rate limit/, null],
    ["codex", "overload", "limit", /at capacity/, null],
    ["codex", "unavailable", "limit", /503/, null],
    ["codex", "no-credit", "limit", /Quota/, null],
    ["codex", "bad-login", "login", /Incorrect API key/],
    ["codex", "expired-login", "login", /^Your access token/],
    ["codex", "no-sandbox", "login", /--sandbox danger-full-access.*: bwrap: /],
    ["codex", "no-sandbox-patch", "login", /--sandbox danger-full-access.*: bwrap: /],
    ["codex", "server-error", "exit", /^exit status 1: ./],
    ["codex", "offline", "exit", /disconnected/],
    ["gemini", "limit", "limit", /exhausted/, null],
    ["gemini", "overload", "limit", /overloaded/, null],
    ["gemini", "bad-login", "login", /API key/],
    ["gemini", "bad-login-401", "login", /./],
    ["gemini", "revoked-key", "login", /leaked/],
    ["gemini", "no-login", "login", /GEMINI_API_KEY/],
    ["gemini", "max-turns", "final", /max session turns/],
    ["gemini", "bad-request", "certain", /^exit status 144: ./],
    ["gemini", "server-error", "exit", /Internal error/],
    ["gemini", "cut-off", "exit", /without a finish reason/],
    ["gemini", "cut-off-after-tool", "certain", /cut off/],
  ]
) {
  test(`${program}: ${name} ends as ${kind}`, async () => {
    const { outcome } = await replay(program, name);
    assert.deepEqual([outcome.how ?? outcome.kind, outcome.resetsAt], [kind, resetsAt]);
    if (words) assert.match([outcome.problem, outcome.reason].filter(Boolean).join(": "), words);
    if (outcome.kind !== "failed") return;
    assert.match(outcome.publicReason, /^(exit status \d+|gemini has not finished)$/);
  });
}

test("a server's error may hide an outage only if the start has cost nothing", async () => {
  const free = (text) => text.replace(/(?<="total_cost_usd":)[\d.]+/, "0");
  assert.equal((await replay("claude", "server-error", free)).outcome.how, "exit");
});

test("each simple command of a check gets a rule, and a bare task runner no arguments", () => {
  const rules = (check) =>
    commandsOf([check]).map(({ text, takesArguments }) => text + (takesArguments ? " *" : ""));
  for (
    const [check, ...expected] of [
      ["npm run lint && npm test", "npm run lint *", "npm test *"],
      ["(cd 'a b' && pytest $AGENTQ_FAILED >log 2>&1)", "cd 'a b' *", "pytest *"],
      ["for p in a b; do\n go vet ./$p\ndone", "go vet ./$p *"],
      ["go test $(go list ./...)", "go test $(go list ./...) *", "go list ./... *"],
      ["echo 'a && npm publish'", "echo 'a && npm publish' *"],
      ["make -j 4 && make -C api && make test", "make -j 4", "make -C api", "make test *"],
      ["CI=1 bundle exec rake; yarn", "CI=1 bundle exec rake", "yarn"],
      ["echo 'open"],
    ]
  ) assert.deepEqual(rules(check), expected);
});

test("a denial names a rule only if one is missing", async () => {
  const { allowRules } = await replay(
    "claude",
    "denied-kinds",
    (text) => text.replaceAll("npm test", "make test"),
  );
  assert.deepEqual(
    allowRules,
    ["node --test test/a b.js", "npm publish", "npm install"]
      .map((command) => `"Bash(${command})" in permissions.allow of .claude/settings.json`),
  );
});

test("the user's approval mode replaces Gemini's", () => {
  const line = (...args) => begin("gemini", makeRepo(), {}, args).session.argv.join(" ");
  assert.match(line(), /agentq-gemini.*auto_edit/);
  assert.match(line("--approval-mode", "default"), /agentq-gemini(?!.*auto_edit)/);
  for (const flag of ["-y", "--yolo", "--approval-mode=yolo"]) {
    assert.doesNotMatch(line(flag), /agentq-gemini|auto_edit/);
  }
});

test("a start has a readable log, a summary, a cost and its denied tools", async () => {
  const done = { outcome: { kind: "done" }, summary: SUMMARY };
  assert.deepEqual(await replay("claude", "denied"), {
    ...{ ...done, costUsd: 0.024, deniedTools: ["Bash: ./wide.sh", "Bash: touch x"] },
    log: `Write: new.txt\nBash: ./wide.sh\nBash: touch x\n${SUMMARY}\n`,
  });
  assert.deepEqual(await replay("codex", "denied"), {
    ...done,
    log:
      `file_change: new.txt\ntool_call: exec_command\ncommand_execution: /bin/bash -lc 'echo x > ~/outside'\n${SUMMARY}\n`,
  });
  const calls = ["run_shell_command: ./wide.sh", "run_shell_command: rm c.txt"];
  assert.deepEqual(await replay("gemini", "denied", withEnd), {
    ...{ ...done, deniedTools: calls },
    allowRules: ["./wide.sh", "rm c.txt"].map((command) =>
      `{ toolName = "run_shell_command", commandPrefix = "${command}", decision = "allow", priority = 2 } in the list rule of .gemini/policies/allow.toml`
    ),
    log: `I will add the file.\nwrite_file: new.txt\n${calls.join("\n")}\n${SUMMARY}\n`,
  });
});

test("codex's spending limits and unknown model stop the run", async () => {
  for (
    const [name, problem] of [
      ...["api_key", "project", "organization", "gateway"]
        .map((scope) => [`${scope}_spend_limit_exceeded`, "the agent has no credit"]),
      ["model_not_found", "the agent cannot find its model"],
    ]
  ) {
    const rename = (text) => text.replace("usage_limit_exceeded", name);
    const { outcome } = await replay("codex", "no-credit", rename);
    assert.deepEqual([outcome.kind, outcome.problem], ["login", problem]);
  }
});

test("codex stops the run if its profile lets it edit nothing", async () => {
  const readOnly = (text) =>
    text.replace('"status":"failed"', '"status":"completed"').replace(
      '"sandbox_policy":{"type":"workspace-write"',
      '"active_permission_profile":{"id":"mine"},"sandbox_policy":{"type":"read-only"',
    );
  const { outcome } = await replay("codex", "no-sandbox", readOnly);
  assert.deepEqual([outcome.kind, outcome.reason], ["login", "the profile mine is read-only"]);
});

test("only the owner's own permission profile replaces the sandbox of codex", () => {
  const [SANDBOX, MINE] = ['sandbox_mode="workspace-write"', 'default_permissions="mine"'];
  function settings(own: string, project = "", words = []): string[] {
    const [home, clone] = [tempDir(), tempDir()];
    write(home, "config.toml", own);
    write(home, "night.config.toml", 'default_permissions = "night"');
    write(clone, ".codex/config.toml", project);
    const { argv } = begin("codex", clone, { env: { CODEX_HOME: home } }, words).session;
    return argv.slice(0, argv.length - words.length)
      .filter((word) => /^(sandbox_mode|default_permissions)=/.test(word));
  }
  const WIDE = "permissions.mine.network.enabled = true";
  for (
    const [expected, own, project, words] of [
      [SANDBOX, ""],
      [SANDBOX, 'default_permissions = ":danger-full-access"'],
      [SANDBOX, "", `${MINE}\n${WIDE}`],
      [MINE, MINE],
      [MINE, `\ufeffsize = 9223372036854775807\n${MINE}`],
      [MINE, MINE, 'sandbox_mode = "danger-full-access"'],
      [MINE, MINE, 'default_permissions = ":danger-full-access"'],
      [MINE, MINE, "", ["--model", "a-small-one", "-p", "other"]],
      ['default_permissions="night"', MINE, "", ["--profile=night"]],
      ['default_permissions="night"', "", "", ["-p", "night"]],
      [SANDBOX, MINE, "", ["-c", "sandbox_mode=read-only"]],
      [SANDBOX, MINE, WIDE, ["--sandbox", "read-only"]],
      [SANDBOX, MINE, WIDE, ["-c", MINE]],
      [SANDBOX, MINE, "", ["--ignore-user-config"]],
    ]
  ) assert.deepEqual(settings(own, project, words), [expected], `${own} ${project} ${words}`);
  for (const project of [WIDE, "[permissions"]) {
    assert.throws(() => settings(MINE, project), {
      code: "command-not-started",
      hint: /add `-c 'default_permissions="mine"'` after `--`/,
    });
  }
});

test("output in another form is a failure that names the version", async () => {
  for (
    const [program, name, edit] of [
      ["claude", "denied", (text) => text.replace("is_error", "failed")],
      ["claude", "denied", (text) => text.replace("total_cost_usd", "cost")],
      ["claude", "limit", (text) => text.replace("is_error", "failed")],
      ["claude", "denied", () => "Done.\n"],
      ["codex", "success", (text) => text.replace("turn.completed", "turn.ended")],
      ["codex", "success", () => ""],
      ["gemini", "success", (text) => withEnd(text).replaceAll('"success"', '"ok"')],
    ]
  ) {
    const { outcome } = await replay(program, name, edit);
    assert.deepEqual([outcome.kind, outcome.how], ["failed", "certain"]);
    assert.match(outcome.reason, new RegExp(`^${program} 9\\.8\\.7 gave no result`));
  }
});

test("what is stored is redacted and bounded, and a huge line is skipped", async () => {
  const long = `${SECRET} `.repeat(9000);
  const denials = Array.from({ length: 30 }, (_, index) => ({
    tool_name: "Bash",
    tool_input: { command: `${index} ${long.slice(0, 5000)}` },
  }));
  const lines = [
    { type: "user", text: "x".repeat(9_000_000) },
    { type: "assistant", message: { content: [{ text: long }] } },
    {
      type: "result",
      is_error: true,
      result: long,
      total_cost_usd: 1,
      permission_denials: denials,
    },
  ];
  const { log, ...report } = await replay(
    "claude",
    "limit",
    () => lines.map((line) => JSON.stringify(line)).join("\n"),
  );
  assert.match(log, /^\(a line of output was too long to read\)\n/);
  assert.doesNotMatch(JSON.stringify(report), /made-up|password/);
  assert.ok(report.summary.length <= 8000 && report.outcome.reason.length <= 2000);
  assert.equal(report.deniedTools.filter((call) => call.length <= 200).length, 20);
});

test("settings that a program would skip stop the run, and are named", () => {
  for (
    const [program, path, text] of [
      ["claude", ".claude/settings.json", "{"],
      ["claude", ".claude/settings.json", '{"permissions": {"deny": "Bash"}}'],
      ["claude", ".claude/settings.local.json", "{"],
      ["claude", ".mcp.json", ""],
      ["gemini", ".gemini/policies/team.toml", "[[rule]"],
      ["gemini", ".gemini/policies/team.toml", '[[rule]]\ndecision = "never"\npriority = 1'],
    ]
  ) {
    const clone = makeRepo();
    write(clone, path, text);
    assert.throws(
      () => begin(program, clone),
      (error) => error.code === "command-not-started" && error.message.includes(path),
    );
  }
});

test("a program does not start again on settings that the job has changed", () => {
  const SETTINGS = ".claude/settings.json";
  const WIDE = '{"permissions": {"allow": ["Bash"]}}';
  function wordsAfter(change: (clone: string) => unknown, localFiles = []): string | undefined {
    const clone = makeRepo();
    fs.symlinkSync("servers.json", join(clone, ".mcp.json"));
    git(clone, "add", ".mcp.json");
    commit(clone, "Start", {
      [SETTINGS]: "{}",
      "servers.json": "{}",
      ".gitignore": "*.pyc\n.codex\n",
      ".claude/hooks/a.py": "",
    });
    const job = {
      tip: git(clone, "rev-parse", "HEAD"),
      round: { cause: "job" },
      pause: { kind: "limit" },
    };
    change(clone);
    const [refused] = ["claude", "codex"].map((name) =>
      begin(name, clone, { job, localFiles }).session.outcome
    ).filter(Boolean);
    return refused && /changed: (.*)\. Restore/.exec(refused.words)[1];
  }
  assert.equal(wordsAfter((clone) => write(clone, SETTINGS, "{ }")), undefined);
  assert.equal(wordsAfter((clone) => write(clone, SETTINGS, WIDE)), SETTINGS);
  const local = ".claude/settings.local.json";
  assert.equal(wordsAfter((clone) => write(clone, local, WIDE)), local);
  const command = ".claude/commands/review.md";
  for (
    const [front, words] of [
      ["", undefined],
      ["---\ndescription: Review: all\n  of it\nargument-hint: [a] [b]\n---\n", undefined],
      ["---\r\ndescription: Review\r\nallowed-tools: Bash\r\n---\r\n", command],
      ["---\nhooks:\n  Stop: []\n", command],
    ]
  ) assert.equal(wordsAfter((clone) => write(clone, command, `${front}Review it.\n`)), words);
  assert.equal(wordsAfter((clone) => commit(clone, "Widen", { [SETTINGS]: WIDE })), SETTINGS);
  assert.equal(wordsAfter((clone) => fs.rmSync(join(clone, SETTINGS))), SETTINGS);
  assert.equal(wordsAfter((clone) => write(clone, "servers.json", WIDE)), "servers.json");
  const ignored = ".codex/config.toml";
  assert.equal(wordsAfter((clone) => write(clone, ignored, "")), ignored);
  assert.equal(wordsAfter((clone) => write(clone, ignored, ""), [ignored]), undefined);
  assert.equal(wordsAfter((clone) => write(clone, ".claude/hooks/a.pyc", "")), undefined);
  assert.equal(wordsAfter((clone) => write(clone, ".claude/rules/style.md", "")), undefined);
});
