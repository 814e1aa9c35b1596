/** Which names a log's errors have, and which changes count as changes to them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { labelOf } from "../../../../src/landing/checks/runs/labels.ts";
import { searchNames } from "../../../../src/landing/lander/train/collisions/name-search.ts";
import {
  changedNames,
  namesInErrors,
} from "../../../../src/landing/lander/train/collisions/names.ts";
import { AgentqError } from "../../../../src/errors.ts";

/** An error about `strip`, and the declaration that it misses. */
const ERRORS = [
  ["./use.go:4:9: undefined: strip", "func strip(s string) string {"],
  ["./use.go:4:9: n.strip undefined (type N has no field)", "func (n *N) strip() string {"],
  ["./use.go:4:9: not enough arguments in call to strip", "func strip() {"],
  ["error[E0425]: cannot find function `strip` in this scope", "pub(crate) fn strip() {"],
  ["use.ts(1,10): error TS2305: no exported member 'strip'.", "export const strip = () => 1;"],
  ["TypeError: lib.strip is not a function", "  async strip(text) {"],
  ["ReferenceError: strip is not defined", "export default function strip() {"],
  ["E   ImportError: cannot import name 'strip' from 'lib'", "def strip(text):"],
  ["use.c:(.text+0x5): undefined reference to `strip'", "static char *strip(char *s)"],
  ["  symbol:   method strip(String)", "  public static String strip(String s) {"],
  ["use.sh: 3: strip: not found", "strip() { echo 1; }"],
];

const change = (before: string, after: string, path = "lib") =>
  changedNames({ path, before, after }, ["strip"]).map(({ how }) => how);

test("the errors and declarations of common languages are recognised", () => {
  for (const [error, declaration] of ERRORS) {
    assert.ok(namesInErrors(error).includes("strip"), error);
    const renamed = `// strip is now trim\r\n${declaration.replace("strip", "trim")}`;
    assert.deepEqual(change(declaration, renamed), ["removed"], declaration);
  }
});

test("plain words, paths, stack frames and passing tests have no names", () => {
  const log = [
    "ok 1 - parseDate reports an error",
    "src/my_lib/use_it.go:3:1: the test failed with an error in value",
    "    at runTest (/app/run.js:3:1)",
  ];
  assert.deepEqual(namesInErrors(log.join("\n")), []);
});

test("only a change to a declaration counts", () => {
  assert.deepEqual(change("func strip(a int) {", "func strip(a, b int) {"), ["changed"]);
  assert.deepEqual(change("int strip(void) { return 1; }", "int strip( void ) { return 2; }"), []);
  assert.deepEqual(change("def strip():\n  return 1", "def strip():\r\n  return 2"), []);
  assert.deepEqual(change("  x = strip(y)\n  return strip(x);", ""), []);
  assert.deepEqual(change("  const strip = 1;", ""), []);
  assert.deepEqual(change("def strip():", "", "README.md"), []);
});

test("an unlanded task counts only for a name that the failed ticket uses", async () => {
  async function found(added: string, hasLanded: boolean): Promise<string[]> {
    const changedTexts = async (from) =>
      from === "base"
        ? [{ path: "use.go", before: "", after: added }]
        : [{ path: "lib.go", before: "func strip() {", after: "" }];
    const car = { base: "base", merge: { commit: "own" } };
    const search = searchNames(ERRORS[0][0], car, { changedTexts }, new AbortController().signal);
    return [...(await search({ from: "tip", to: "other", hasLanded })).keys()];
  }
  assert.deepEqual(await found("strip()", false), ["lib.go"]);
  assert.deepEqual(await found("other()", false), []);
  assert.deepEqual(await found("other()", true), ["lib.go"]);
});

test("files that cannot be read, or never arrive, give no clue and no error", async () => {
  const failing = () => Promise.reject(new AgentqError("object-missing", "it is missing"));
  const hanging = (_from, _to, signal) =>
    new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  const keepAlive = setInterval(() => {}, 1000);
  try {
    for (const changedTexts of [failing, hanging]) {
      const { signal } = new AbortController();
      const search = searchNames(ERRORS[0][0], undefined, { changedTexts }, signal);
      assert.equal((await search({ from: "a", to: "b", hasLanded: true })).size, 0);
    }
  } finally {
    clearInterval(keepAlive);
  }
});

test("a run names a task with two tickets once", () => {
  assert.equal(labelOf({ first: 4, last: 7, tasks: [4, 6, 4] }), "tasks 4 and 6");
});
