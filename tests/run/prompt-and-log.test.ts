/** What an agent reads, and what is kept of its words. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { withNote } from "../../src/queuefs/note.ts";
import { takeAnswers } from "../../src/run/agent/answers.ts";
import { afterRefusal, promptOf } from "../../src/run/agent/prompt.ts";
import { digestOf } from "../../src/run/base/job-text.ts";
import { lastWordsIn, logPathOf, openLog, pruneLogs } from "../../src/run/base/logs.ts";
import { tempDir, write } from "../helpers/git.ts";

const MIB = 1024 * 1024;

test("a prompt begins with the job, which a shell can still run, and JSON stays as it is", () => {
  const record = { pause: { kind: "blocked", words: "Which?\necho no" }, hasPatch: true };
  const input = promptOf(record, "echo job");
  assert.match(input, /^echo job\n[^]*Which\?[^]*\.agentq-earlier\.patch[^]*\.agentq-blocked/);
  assert.equal(execFileSync("sh", { input, encoding: "utf8" }), "job\n");
  for (const json of ['{"file": "a"}', "42\n"]) assert.equal(promptOf(record, json), json);
});

test("a prompt says that the files are submitted, and a repair's names no command", () => {
  const command = "agentq reopen 4";
  const report = `To repair it, run: ${command}\nnot ok 1`;
  const result = { reason: "verify command failed", report, command };
  const briefing = afterRefusal({ conflicts: [] }, result, null);
  const prompt = promptOf({ round: { briefing } }, "Job");
  assert.match(prompt, /not ok 1[^]*When you exit, .* submitted .* need not commit or run agentq/);
  assert.doesNotMatch(prompt, /reopen/);
});

test("a note leaves a job without a token the same job", () => {
  const data = Buffer.from("Add a server\n");
  assert.equal(digestOf(withNote("a", withNote("a", data, "One"), "Two")), digestOf(data));
});

test("the blocked file counts in any folder, also if it is empty or a link", () => {
  const clone = tempDir();
  write(clone, "src/.agentq-blocked", "\ufeffWhy?");
  assert.deepEqual([takeAnswers(clone).blocked, takeAnswers(clone).blocked], ["Why?", null]);
  write(clone, "private", "not for the queue");
  fs.symlinkSync("private", join(clone, ".agentq-blocked"));
  assert.equal(takeAnswers(clone).blocked, "");
});

test("a long log keeps its end, and old or surplus logs go", () => {
  const directory = tempDir();
  const pathOf = (id) => logPathOf({ directory, id, token: "t" });
  const log = openLog(pathOf("new"), assert.ifError);
  for (let n = 0; n < 5; n++) log.write(`${"x".repeat(MIB)}\n`);
  log.mark("start 2");
  log.write("the end\n");
  log.mark("exit status 1");
  assert.ok(fs.statSync(pathOf("new")).size <= 4 * MIB);
  assert.equal(lastWordsIn(pathOf("new")), "the end");
  for (const [id, days, size] of [["stale", 8, 0], ["recent", 1, 0]]) add(id, days, size);
  pruneLogs(directory);
  assert.equal(fs.existsSync(pathOf("stale")), false);
  add("surplus", 2, 256 * MIB);
  pruneLogs(directory);
  assert.deepEqual(fs.readdirSync(join(directory, "logs")).sort(), ["new-t.log", "recent-t.log"]);

  function add(id, days, size) {
    const time = new Date(Date.now() - days * 86_400_000);
    fs.writeFileSync(pathOf(id), "");
    fs.truncateSync(pathOf(id), size);
    fs.utimesSync(pathOf(id), time, time);
  }
});
