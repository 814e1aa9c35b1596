/** Candidates that share commits with a squashed or rebased one. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { lines, newBranch } from "./branch.ts";

for (const method of ["squash", "rebase"]) {
  /** A branch that has moved, and a parent change of two commits that has not landed yet. */
  const stack = async () => {
    const branch = await newBranch({ method });
    branch.push(branch.commit(branch.base, "other", { other: "other" }));
    const first = branch.commit(branch.base, "first", { f: lines({ 5: "parent" }), temp: "temp" });
    return { branch, first, parent: branch.commit(first, "parent", { p: "p" }) };
  };

  describe(method, () => {
    test("a child edits and deletes what its parent added, published or ahead in the train", async () => {
      const { branch, parent } = await stack();
      const child = branch.commit(parent, "child", { f: lines({ 5: "child" }), temp: null });
      await branch.add(parent);
      const inTrain = await branch.merge(child);
      await branch.publish();
      const elsewhere = await branch.merge(child, {}, await branch.machine());
      const made = await branch.land(child);
      assert.deepEqual([inTrain.commit, elsewhere.commit], [made.commit, made.commit]);
      assert.deepEqual([made.method, made.base], [method, parent]);
      assert.equal(branch.file("f"), lines({ 5: "child" }));
      assert.deepEqual(branch.files(), ["agentq.json", "f", "other", "p"]);
      assert.match(branch.log("%B").at(-1)!, /^child\n\nAgentq-Ticket: 1\n/);
    });

    test("a group in one train reverts nothing that landed between its members", async () => {
      const { branch, parent } = await stack();
      const child = branch.commit(parent, "child", { c: "c" });
      await branch.land(parent);
      const cleanup = branch.commit(branch.tip, "cleanup", { f: lines({ 5: "x" }), temp: null });
      const old = branch.commit(branch.base, "old", { f: lines({ 25: "old" }) });
      const grandchild = branch.commit(child, "grandchild", { c: "changed" });
      for (const candidate of [cleanup, child, old, grandchild]) await branch.add(candidate);
      await branch.publish();
      assert.equal(branch.file("f"), lines({ 5: "x", 25: "old" }));
      assert.equal(branch.file("c"), "changed");
      assert.deepEqual(branch.files(), ["agentq.json", "c", "f", "other", "p"]);
    });

    test("a sibling shares a commit that was never submitted by itself", async () => {
      const { branch, first, parent } = await stack();
      await branch.land(parent);
      const made = await branch.land(branch.commit(first, "sibling", { f: lines({ 5: "s" }) }));
      assert.equal(made.base, first);
      assert.equal(branch.file("f"), lines({ 5: "s" }));
    });

    test("a child that merged the branch lands without its parent's messages", async () => {
      const { branch, parent } = await stack();
      await branch.land(parent);
      branch.commit(parent, "child", { c: "c" });
      branch.git("merge", "-q", "--no-edit", branch.tip);
      await branch.land(branch.git("rev-parse", "HEAD"));
      assert.match(branch.log("%B").at(-1)!, /^child\n\nAgentq-Ticket: 1\n/);
    });

    test("a second submit is nothing to land, but a reverted change can be applied again", async () => {
      const { branch, first, parent } = await stack();
      await branch.land(parent);
      await branch.land(branch.commit(branch.tip, "Revert", { f: lines(), temp: null, p: null }));
      for (const again of [parent, first]) {
        assert.equal((await branch.merge(again)).reason, "nothing to land");
      }
      // The copy has the same patch id and the same trailers as the reverted landing.
      branch.git("checkout", "-q", "--detach", branch.tip);
      branch.git("cherry-pick", branch.landings[0]!.landed);
      await branch.land(branch.git("rev-parse", "HEAD"));
      assert.equal(branch.file("p"), "p");
    });

    test("a child lands after the method changes to merge", async () => {
      const { branch, parent } = await stack();
      await branch.land(parent);
      branch.push(branch.commit(branch.tip, "settings", { "agentq.json": "{}" }));
      const made = await branch.land(branch.commit(parent, "child", { temp: null }));
      assert.equal(made.method, undefined);
      assert.ok(!branch.files().includes("temp"));
    });
  });
}

test("trailers without a record in the done chain do not count as a landing", async () => {
  const branch = await newBranch({ method: "squash" });
  for (const name of "abc") await branch.land(branch.commit(branch.tip, name, { [name]: name }));
  const candidate = branch.commit(branch.tip, "work", { work: "work" });
  const copied = `copied\n\nAgentq-Ticket: 0\nAgentq-Candidate: ${candidate}\n`;
  branch.push(branch.commit(branch.tip, copied, { x: "x" }));
  await branch.land(candidate);
  assert.equal(branch.file("work"), "work");
  assert.equal(branch.landingsRead, 1);
});

test("a landing that was rewound off the branch lands again", async () => {
  const branch = await newBranch({ method: "squash" });
  const parent = branch.commit(branch.base, "parent", { p: "p" });
  const child = branch.commit(parent, "child", { p: "child" });
  const kept = await branch.land(parent);
  await branch.land(child);
  branch.push(kept.commit);
  await branch.land(child);
  assert.equal(branch.file("p"), "child");
});

test("plain merges read no landings", async () => {
  const branch = await newBranch({});
  for (const name of "abc") await branch.land(branch.commit(branch.base, name, { [name]: name }));
  assert.equal(branch.landingsRead, 0);
});

test("only the landings since the fork are read, also for a long-lived local branch", async () => {
  const branch = await newBranch({ method: "squash" });
  let head = branch.base;
  const reads = [];
  for (const name of "abcde") {
    branch.commit(head, name, { [name]: name });
    branch.git("merge", "-q", "--no-edit", branch.tip);
    head = branch.git("rev-parse", "HEAD");
    branch.landingsRead = 0;
    await branch.land(head);
    reads.push(branch.landingsRead);
  }
  assert.deepEqual(reads, [0, 1, 1, 1, 1]);
  branch.landingsRead = 0;
  await branch.land(branch.commit(`${branch.tip}~2`, "late", { late: "late" }));
  assert.equal(branch.landingsRead, 0, "no landing since the fork names its commit");
});
