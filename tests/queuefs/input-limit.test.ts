/** Standard input is read only until it cannot fit in the backend. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { inputCheck } from "../../cli/commands/queue/input-limit.ts";
import { savedLines } from "../../src/platform/text.ts";
import { CLI_ARGUMENTS, CLI_PROGRAM } from "../helpers/cli.ts";
import { tempDir } from "../helpers/git.ts";
import { places } from "./helpers/places.ts";

const open = places();
const mebibyte = (fill) => Buffer.alloc(2 ** 20, fill);

test("input is accepted up to the backend's limit", () => {
  const cases = [
    ["store", false, "a\n", 16],
    ["store", true, "a", 16],
    ["origin", true, "a", 0],
    ["sqlite", true, 254, 64],
    ["store", true, `${"a".repeat(20_000)}\n`, 100],
    ["store", true, "a\n", 0],
    ["sqlite", true, `${"a".repeat(200)}\n`, 100],
    ["store", true, `${"a".repeat(200)}\r`, 100],
    ["v1", false, " ", 64],
    ["sqlite", false, 255, 64],
    ["sqlite", false, 0, 64],
    ["redis", false, "a", 100],
  ];
  for (const [kind, lines, fill, expected] of cases) {
    const [check, chunk] = [inputCheck(kind, lines), mebibyte(fill)];
    let accepted = 0;
    try {
      for (; accepted < 100; accepted++) check(chunk);
    } catch (error) {
      assert.equal(error.code, "limit-exceeded");
    }
    assert.equal(accepted, expected, JSON.stringify([kind, lines, fill]));
  }
});

test("the store accepts exactly 10,000 lines, in any encoding and in any chunks", () => {
  for (const encoding of ["utf8", "utf16le"]) {
    const check = inputCheck("store", true);
    // In UTF-16, one byte of this character equals LF.
    const input = Buffer.from(`\ufeff\n${"a上b\r\n \r\n".repeat(10_000)}`, encoding);
    check(input.subarray(0, 1));
    for (let at = 1; at < input.length; at += 37) check(input.subarray(at, at + 37));
    assert.throws(() => check(Buffer.from("c\n", encoding)), { code: "limit-exceeded" });
  }
});

test("the line that is too long is named, in any encoding and in any chunks", () => {
  const longest = "é".repeat(32 * 1024);
  for (const encoding of ["utf8", "utf16le"]) {
    for (const ending of ["\n", "\r\n", "\r"]) {
      for (const step of [37, Infinity]) {
        const file = (last) =>
          Buffer.from([`\ufeff${longest}`, "", "a上b", last, "z"].join(ending), encoding);
        const read = (input) => {
          const check = inputCheck("origin", true);
          for (let at = 0; at < input.length; at += step) check(input.subarray(at, at + step));
          return savedLines(input).map((line) => line.length);
        };
        assert.deepEqual(read(file(longest)), [65536, 5, 65536, 1]);
        assert.deepEqual(read(file(" ".repeat(70_000))), [65536, 5, 1]);
        assert.throws(() => read(file(`${longest}x`)), {
          code: "limit-exceeded",
          message: "line 4 is too long: an origin holds at most 64 KiB in a message",
          details: { limit: 65536, line: 4 },
        });
      }
    }
  }
});

test("a CRLF that spans two chunks is no part of its line", () => {
  const check = inputCheck("origin", true);
  for (const text of [`${"a".repeat(65536)}\r`, "\nb\r", "\n"]) check(Buffer.from(text));
  assert.throws(() => check(Buffer.alloc(65537, "c")), { details: { limit: 65536, line: 3 } });
});

test("--lines warns if its argument names a file, and the hint replaces that job", async () => {
  const { url, contents } = await open("sqlite");
  const cwd = tempDir();
  writeFileSync(join(cwd, "my jobs"), "a\nb\n");
  const shell = (command) => {
    const script = `agentq() { "$PROGRAM" ${CLI_ARGUMENTS.join(" ")} "$@"; }; ${command}`;
    const env = { ...process.env, PROGRAM: CLI_PROGRAM };
    const run = spawnSync("sh", ["-c", script], { cwd, env, encoding: "utf8" });
    assert.equal(run.status, 0, run.stderr);
    return run.stderr;
  };
  const enqueue = `agentq queue enqueue q --backend ${url}`;
  const warning = shell(`${enqueue} --lines 'my jobs'`);
  assert.match(warning, /^warning: the name "my jobs" was enqueued/);
  const [cancel, redirection] = [...warning.matchAll(/`(.+?)`/g)].map((match) => match[1]);
  assert.equal(shell(`${cancel} && ${enqueue} --lines ${redirection}`), "");
  assert.equal(shell(`${enqueue} 'my jobs' && ${enqueue} --lines other`), "");
  assert.deepEqual(await contents(), ["a", "b", "my jobs", "other"]);
});

test("a character that spans two chunks is text", () => {
  const check = inputCheck("sqlite", false);
  for (const byte of Buffer.from("é")) check(Uint8Array.of(byte));
  assert.doesNotThrow(() => check(Buffer.alloc(65 * 2 ** 20, "a")));
});

for (const command of ["enqueue q", "enqueue q --lines", "fs write q/enqueue"]) {
  test(`${command} leaves the rest of a large input unread`, async () => {
    const { url, contents } = await open("store");
    const script = `head -c 50000000 /dev/zero | {
      "$@" queue ${command} --json --backend ${url}; wc -c; }`;
    const run = spawnSync("sh", ["-c", script, "sh", CLI_PROGRAM, ...CLI_ARGUMENTS]);
    const [{ error }, unread] = String(run.stdout).trim().split("\n").map((line) =>
      JSON.parse(line)
    );
    assert.deepEqual([error.code, error.details.limit], ["limit-exceeded", 16 * 2 ** 20]);
    assert.ok(unread > 10_000_000);
    assert.deepEqual(await contents(), []);
  });
}
