/** A change whose lines were reworded later does not count as undone. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { presenceIn } from "../../../src/landing/integrate/presence.ts";
import { commit, git, makeRepo } from "../../helpers/git.ts";

for (const paths of [["notes"], ["notes", "manual"]]) {
  test(`a new line in ${paths.join(" and ")} is undone by a removal, not by a rewording`, () => {
    const dir = makeRepo();
    function treeWith(line) {
      commit(dir, "Edit", Object.fromEntries(paths.map((path) => [path, `${path}\n${line}end\n`])));
      return git(dir, "rev-parse", "HEAD:");
    }
    const change = { from: treeWith(""), to: treeWith("Retry once\n") };
    const presence = (tree) => presenceIn(openRepository(dir).objects, tree, change).isPresent;
    assert.equal(presence(treeWith("Retry one time\n")), null);
    assert.equal(presence(treeWith("")), false);
  });
}
