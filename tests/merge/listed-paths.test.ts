/** The search among given paths, against the whole list of differences. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { treeOf } from "../../src/git/objects/commit.ts";
import { changesAmong, listedPaths } from "../../src/merge/listed-paths.ts";
import { treePaths } from "../../src/merge/tree-paths.ts";
import { type Files, history } from "./gate/history.ts";

const VERSIONS: Files[] = [
  {},
  { a: "1", "d/b": "1", "d/e/c": "1" },
  { a: "2", "d/b": "1", "d/e/c": "2" },
  { a: [0o100755, "1"], "d/b": "2", "d/e": "a file" },
  { "a/x": "a folder", d: "a file" },
];
const PATHS = [...new Set(VERSIONS.flatMap(Object.keys))];

test("changesAmong finds what the whole list has, for every set of paths", () => {
  const { db, commit } = history();
  const trees = VERSIONS.map((files) => treeOf(db, commit(files)));
  for (let bits = 0; bits < 2 ** PATHS.length; bits++) {
    const paths = new Set(PATHS.filter((_, i) => bits >> i & 1));
    const among = changesAmong(treePaths(db), paths);
    for (const before of trees) {
      for (const after of trees) {
        const expected = listedPaths(db, before, after).filter((path) => paths.has(path));
        assert.deepEqual(among(before, after).sort(), expected);
      }
    }
  }
});
