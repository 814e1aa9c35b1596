/** One side taken as it stands, and a line about something else put in beside it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { judge } from "../settled.ts";

const FLAGS: Record<string, (flags: Record<string, boolean>) => string> = {
  "c.json": (flags) => JSON.stringify(flags, null, 2) + "\n",
  "c.yml": (flags) => Object.entries(flags).map(([key, on]) => `${key}: ${on}\n`).join(""),
  "c.py": (flags) =>
    Object.entries(flags).map(([key, on]) => `${key} = ${on ? "True" : "False"}\n`).join(""),
};

for (const [path, write] of Object.entries(FLAGS)) {
  test(`another flag's true doesn't stand for a lost one, in ${path}`, () => {
    const file = (auth: boolean, dark: boolean, more = {}) =>
      write({ require_auth: auth, dark_mode: dark, ...more });
    const sides = [file(false, false), file(true, false), file(false, true)] as const;
    const passes = (auth: boolean) =>
      judge([...sides, file(auth, true, { beta: true })], [], path).ok;
    assert.deepEqual([passes(false), passes(true)], [false, true]);
  });
}

test("a new setting below doesn't declare the pick of a number", () => {
  assert.ok(
    !judge(["TIMEOUT = 10\n", "TIMEOUT = 30\n", "TIMEOUT = 60\n", "TIMEOUT = 60\nretries = 2\n"])
      .ok,
  );
});

test("a lone marker is seen behind a byte order mark, and at the end of a line", () => {
  for (const settled of ["\ufeff<<<<<<< HEAD\nc\nb\n", "c\nb>>>>>>> origin/main\n"]) {
    const verdict = judge(["a\n", "b\n", "c\n", settled]);
    assert.match(verdict.ok ? "" : verdict.report, /conflict markers/);
  }
});
