/** The commits that each landing method makes. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import { tryGit } from "../../../helpers/git.ts";
import { lines, newBranch } from "./branch.ts";

const ANN = "Ann <ann@example.com>";
const ZOE = "Zoë <zoe@example.com>";

async function moved(settings: object) {
  const branch = await newBranch(settings);
  branch.push(branch.commit(branch.base, "other", { f: lines({ 20: "other" }) }));
  return branch;
}

test("the default merge commit has the task's author, and a trailer for each accepted finding", async () => {
  const branch = await moved({});
  const { tip } = branch;
  const candidate = branch.commit(branch.base, "Add a\n\nWhy.", { a: "a" }, ZOE);
  const made = await branch.add(candidate, { drops: ["x"], accepts: ["1a2b", "3c4d"] });
  assert.equal(
    Buffer.from(made.objects.read(made.commit).data).toString(),
    `tree ${made.tree}\nparent ${tip}\nparent ${candidate}\n` +
      `author ${ZOE} 1700000000 +0000\n` +
      "committer agentq <agentq@localhost> 1700000000 +0000\n\n" +
      `Add a\n\nAgentq-Ticket: 0\nAgentq-Candidate: ${candidate}\n` +
      "Agentq-Drop: x\nAgentq-Accept: 1a2b\nAgentq-Accept: 3c4d\n",
  );
  assert.equal(made.method, undefined);
  assert.deepEqual(await branch.publish(), [made.commit]);
});

test("a merge commit is by agentq if the task's author has no address", async () => {
  const branch = await moved({});
  const made = await branch.land(branch.commit(branch.base, "Add a", { a: "a" }, "Ann <>"));
  assert.equal(branch.git("show", "-s", "--format=%ae", made.commit), "agentq@localhost");
});

for (const method of ["merge", "squash", "rebase"]) {
  test(`${method}: two machines make the same commits, with the configured committer`, async () => {
    const branch = await moved({ method, committer: { name: "Bøt", email: "bot@example.com" } });
    const { tip } = branch;
    const first = branch.commit(branch.base, "one", { a: "a" }, ANN);
    const candidate = branch.commit(first, "two", { f: lines({ 1: "two" }) }, ANN);
    const ours = { drops: ["x"], accepts: ["1a2b"] };
    const elsewhere = await branch.merge(
      candidate,
      ours,
      await branch.machine({ "user.name": "X" }),
    );
    const made = await branch.land(candidate, ours);
    assert.equal(elsewhere.commit, made.commit);

    const show = (format: string) => branch.git("show", "-s", `--format=${format}`, made.commit);
    assert.equal(show("%cn <%ce>"), "Bøt <bot@example.com>");
    assert.equal(show("%an <%ae>"), method === "merge" ? "Bøt <bot@example.com>" : ANN);
    assert.match(show("%(trailers)"), /^Agentq-Drop: x\nAgentq-Accept: 1a2b$/m);
    assert.ok(show("%(trailers)").startsWith(`Agentq-Ticket: 0\nAgentq-Candidate: ${candidate}\n`));
    assert.equal(branch.git("rev-parse", `${made.commit}~${method === "rebase" ? 2 : 1}`), tip);
    branch.git("fsck", "--strict", "--no-dangling", made.commit);
  });

  test(`${method}: conflicts and lost work are refused`, async () => {
    const branch = await moved({ method });
    const conflict = await branch.merge(branch.commit(branch.base, "x", { f: lines({ 20: "x" }) }));
    assert.deepEqual([conflict.reason, conflict.files], ["merge refused", ["f"]]);
    branch.commit(branch.base, "a", { a: "a" });
    branch.git("merge", "-q", "-s", "ours", "-m", "Merge main", branch.tip);
    const loss = await branch.merge(branch.git("rev-parse", "HEAD"));
    assert.deepEqual([loss.reason, loss.files], ["a merge on the branch was refused", ["f"]]);
  });
}

test("a squash keeps all messages and trailers, and credits each other author once", async () => {
  const branch = await moved({ method: "squash" });
  let at = branch.commit(branch.base, "Add a\n\nBecause.\n\nFixes: #1\nSee: one\n two\n", {
    a: "a",
  }, ANN);
  at = branch.commit(at, "Add b\r\n\r\nNote: this is text\r\nand no trailer.\r\n", { b: "b" }, ZOE);
  at = branch.commit(
    at,
    "Add c\n\nFixes: #1\nCo-authored-by: Bo <BO@example.com>\n",
    { c: "c" },
    ZOE,
  );
  at = branch.commit(at, "Add d", { d: "d" }, "Bo <bo@example.com>");
  const made = await branch.land(at);
  assert.equal(made.method, "squash");
  assert.deepEqual(branch.log("%an|%B").slice(1), [
    "Ann|Add a\n\nBecause.\n\n* Add b\n\nNote: this is text\nand no trailer.\n\n* Add c\n\n* Add d\n\n" +
    `Fixes: #1\nSee: one\n two\nCo-authored-by: Bo <BO@example.com>\nCo-authored-by: ${ZOE}\n` +
    `Agentq-Ticket: 0\nAgentq-Candidate: ${at}\n`,
  ]);
});

test("a title becomes the subject of a squash, also on top of the tip", async () => {
  const branch = await newBranch({ method: "squash" });
  await branch.land(branch.commit(branch.base, "wip\n\nDetails.", { a: "a" }), { title: "Add\na" });
  assert.match(branch.log("%B")[0]!, /^Add a\n\n\* wip\n\nDetails\.\n\nAgentq-Ticket: 0\n/);
});

test("a rebase keeps authors, dates and messages, and drops only commits that became empty", async () => {
  const branch = await moved({ method: "rebase" });
  const one = branch.commit(branch.base, "one\n\n  body \n\nFixes: #1\n", { a: "a" }, ANN);
  const same = branch.commit(one, "same as other", { f: lines({ 20: "other" }) });
  const empty = branch.commit(same, "empty on purpose", {});
  const last = branch.commit(empty, "last\n\nSigned-off-by: Z <z@z>\n", { b: "b" }, ZOE);
  const made = await branch.land(last);
  assert.deepEqual([made.method, made.warnings], ["rebase", []]);
  const format = "%an %ae %ad %B";
  const [a, b, c] = [one, empty, last].map((oid) =>
    branch.git("show", "-s", `--format=${format}`, oid)
  );
  assert.deepEqual(branch.log(format).slice(1), [
    a,
    b,
    `${c}Agentq-Ticket: 0\nAgentq-Candidate: ${last}\n`,
  ]);
});

for (const method of ["squash", "rebase"]) {
  test(`${method}: a commit in another encoding is converted, and its old signature removed`, async () => {
    const branch = await moved({ method });
    const tree = branch.git("rev-parse", `${branch.commit(branch.base, "a", { a: "a" })}^{tree}`);
    const who = "René <r@example.com> 1700000000 +0100";
    const input = Buffer.from(
      `tree ${tree}\nparent ${branch.base}\nauthor ${who}\ncommitter ${who}\n` +
        "encoding ISO-8859-1\ngpgsig old\n signature\n\nCafé\n",
      "latin1",
    );
    const stored = tryGit(branch.dir, ["hash-object", "-tcommit", "-w", "--stdin"], { input });
    await branch.land(stored.stdout.trim());
    const content = branch.git("cat-file", "commit", branch.tip);
    assert.match(
      content,
      /\nauthor René <r@example.com> 1700000000 \+0100\ncommitter .*\n\nCafé\n/,
    );
  });

  test(`${method}: a candidate that changes no file is nothing to land`, async () => {
    const branch = await moved({ method });
    const duplicate = branch.commit(branch.base, "again", { f: lines({ 20: "other" }) });
    const undone = branch.commit(branch.commit(branch.tip, "add", { a: "a" }), "undo", { a: null });
    for (const candidate of [duplicate, undone, branch.commit(branch.tip, "empty", {})]) {
      assert.equal((await branch.merge(candidate)).reason, "nothing to land");
    }
  });
}

test("a rebase leaves commits that are on the tip alone, unless a committer is set", async () => {
  const plain = await newBranch({ method: "rebase" });
  const candidate = plain.commit(plain.base, "a", { a: "a" });
  const made = await plain.land(candidate);
  assert.deepEqual([made.commit, made.method], [candidate, undefined]);

  const named = await newBranch({ method: "rebase", committer: { name: "B", email: "b@b" } });
  await named.land(named.commit(named.base, "a", { a: "a" }));
  assert.deepEqual(named.log("%ce"), ["b@b"]);
});

test("a committer keeps its last dot", async () => {
  const committer = { name: "Acme Inc.", email: "b@b" };
  const branch = await newBranch({ method: "squash", committer });
  await branch.land(branch.commit(branch.base, "a", { a: "a" }));
  assert.deepEqual(branch.log("%cn"), ["Acme Inc."]);
});

test("a rebase falls back to a squash for merge commits", async () => {
  const branch = await moved({ method: "rebase" });
  branch.commit(branch.base, "Add a", { a: "a" });
  branch.git("merge", "-q", "--no-edit", branch.tip);
  const made = await branch.land(branch.git("rev-parse", "HEAD"));
  assert.equal(made.method, "squash");
  assert.match(made.warnings!.join(), /squashed, not rebased: it contains merge commits/);
  assert.match(branch.log("%B")[1]!, /^Add a\n\nAgentq-Ticket/);
});

test("a rebase falls back to a squash if one commit conflicts and the whole does not", async () => {
  const branch = await moved({ method: "rebase" });
  const first = branch.commit(branch.base, "try", { f: lines({ 20: "try" }) });
  const made = await branch.land(branch.commit(first, "elsewhere", { f: lines({ 1: "new" }) }));
  assert.equal(made.method, "squash");
  assert.match(made.warnings!.join(), new RegExp(`${first.slice(0, 12)} conflicts`));
  assert.equal(branch.file("f"), lines({ 1: "new", 20: "other" }));
});

test("a rebase falls back to a squash where it would undo a change of the branch", async () => {
  const branch = await moved({ method: "rebase" });
  const same = branch.commit(branch.base, "same as other", { f: lines({ 20: "other" }) });
  const made = await branch.land(branch.commit(same, "take it back", { f: lines(), a: "a" }));
  assert.equal(made.method, "squash");
  assert.match(made.warnings!.join(), /different files/);
  assert.equal(branch.file("f"), lines({ 20: "other" }));
});
