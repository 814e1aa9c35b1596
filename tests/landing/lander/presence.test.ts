/** Whether a tree has a change. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { presenceIn } from "../../../src/landing/integrate/presence.ts";
import { git, makeRepo, write } from "../../helpers/git.ts";

const dir = makeRepo();
function tree(files) {
  git(dir, "read-tree", "--empty");
  for (const [path, words] of Object.entries(files)) {
    write(dir, path, `${words.replaceAll(" ", "\n")}\n`);
  }
  git(dir, "add", ...Object.keys(files));
  return git(dir, "write-tree");
}
const change = {
  from: tree({ list: "a b c d e" }),
  to: tree({ list: "a b c d e f", code: "new" }),
};

for (
  const [name, files, isPresent, undonePaths] of [
    ["later work elsewhere in a file", { list: "A b c d e f", code: "new" }, true, []],
    ["a renamed file", { renamed: "a b c d e f", code: "new" }, true, []],
    ["an undo beside later work", { list: "A b c d e", other: "x" }, false, ["code"]],
    ["an undo, and another entry in its place", { list: "a b c d e g" }, false, ["code"]],
    ["another entry beside it", { list: "a b c d e f g", code: "new" }, null, []],
    ["a rename and a rewording", { list: "a b c d e F", moved: "new" }, null, ["code"]],
    ["later work on the same line", { list: "a b c d e F", code: "new" }, null, []],
    ["the undo of one file", { list: "a b c d e f" }, null, ["code"]],
    ["merge=union", { ".gitattributes": "*\tmerge=union", list: "a b c d e" }, false, [
      "code",
      "list",
    ]],
  ]
) {
  test(`with ${name}, the presence of a change is ${isPresent}`, () => {
    const tip = tree(files);
    const found = presenceIn(openRepository(dir).objects, tip, change);
    assert.deepEqual([found.isPresent, found.undonePaths.toSorted()], [isPresent, undonePaths]);
  });
}
