/** Commits on top of the rewrite of a refused candidate. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { diffIn, filesOf, history } from "./history.ts";

const THEIRS = "def area(x):\n  size = measure(x)\n  return size * size\n";
const OWN = "def edge(x):\n  size = gauge(x)\n  return size + 1\n";
const ADAPTED = OWN.replace("gauge", "measure");
const SHORTENED = OWN.replace("  size = gauge(x)\n", "");
const AUTHOR = "A <a@b> 1600000000 +0000";

function refusedCandidate() {
  const { commit, judge } = history();
  const root = commit(filesOf(""));
  const tip = commit(filesOf(THEIRS), [root]);
  const replaces = commit(filesOf(OWN), [root], "own", AUTHOR);
  const on = (parents, text, author?) => commit(filesOf(text), parents, "change", author);
  const verdictOn = (candidate, branch = tip) => judge(branch, candidate, { replaces });
  return { root, tip, on, verdictOn, rebased: on([tip], THEIRS + OWN, AUTHOR) };
}

test("a later commit may edit an own line that the rewrite kept", () => {
  const { tip, on, verdictOn, rebased } = refusedCandidate();
  const adapted = on([rebased], THEIRS + ADAPTED);
  assert.deepEqual(verdictOn(adapted), { ok: true });
  const newer = on([tip], `import math\n${THEIRS}`);
  const merge = on([adapted, newer], `import math\n${THEIRS}${ADAPTED}`);
  assert.deepEqual(verdictOn(merge, newer), { ok: true });
});

test("a later commit does not hide a line that the rewrite dropped, of either side", () => {
  const { tip, on, verdictOn } = refusedCandidate();
  const after = (text) => verdictOn(on([on([tip], text, AUTHOR)], text));
  assert.deepEqual(diffIn(after(THEIRS + SHORTENED)), ["-  size = gauge(x)"]);
  assert.deepEqual(diffIn(after(THEIRS.replace("  return size * size\n", "") + OWN)), [
    "-  return size * size",
  ]);
});

test("the branch's lines must still be in the last commit", () => {
  const { on, verdictOn, rebased } = refusedCandidate();
  assert.ok(diffIn(verdictOn(on([rebased], OWN))).includes("-def area(x):"));
});

test("a replayed commit is part of the rewrite", () => {
  const { on, verdictOn, rebased } = refusedCandidate();
  assert.deepEqual(diffIn(verdictOn(on([rebased], THEIRS + SHORTENED, AUTHOR))), [
    "-  size = gauge(x)",
  ]);
});

test("a merge that drops an own line is refused, even if a later commit changes that place", () => {
  const { root, tip, on, verdictOn } = refusedCandidate();
  const merge = on([on([root], OWN), tip], THEIRS);
  assert.ok(diffIn(verdictOn(on([merge], `${THEIRS}other()\n`))).includes("-def edge(x):"));
});
