/** What `run` reads from the recorded output of each agent program. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { namedProgram } from "../../src/run/agent/programs/mod.ts";
import { redactorFor } from "../../src/secrets/redactor.ts";
import { commit, git, makeRepo, tempDir, write } from "../helpers/git.ts";
import { recording, RESET } from "./recordings/mod.ts";

const SECRET = "a-made-up-password";
const SUMMARY = "Added new.txt.\n\n- Ran `make test`: it passes.\n- Nothing else changed.";

function begin(program, clone: string, more = {}) {
  let log = "";
  const redact = redactorFor([SECRET]);
  const session = namedProgram({ program }).begin({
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
  fs.writeFileSync(join(home, program), "#!/bin/sh\necho 9.8.7\n", { mode: 0o755 });
  const [, thread] = /"thread_id":"(.*?)"/.exec(stdout) ?? [];
  if (thread) write(home, `sessions/2027/01/08/rollout-time-${thread}.jsonl`, sessionFile);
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
    ["claude", "server-error", "failed", /500/],
    ["claude", "cut-off", "failed", /token/],
    ["claude", "bad-flag", "failed", /unknown option/],
    ["codex", "success", "done"],
    ["codex", "limit", "limit", /429/, null],
    ["codex", "limit-usage", "limit", /You’ve hit/, RESET * 1000],
    ["codex", "bad-login", "login", /Incorrect API key/],
    ["codex", "server-error", "failed", /^exit status 1: ./],
    ["gemini", "limit", "limit", /exhausted/, null],
    ["gemini", "bad-login", "login", /API key/],
    ["gemini", "bad-login-401", "login", /./],
    ["gemini", "no-login", "login", /GEMINI_API_KEY/],
    ["gemini", "bad-request", "failed", /^exit status 144: ./],
    ["gemini", "cut-off", "failed", /without a finish reason/],
    ["gemini", "cut-off-after-tool", "failed", /cut off/],
  ]
) {
  test(`${program}: ${name} ends as ${kind}`, async () => {
    const { outcome } = await replay(program, name);
    assert.deepEqual([outcome.kind, outcome.resetsAt], [kind, resetsAt]);
    if (words) assert.match(outcome.reason, words);
    if (kind !== "failed") return;
    assert.equal(outcome.how, "exit");
    assert.match(outcome.publicReason, /^(exit status \d+|gemini has not finished)$/);
  });
}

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
    log: `I will add the file.\nwrite_file: new.txt\n${calls.join("\n")}\n${SUMMARY}\n`,
  });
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
  assert.equal(wordsAfter((clone) => write(clone, SETTINGS, "{ }")), SETTINGS);
  assert.equal(wordsAfter((clone) => commit(clone, "Widen", { [SETTINGS]: "{ }" })), SETTINGS);
  assert.equal(wordsAfter((clone) => fs.rmSync(join(clone, SETTINGS))), SETTINGS);
  assert.equal(wordsAfter((clone) => write(clone, "servers.json", "{ }")), "servers.json");
  const ignored = ".codex/config.toml";
  assert.equal(wordsAfter((clone) => write(clone, ignored, "")), ignored);
  assert.equal(wordsAfter((clone) => write(clone, ignored, ""), [ignored]), undefined);
  assert.equal(wordsAfter((clone) => write(clone, ".claude/hooks/a.pyc", "")), undefined);
  assert.equal(wordsAfter((clone) => write(clone, ".claude/rules/style.md", "")), undefined);
});
