import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { stripVTControlCharacters } from "node:util";
import { redact } from "../../../src/git/transport/redaction.ts";
import {
  LOG_LIMITS,
  logDirectory,
  logPath,
  newRunId,
  openLog,
  pruneLogs,
  readRunLog,
} from "../../../src/landing/checks/runs/logs.ts";
import {
  createExcerpt,
  MAX_REPORT_LINES,
  MAX_REPORT_SIZE,
  splitBlocks,
} from "../../../src/landing/checks/runs/output.ts";
import { tempDir, write } from "../../helpers/git.ts";

const SECRET = "s3cr3t-Token-value";
const CODE = "!f() {\n  echo hunter-two\n}; f";
const hide = (text) => redact(text, [SECRET, CODE]);
const passing = (from, count) =>
  Array.from({ length: count }, (_, i) => `ok ${from + i} handles an error well\n`).join("");

function feed(text, size, emit, secrets = []) {
  const blocks = splitBlocks(hide, secrets, emit);
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at += size) {
    blocks.add(bytes.subarray(at, at + size), "stdout");
  }
  blocks.flush();
}

function reportOf(text, size = 4096, closing = []) {
  const excerpt = createExcerpt(hide);
  feed(text, size, excerpt.add);
  return excerpt.report(closing);
}

test("short output is reported whole", () => {
  assert.equal(reportOf("ä\n\nb", 1, ["exited 1"]), "ä\n\nb\nexited 1");
  assert.equal(reportOf("x".repeat(30_000)).length, 30_000);
});

test("a failure in the middle is kept with its explanation", () => {
  for (
    const failure of [
      "not ok 5000 totals",
      "FAILED tests/test_a.py::test_totals",
      "--- FAIL: TestTotals (0.00s)",
      "src/a.ts(1,2): error TS2345: no",
      "TypeError: x is undefined",
      "\x1b[31mFAIL\x1b[0m a.test.js",
    ]
  ) {
    const report = reportOf(
      `${passing(0, 5000)}${failure}\n  got ${SECRET}\n${passing(5000, 5000)}`,
    );
    const plain = stripVTControlCharacters(failure);
    assert.ok(report.includes(`[agentq: 4980 lines omitted]\n${plain}\n  got …\n`), failure);
    assert.match(report, /^ok 0 [^]*ok 9999 [^\n]*$/);
  }
});

test("noise from checks that passed leaves room for the failure", () => {
  const excerpt = createExcerpt(hide);
  feed("error: only a warning\n".repeat(5000), 4096, excerpt.add);
  excerpt.passed();
  feed(`${passing(0, 50)}not ok totals\n${passing(50, 5000)}`, 4096, excerpt.add);
  assert.match(excerpt.report(), /^not ok totals$/m);
});

test("passing tests that mention errors are not redacted unless they are reported", () => {
  let redacted = 0;
  const excerpt = createExcerpt((text) => {
    redacted += text.length;
    return text;
  });
  feed(passing(0, 20_000), 4096, excerpt.add);
  excerpt.report();
  assert.ok(redacted < 2 * MAX_REPORT_SIZE, `${redacted} characters`);
});

test("random output stays within the limits, and every line is shown or counted", () => {
  let seed = 1;
  const random = (n) => (seed = seed * 48271 % 0x7fffffff) % n;
  for (let round = 0; round < 60; round++) {
    const [width, failing] = [[3, 200, 3000][random(3)], [2, 5, 500][random(3)]];
    const lines = Array.from(
      { length: 1 + random(500) },
      (_, i) => `${i} ${random(failing) ? "" : "FAIL "}${"é ".repeat(random(width))}`,
    );
    const closing = `exited 1: ${"é".repeat(random(2) * 30_000)}`;
    const report = reportOf(lines.join("\n"), 1000 + random(70_000), [closing]);
    assert.ok(Buffer.byteLength(report) <= MAX_REPORT_SIZE);
    const shown = report.split("\n");
    assert.ok(shown.length <= MAX_REPORT_LINES);
    assert.match(shown.pop(), /^exited 1/);
    let next = 0;
    for (const line of shown) {
      const cut = /^\[agentq: (\d+) lines? omitted\]$/.exec(line);
      if (cut) next += Number(cut[1]);
      else if (line !== lines[next++]) {
        assert.match(line, new RegExp(`^${next - 1} .*bytes omitted`));
      }
    }
    assert.equal(next, lines.length);
    assert.ok(shown.at(-1).startsWith(`${lines.length - 1} `));
  }
});

test("no secret survives the end of a chunk or the cut of a long line", () => {
  const wrapped = btoa("x".repeat(50) + SECRET).replace(/.{76}/g, "$&\n");
  for (let size = 1; size < 40; size++) {
    let log = "";
    feed(`a ${SECRET} b\n${CODE}\n${wrapped}\n`, size, (block) => log += hide(block), [CODE]);
    assert.equal(log, "a … b\n…\n…\n", `chunks of ${size}`);
    log = "";
    feed(`${wrapped}\n`, size, (block) => log += hide(block));
    assert.equal(log, "…\n", `chunks of ${size}`);
  }
  const line = `${SECRET} `.repeat(20_000);
  let log = "";
  feed(line, 65_536, (block) => log += hide(block));
  assert.equal(log, `${"… ".repeat(20_000)}\n`);
  assert.doesNotMatch(reportOf(line), /s3|value/);
});

test("a long log keeps its start and its end, and marks the cut", () => {
  const [state, id] = [tempDir(), newRunId()];
  fs.mkdirSync(logDirectory(state), { recursive: true });
  const log = openLog(logPath(state, id), (text) => text.replaceAll(SECRET, "…"));
  log.write(`first ${SECRET}\n`);
  for (let i = 0; i < 400; i++) log.write(`${"x".repeat(65_535)}\n`);
  log.write(`last ${SECRET}\n`);
  log.close();
  const text = Buffer.from(readRunLog(state, id)).toString();
  assert.ok(text.length < LOG_LIMITS.head + LOG_LIMITS.tail + 70_000);
  assert.deepEqual(text.split("\n").filter((line) => /^[^x]/.test(line)), [
    "first …",
    `[agentq: ${(400 - 128 - 15) * 65_536} bytes omitted]`,
    "last …",
  ]);
});

test("old logs are removed, and only a run's id names one", () => {
  const state = tempDir();
  const add = (ageMs, size = 1) => {
    const path = logPath(state, newRunId());
    fs.writeFileSync(path, "");
    fs.truncateSync(path, size);
    fs.utimesSync(path, new Date(Date.now() - ageMs), new Date(Date.now() - ageMs));
    return path;
  };
  write(state, "runs/other.log", "not a run's");
  fs.mkdirSync(logDirectory(state));
  for (const doomed of [() => add(LOG_LIMITS.ageMs + 1000), () => add(9000, LOG_LIMITS.total)]) {
    const paths = [add(0), doomed()];
    pruneLogs(state);
    assert.deepEqual(paths.map((path) => fs.existsSync(path)), [true, false]);
  }
  for (let i = 0; i < LOG_LIMITS.count; i++) add(60_000);
  pruneLogs(state);
  assert.equal(fs.readdirSync(logDirectory(state)).length, LOG_LIMITS.count - 1);
  for (const id of ["../other", "", newRunId()]) assert.equal(readRunLog(state, id), null);
});
