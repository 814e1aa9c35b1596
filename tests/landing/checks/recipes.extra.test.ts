/** Go's recipe is in tests/ecosystems. */
import { resolve } from "node:path";
import { test } from "node:test";
import { assertNarrows, recipeFor } from "./recipes.ts";

const DEBIAN = "export PATH=/usr/bin:$PATH PYTEST_DISABLE_PLUGIN_AUTOLOAD=1; ";
const python = (name, mark, passes) => [
  `tests/test_${name}.py`,
  `def test_it():\n    open("${mark}", "w").close()\n    assert ${Number(passes)}\n`,
];
const javascript = (runner) => (name, mark, passes) => [
  `web/${name}.test.mjs`,
  `import assert from "node:assert"; import fs from "node:fs"; import { test } from "${runner}:test";
  test("it", () => { fs.writeFileSync("${mark}", ""); assert.ok(${passes}); });`,
];

test("a probe replaces a named folder, even without pytest's summary", () =>
  assertNarrows(recipeFor("pytest", "pytest tests/", DEBIAN), python, {
    "pytest.ini": "[pytest]\naddopts = -rs\n",
  }));

test("a probe narrows node --test", () =>
  assertNarrows(recipeFor("Node", "node --test"), javascript("node")));

test("a probe narrows bun test in a package's folder", () =>
  assertNarrows(
    { run: `cd web && "${resolve("node_modules/.bin/bun")}" test $AGENTQ_FAILED` },
    javascript("bun"),
  ));

test("a probe sets a Makefile's variable", () =>
  assertNarrows(recipeFor("A Makefile", "make test"), javascript("node"), {
    Makefile: "TESTS = web/*.mjs\ntest:\n\tnode --test $(TESTS)\n",
  }));

test("a probe calls the runner of a task that takes no files", () =>
  assertNarrows(recipeFor("pytest", "make test", DEBIAN), python, {
    Makefile: "test:\n\tpytest -v -rs tests\n",
  }));
