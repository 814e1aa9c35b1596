/** Rule 5: a candidate that undoes a recent landing in passing. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { GateRequest } from "../../../src/merge/gate.ts";
import { diffIn, type Files, history, idsIn, numbered, padded, refusal } from "./history.ts";

/** Judges one commit on top of a branch with these trees. In its message, `$N` is the id of commit N. */
function judgeOn(trees: Files[], files: Files, message = "work", more: Partial<GateRequest> = {}) {
  const { commit, judge } = history();
  const ids: string[] = [];
  for (const [i, tree] of trees.entries()) ids.push(commit(tree, ids.slice(-1), `L${i}`));
  const text = message.replace(/\$(\d)/g, (_, i) => ids[i]!);
  return judge(ids.at(-1)!, commit(files, ids.slice(-1), text), more);
}

const before = { f: padded("x\n") };
const after = { f: padded("a\n"), g: "new\n" };
const stale = { ...before, own: "own\n" };

test("an old tree with own changes is refused, or warned about", () => {
  const verdict = refusal(judgeOn([before, after], stale));
  assert.deepEqual(verdict.files, ["f", "g"]);
  assert.deepEqual(diffIn(verdict), ["-a", "+x", "-new"]);
  assert.match(verdict.report, /^f, g: the candidate undoes everything in \w{12} \("L1"\)/m);
  const [, commit] = /everything in (\w{12})/.exec(verdict.report)!;
  assert.ok(verdict.report.includes(`back, run \`git cherry-pick -m 1 ${commit}\`.`));
  const lenient = judgeOn([before, after], stale, "work", { mode: "lenient" });
  assert.match(lenient.ok && lenient.warnings![0] || "", /undoes everything/);
  for (const more of [{ accepts: idsIn(verdict) }, { drops: ["f", "g"] }]) {
    assert.deepEqual(judgeOn([before, after], stale, "work", more), { ok: true });
  }
  refusal(judgeOn([before, after], stale, "work", { drops: ["f"] }));
});

test("the own changes may be in the same file", () => {
  refusal(judgeOn([before, after], { f: `own\n${before.f}` }));
});

test("two landings that changed one line are noticed", () => {
  refusal(judgeOn([before, { f: padded("a\n") }, { f: padded("b\n") }], stale));
});

test("a landing that renamed a file is noticed", () => {
  refusal(judgeOn([before, { g: before.f }], stale));
});

test("only the last 20 landings count, and the id does not change with them", () => {
  const judgeAfter = (count: number) => {
    const later = Array.from({ length: count }, (_, i) => ({ ...after, n: `${i}\n` }));
    return judgeOn([before, after, ...later], { ...stale, n: `${count - 1}\n` });
  };
  assert.deepEqual(idsIn(judgeAfter(19)), idsIn(judgeAfter(1)));
  assert.deepEqual(judgeAfter(20), { ok: true });
});

test("a landing that is partly undone and partly replaced gets a warning", () => {
  const old = { config: padded("RETRIES = 3\n"), readme: "title\n" };
  const landed = { config: padded("RETRIES = 203\n"), readme: "title\nx\n", x: "new\n" };
  const candidate = { ...old, config: padded("RETRIES = 7\n"), y: "own\n" };
  const verdict = judgeOn([old, landed], candidate);
  assert.match(
    verdict.ok && verdict.warnings![0] || "",
    /^config, readme, x: the candidate undoes or replaces everything in \w{12} \("L1"\)/,
  );
  assert.deepEqual(judgeOn([old, landed], { ...landed, config: candidate.config }), { ok: true });
});

const reverting = (commit: string): string => `Undo\n\nThis reverts commit ${commit}.`;

test("only the record of its revert excuses the loss of a landing", () => {
  assert.deepEqual(judgeOn([before, after], stale, reverting("$1")), { ok: true });
  for (const message of ["Revert L1", "fix(ui): revert L1", "L1 is reverted", reverting("$0")]) {
    refusal(judgeOn([before, after], stale, message));
  }
  const trees = [before, after, { ...after, h: "h\n" }];
  assert.deepEqual(refusal(judgeOn(trees, stale, reverting("$2"))).files, ["f", "g"]);
});

test("the revert of work that landed twice is not blamed for the first landing", () => {
  const trees = [before, after, before, { ...after, h: "h\n" }];
  assert.deepEqual(judgeOn(trees, before, reverting("$3")), { ok: true });
});

test("a candidate that only undoes a landing passes with a warning", () => {
  const verdict = judgeOn([before, after], before);
  assert.match(verdict.ok && verdict.warnings![0] || "", /candidate reverts \w{12} \("L1"\)/);
});

/** Each landing also adds a file that stays, so none is undone as a whole. */
function judgeOldCopy(path: string, versions: string[], message?: string, own = "own\n") {
  const others = (count: number) =>
    Object.fromEntries(Array.from({ length: count }, (_, i) => [`other${i}`, "x\n"]));
  const trees = versions.map((text, i) => ({ ...others(i), [path]: text }));
  return judgeOn(trees, { ...trees.at(-1), [path]: versions[0]!, own }, message);
}

test("a file that goes back before several landings is refused", () => {
  const versions = ["a\n", "a\nb\n", "a\nb\nc\n"];
  const verdict = judgeOldCopy("f", versions);
  assert.deepEqual(diffIn(verdict), ["-b", "-c"]);
  assert.match(refusal(verdict).report, /run `git diff --binary \w+ \w+ -- f \| git apply --3way`/);
  assert.deepEqual(judgeOldCopy("f", versions, reverting("$2")), { ok: true });
  assert.deepEqual(judgeOldCopy("yarn.lock", versions), { ok: true });
  assert.deepEqual(judgeOldCopy("f", versions.slice(0, 2)), { ok: true });
  assert.deepEqual(judgeOldCopy("f", ["limit 5\n", "limit 60\n", "limit 90\n"]), { ok: true });
});

test("the last of several reverts may bring a file back to its first version", () => {
  const landed = ["a\n", "a\nb\n", "a\nb\nc\n"];
  assert.deepEqual(judgeOldCopy("f", [...landed, "a\nb\n"], reverting("$1")), { ok: true });
  assert.deepEqual(judgeOldCopy("f", [...landed, "a\nc\n"], reverting("$2")), { ok: true });
  refusal(judgeOldCopy("f", [...landed, "a\nb\nc\nd\n"], reverting("$2")));
  refusal(judgeOldCopy("f", [...landed, "a\nb\nc\nb\n"], reverting("$3")));
});

test("a file may go back before several landings if their lines move to another", () => {
  const versions = ["nothing yet\n", "add login\n", "add login\nadd cart\n"];
  assert.deepEqual(judgeOldCopy("notes", versions, undefined, versions[2]), { ok: true });
  refusal(judgeOldCopy("notes", versions, undefined, versions[1]));
});

test("a recorded landing is protected behind the second parent of a merge", () => {
  const { commit, judge } = history();
  const root = commit(before);
  const first = commit(after, [root]);
  const second = commit({ ...after, h: "h\n" }, [first]);
  const others = { h: "h\n", i: "i\n" };
  const tip = commit({ ...after, ...others }, [commit({ ...before, i: "i\n" }, [root]), second]);
  const candidate = commit({ ...stale, ...others }, [tip]);
  const earlier = [{ tip: first, landed: second }, { tip: root, landed: first }];
  // The merge was pushed directly, or it landed as a fast-forward.
  for (const landings of [earlier, [{ tip: second, landed: tip }, ...earlier]]) {
    assert.deepEqual(refusal(judge(tip, candidate, { landings })).files, ["f", "g"]);
  }
});

const body = numbered("body", 4);
const passing: Record<string, Parameters<typeof judgeOn>> = {
  "a deletion that is undone in part": [
    [{ f: `a\n${body}b\n` }, { f: body }],
    { f: `a\n${body}`, own: "own\n" },
  ],
  "the next version after a release": [
    [{ log: `Unreleased\n${body}`, v: "1.dev\n" }, { log: `Released\n${body}`, v: "1\n" }],
    { log: `Unreleased\n2\nReleased\n${body}`, v: "2.dev\n" },
  ],
  "a landing of which one line survives": [[before, after], { ...stale, g: "new\nmore\n" }],
  "a landing that is undone in part": [[before, after], { ...stale, g: "new\n" }],
  "a new line that is edited": [[{ f: padded("") }, { f: padded("a\n") }], stale],
  "a new file that is renamed": [[before, { ...before, g: body }], { ...stale, h: `${body}1\n` }],
  "new lines that move to another file": [[before, { f: before.f + body }], { ...stale, h: body }],
  "a landing that the branch reverted": [[before, { f: after.f }, before], { f: `1\n${before.f}` }],
  "a landing of whitespace": [[before, { f: padded("  x\n") }], stale],
};
for (const [name, args] of Object.entries(passing)) {
  test(`${name} passes`, () => assert.deepEqual(judgeOn(...args), { ok: true }));
}

const fn = (name, ...lines) => `\nfunction ${name}(x) {\n${lines.join("\n")}\n}\n`;
const library = (...lines) => fn("top", "start(x);") + body + fn("first", ...lines);
const first = library("return helper(x);");
const second = fn("second", "return helper(x) + 1;");
const judgeFile = (old, landed, f) => judgeOn([{ f: old }, { f: landed }], { f });

test("an edit of a new function and of the one above it undoes nothing", () => {
  for (const old of [first, `// Once called helper.\n${first}`]) {
    for (const call of ["escape(x)", "helper(x, true)"]) {
      const edited = (old + second).replaceAll("helper(x)", call);
      assert.deepEqual(judgeFile(old, old + second, edited), { ok: true });
    }
  }
});

test("a rename undoes nothing although the old name is as frequent as before the landing", () => {
  const old = `// Once called helper.\n${first}`;
  const renamed = (first + second).replaceAll("helper", "escape");
  const edited = `// Once called helper, and then helper.\n${renamed}`;
  assert.deepEqual(judgeFile(old, old + second, edited), { ok: true });
});

const guard = (condition) => `if (${condition}) {\nreturn null;\n}\n`;
const stub = fn("second", "return null;");
const staleCopies = {
  "the same rename": [first, first + second, first.replace("helper", "escape")],
  "an erased line": [first, library("check(x);", "return helper(x);"), `own\n${first}`],
  "the landing's braces and blank lines": [first, first + second, fn("own", "own();") + first],
  "the landing's statement elsewhere": [first, first + stub, fn("own", "return null;") + first],
  "the landing's statement next to its place": [first, first + stub, library("return null;")],
  "the landing's statement in its place": [
    first,
    first + stub,
    library("return escape(x);") + fn("own", "return null;"),
  ],
  "all of the landing's words elsewhere": [first, first + guard("!x"), guard("x.own") + first],
};
for (const [name, [old, landed, copy]] of Object.entries(staleCopies)) {
  test(`an old copy with ${name} is refused`, () => {
    assert.match(refusal(judgeFile(old, landed, copy)).report, /undoes everything/);
  });
}

test("an ordinary candidate costs no file of earlier landings", () => {
  const { db, commit, judge } = history();
  const tip = commit(after, [commit(before)]);
  const candidate = commit({ ...after, f: padded("b\n") }, [tip]);
  const read = db.read;
  const blobs = new Set<string>();
  db.read = (oid) => {
    const object = read(oid);
    if (object.type === "blob") blobs.add(new TextDecoder().decode(object.data));
    return object;
  };
  assert.deepEqual(judge(tip, candidate), { ok: true });
  assert.deepEqual([...blobs], [padded("b\n")]);
});

test("a new changelog entry in the place of the landing's does not excuse an old tree", () => {
  const log = (entry: string) => ({ "CHANGELOG.md": `## Unreleased\n\n- Old\n${entry}` });
  const trees = [{ ...before, ...log("") }, { ...after, ...log("- Theirs\n") }];
  const old = { ...stale, ...log("- Mine\n") };
  refusal(judgeOn(trees, old));
  assert.ok(judgeOn([log(""), log("- Typo\n")], log("- Reworded\n")).ok);
});

test("a landing is noticed although a later one has reworded all its lines", () => {
  const trees = [
    { f: padded(""), g: "one\n" },
    { f: padded("limit = 3\n"), g: "one\n" },
    { f: padded("limit = 4\n"), g: "two\n" },
  ];
  const verdict = refusal(judgeOn(trees, { f: `own\n${padded("")}`, g: "two\n" }));
  assert.match(verdict.report, /^f: the candidate undoes everything in \w{12} \("L1"\)/m);
});
