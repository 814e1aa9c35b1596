/** The input of `queue enqueue`, and its limits. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { checkLineCount, readLines, readMessage } from "../../cli/commands/queue/input-limit.ts";
import { shortId } from "../../cli/commands/queue/short-id.ts";
import { CLI_ARGUMENTS, CLI_PROGRAM } from "../helpers/cli.ts";
import { tempDir } from "../helpers/git.ts";
import { places } from "./helpers/places.ts";

const open = places();

test("--lines gives short ids that differ", async () => {
  const { url } = await open("sqlite");
  const args = [...CLI_ARGUMENTS, "queue", "enqueue", "q", "a\nb", "--lines", "--backend", url];
  const { stdout } = spawnSync(CLI_PROGRAM, args, { encoding: "utf8" });
  assert.match(stdout, /^([a-z][a-z\d]{11}\n){2}$/);
  assert.equal(new Set(Array.from({ length: 100_000 }, shortId)).size, 100_000);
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

test("--lines warns of checkboxes", async () => {
  const { url } = await open("sqlite");
  const args = [...CLI_ARGUMENTS, "queue", "enqueue", "q", "--lines", "--backend", url];
  const stderrOf = (input) => spawnSync(CLI_PROGRAM, args, { input, encoding: "utf8" }).stderr;
  assert.match(
    stderrOf("# A\n- [ ] B\n"),
    /have checkboxes[^]*`agentq run q --from FILE --backend /,
  );
  assert.equal(stderrOf("[docs] A\n- [x](b)\n"), "");
});

function enqueue(url, input, ...flags) {
  const words = ["queue", "enqueue", "q", "--json", "--backend", url, ...flags];
  const { stdout } = spawnSync(CLI_PROGRAM, [...CLI_ARGUMENTS, ...words], { input });
  return JSON.parse(stdout);
}

test("the number of lines is limited", () => {
  for (const [kind, limit] of [["store", 10_000], ["sqlite", 100_000], ["redis", 100_000]]) {
    checkLineCount(kind, limit);
    assert.throws(() => checkLineCount(kind, limit + 1), { code: "limit-exceeded" });
  }
});

test("reading stops at the backend's limit", async () => {
  for (
    const [kind, read, fill, expected] of [
      ["store", readMessage, "a\n", 17],
      ["store", readLines, "a", 17],
      ["store", readLines, "a\n", 1],
      ["store", readLines, `${"a".repeat(200)}\r`, 17],
      ["origin", readMessage, "a", 1],
      ["origin", readLines, "a\n", 1],
      ["sqlite", readLines, "a\n", 1],
      ["sqlite", readMessage, 255, 65],
    ]
  ) {
    const mebibyte = Buffer.alloc(2 ** 20, fill);
    let count = 0;
    const endless = function* () {
      while (++count < 100) yield mebibyte;
    };
    await assert.rejects(read(kind, endless()), { code: "limit-exceeded" });
    assert.equal(count, expected, JSON.stringify([kind, read.name, fill]));
  }
});

test("the line that is too long is named, in any encoding and in any chunks", async () => {
  const longest = "é".repeat(32 * 1024);
  for (const encoding of ["utf8", "utf16le"]) {
    for (const ending of ["\n", "\r\n", "\r"]) {
      for (const step of [37, Infinity]) {
        const read = (last) => {
          const file = Buffer.from(
            [`\ufeff${longest}`, "", "a上b", last, "z"].join(ending),
            encoding,
          );
          const chunks = [];
          for (let at = 0; at < file.length; at += step) chunks.push(file.subarray(at, at + step));
          return readLines("origin", chunks);
        };
        assert.deepEqual((await read(longest)).map(({ length }) => length), [65536, 5, 65536, 1]);
        for (const more of ["x", longest]) {
          await assert.rejects(read(longest + more), {
            message: "line 4 is too long: an origin holds at most 64 KiB in a message",
            details: { limit: 65536, line: 4 },
          });
        }
      }
    }
  }
});

test("a late LF makes one line of all that came before it", async () => {
  const chunks = [`${"a".repeat(999)}\r`.repeat(70), "\n"].map((text) => Buffer.from(text));
  await assert.rejects(readLines("origin", chunks), { details: { limit: 65536, line: 1 } });
});

for (
  const [what, kind, input, flags] of [
    ["three million lines", "sqlite", "a\n".repeat(3_000_000), ["--lines"]],
    ["a line that is too long", "store", `a\n${"b".repeat(17 * 2 ** 20)}`, ["--lines"]],
    ["a message that is too long", "store", "b".repeat(17 * 2 ** 20), []],
  ]
) {
  test(`nothing is enqueued of ${what}`, async () => {
    const { url, contents } = await open(kind);
    assert.equal(enqueue(url, input, ...flags).error.code, "limit-exceeded");
    assert.deepEqual(await contents(), []);
  });
}
