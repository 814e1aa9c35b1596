/** Standard input is read only until it cannot fit in the backend. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { inputCheck } from "../../cli/commands/queue/input-limit.ts";
import { CLI_ARGUMENTS, CLI_PROGRAM } from "../helpers/cli.ts";
import { places } from "./helpers/places.ts";

const open = places();
const mebibyte = (fill) => Buffer.alloc(2 ** 20, fill);

test("input is accepted up to the backend's limit", () => {
  const cases = [
    ["store", false, "a\n", 16],
    ["store", true, "a", 32],
    ["store", true, `${"a".repeat(20_000)}\n`, 100],
    ["store", true, "a\n", 0],
    ["sqlite", true, "a\n", 100],
    ["store", true, "a\r", 100],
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
