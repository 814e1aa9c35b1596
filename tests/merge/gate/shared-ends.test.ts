/** Both sides' blocks kept by deleting the markers, though a line that both have stood there only once. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { write } from "../../helpers/git.ts";
import * as settled from "../settled.ts";
import { follow } from "./follow.ts";
import { apart, merge, passes, refused, refuses, step } from "./repo.ts";

const withoutMarkers = (path: string) => (dir: string) =>
  write(dir, path, readFileSync(join(dir, path), "utf8").replace(/^[<=>]{7}.*\n/gm, ""));

type Case = readonly [head: string, block: (name: string) => string, tail: string, lost: RegExp];

const CASES: Record<string, Case> = {
  "guards.py": [
    "def handle(user):\n    data = parse()\n",
    (name) => `    if user.${name}:\n        log("${name}")\n        return None\n`,
    "    save(data)\n",
    /end of a block.*\n.*return None/,
  ],
  "test_a.py": [
    "import app\n",
    (name) => `\n\ndef test_${name}():\n    r = get("/${name}")\n    assert r.status == 200\n`,
    "",
    /end of a block.*\n.*assert r.status/,
  ],
  "fixtures.py": [
    "import pytest\n",
    (name) => `\n\n@pytest.fixture\ndef ${name}():\n    return make_${name}()\n`,
    "",
    /start of a block.*\n.*@pytest.fixture/,
  ],
  "services.yml": [
    "services:\n",
    (name) => `  ${name}:\n    image: ${name}\n    restart: always\n`,
    "volumes: {}\n",
    /end of a block.*\n.*restart: always/,
  ],
  "a.rb": [
    "class A\n",
    (name) => `  def ${name}\n    run(:${name})\n  end\n`,
    "end\n",
    /end of a block.*\n.*end/,
  ],
  "a.sh": [
    "set -e\n",
    (name) => `if is_${name}; then\n  echo ${name}\nfi\n`,
    "deploy\n",
    /end of a block.*\n.*fi/,
  ],
  "a.js": [
    "switch (kind) {\n",
    (name) => `  case "${name}":\n    ${name}();\n    break;\n`,
    "  default:\n    fail();\n}\n",
    /end of a block.*\n.*break/,
  ],
};

for (const [path, [head, block, tail, lost]] of Object.entries(CASES)) {
  const file = (...names: string[]) => ({ [path]: head + names.map(block).join("") + tail });
  const both = file("old", "his", "hers");
  const start = () => apart(file("old"), file("old", "hers"), file("old", "his"));

  test(`${path}: a block without the line that both have is refused, and passes once that is there`, () => {
    const dir = start();
    merge(dir, [], withoutMarkers(path));
    refuses(dir, [path], lost);
    step(dir, { other: "elsewhere\n" });
    const { edits } = follow(dir, refused(dir).report, () => write(dir, path, both[path]!));
    assert.equal(edits.length, 1);
    passes(dir);
  });

  test(`${path}: both blocks whole pass`, () => {
    const dir = start();
    merge(dir, [], both);
    passes(dir);
  });
}

const within = (text: string) => settled.within(text);
const sides = (hers: string, his: string): settled.Texts => [within(""), within(hers), within(his)];

test("closing the first block by hand doesn't bring its last statement back", () => {
  const open = (name: string) => `if (${name}) {\n  log("${name}");\n`;
  const end = "  return null;\n}\n";
  const texts = sides(open("banned") + end, open("guest") + end);
  const result = within(`${open("banned")}}\n${open("guest")}${end}`);
  settled.refused(texts, result, /return null/);
  assert.deepEqual(settled.judge([...texts, result], ["f"]), { ok: true });
});

test("blocks may share their end on purpose: labels, joined conditions, one within the other", () => {
  const body = "  retry();\n";
  settled.passes(
    sides(`case 502:\n${body}`, `case 503:\n${body}`),
    within(`case 502:\ncase 503:\n${body}`),
  );
  const guards = sides(`if banned:\n${body}`, `if guest:\n${body}`);
  settled.passes(guards, within(`if banned or guest:\n${body}`));
  settled.passes(guards, within(`if banned:\n  if guest:\n  ${body}`));
});

test("what both put into one block is there once", () => {
  const block = (...lines: string[]) => `@task\ndef build():\n${lines.join("")}  done()\n`;
  const [a, b] = ["  lint()\n", "  bundle()\n"];
  settled.passes(sides(block(a), block(b)), within(block(a, b)));
});
