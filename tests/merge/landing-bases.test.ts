/** When a landing base takes the place of the merge bases. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import { serializeCommit } from "../../src/git/objects/commit.ts";
import { serializeTree } from "../../src/git/objects/tree.ts";
import { openRepository } from "../../src/git/repository/repository.ts";
import { commitGraph, mergeBases } from "../../src/merge/graph.ts";
import { landingBaseHeader, withLandingBases } from "../../src/merge/landing-bases.ts";
import { overlay } from "../../src/merge/overlay.ts";
import { git, tempDir } from "../helpers/git.ts";

function testFormat(format, digits) {
  const dir = tempDir();
  git(dir, "init", "-q", `--object-format=${format}`);
  const db = overlay(openRepository(dir).objects);
  let time = 0;
  /** Each commit has a tree of its own. */
  function commit(parents, headersOf = () => []) {
    const oid = db.write("blob", Buffer.from(`${++time}`));
    const tree = db.write("tree", serializeTree([{ path: "file", mode: 0o100644, oid }]));
    const author = `Ada <ada@example.com> ${time} +0000`;
    const fields = { tree, parents, author, committer: author, message: "Work\n" };
    return db.write("commit", serializeCommit({ ...fields, headers: headersOf(tree) }));
  }
  const landingBase = (...parents) => commit(parents, (tree) => [landingBaseHeader(tree)]);
  function assertBases(ours, theirs, expected) {
    const graph = commitGraph(db);
    for (const sides of [[ours, theirs], [theirs, ours]]) {
      const bases = withLandingBases(db, graph, sides, mergeBases(graph, ...sides));
      assert.deepEqual(bases.toSorted(), expected.toSorted());
    }
  }
  const root = commit([]);
  const [tip, below, rival] = [commit([root]), commit([root]), commit([root])];
  const withBelow = commit([tip, below]);
  const withBoth = commit([withBelow, rival]);
  const repairOn = (base) => commit([commit([below]), base]);

  test(`${format}: a landing base is chosen once both sides have its parents`, () => {
    const base = landingBase(tip, below);
    assert.equal(base.length, digits);
    assertBases(withBelow, repairOn(base), [base]);
    assertBases(withBoth, commit([repairOn(base), rival]), [base, rival]);
  });

  test(`${format}: a chain counts as far as it has landed`, () => {
    const first = landingBase(tip, below);
    const second = landingBase(first, rival);
    assertBases(withBelow, repairOn(second), [first]);
    assertBases(withBoth, repairOn(second), [second]);
  });

  test(`${format}: it is ignored while one side lacks a parent`, () => {
    assertBases(tip, repairOn(landingBase(tip, below)), [tip]);
    const chain = landingBase(landingBase(tip, below), rival);
    assertBases(commit([tip, rival]), repairOn(chain), [tip, rival]);
  });

  test(`${format}: a merge is ignored unless the header names its tree`, () => {
    const amended = commit([tip, below], () => [landingBaseHeader(commitGraph(db).tree(tip))]);
    assertBases(withBelow, repairOn(amended), [tip, below]);
    assertBases(withBelow, repairOn(commit([tip, below])), [tip, below]);
  });
}

testFormat("sha1", 40);
testFormat("sha256", 64);
