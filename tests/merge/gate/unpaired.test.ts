/** Both sides' blocks kept by deleting the markers, though their common end stood there only once. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { write } from "../../helpers/git.ts";
import { follow } from "./follow.ts";
import { apart, merge, passes, refused, refuses, step } from "./repo.ts";

const withoutMarkers = (path: string) => (dir: string) =>
  write(dir, path, readFileSync(join(dir, path), "utf8").replace(/^[<=>]{7}.*\n/gm, ""));

for (
  const [path, block] of Object.entries<(name: string) => string>({
    "a.test.js": (name) => `test("${name} :)", () => {\n  expect(${name}()).toBe(true);\n});\n`,
    "a.go": (name) => `func ${name}() {\n\trun("${name}") // {\n}\n`,
    "a.py": (name) => `${name} = [\n    "${name}",\n]\n`,
    "a.css": (name) => `.${name} {\n  content: "${name}";\n}\n`,
  })
) {
  const file = (...names: string[]) => ({ [path]: names.map(block).join("\n") });
  const both = file("old", "his", "hers");
  const start = () => apart(file("old"), file("old", "hers"), file("old", "his"));

  test(`${path}: a block without its end is refused, and passes once that is there`, () => {
    const dir = start();
    merge(dir, [], withoutMarkers(path));
    refuses(dir, [path], /has 1 more "[{[]" than "[}\]]", though both sides' brackets are paired/);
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

  test(`${path}: markers that a later commit deletes leave it refused`, () => {
    const dir = start();
    merge(dir);
    step(dir, withoutMarkers(path));
    refuses(dir, [path], /brackets are paired/);
  });
}

test("both sides' lines may be committed as they are, and one deleted in the next commit", () => {
  const file = (...tests: string[]) => ({
    "a.js": `${tests.map((one) => `if (${one}) {\n`).join("")}  run();\n}\n`,
  });
  const dir = apart(file("ready"), file("isAdmin"), file("hasQuota"));
  merge(dir, [], file("hasQuota", "isAdmin"));
  refuses(dir, ["a.js"]);
  step(dir, file("isAdmin"));
  passes(dir);
});
