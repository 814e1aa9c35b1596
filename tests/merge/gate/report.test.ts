/** What a refusal says, and how `--accept` and `--drop` answer it. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import { quotePath, unquotePath } from "../../../src/git/paths/path-quote.ts";
import { dropFlag, dropMatcher } from "../../../src/merge/gate/drops.ts";
import { history, idsIn, judgeMerge, numbered, padded, refusal } from "./history.ts";

const LOSS = ["", "a\n", "b\n", "b\n"];
const named = (names: string[], texts: string[]) =>
  texts.map((text) => Object.fromEntries(names.map((name) => [name, padded(text)])));

test("a refusal names the file, the commit, the lines and two ways forward", () => {
  const verdict = refusal(judgeMerge(LOSS));
  const [id] = idsIn(verdict);
  assert.deepEqual([verdict.files, verdict.regions], [["f"], ["f:6-6"]]);
  assert.deepEqual(verdict.report.replace(/\b\w{12}\b(?= \(")/, "COMMIT").split("\n").slice(1), [
    `f: the conflict resolution drops 1 line from COMMIT ("the branch's change") [id ${id}]`,
    "@@ line 6 @@",
    "-a",
    "To fix this, restore the changes, then run `agentq commit -m 'Repair the dropped changes'` and `agentq submit`.",
    `If this is intended, run: agentq submit --accept ${id}`,
    "",
  ]);
});

test("it names the commit that brought the line, not a merge or a later edit of the file", () => {
  const { commit, judge } = history();
  const root = commit({ f: padded("") });
  const brought = commit({ f: padded("a\n") }, [root], "add a");
  const landed = commit({ f: padded("a\n"), g: "" }, [
    commit({ f: padded(""), g: "" }, [root]),
    brought,
  ]);
  const tip = commit({ f: padded("a\n") + "end\n", g: "" }, [landed]);
  const own = commit({ f: padded("b\n") }, [root]);
  const { report } = refusal(judge(tip, commit({ f: padded("b\n") + "end\n", g: "" }, [own, tip])));
  assert.ok(report.includes(`${brought.slice(0, 12)} ("add a")`), report);
});

test("an id covers exactly one finding, wherever its lines are", () => {
  const accepts = idsIn(judgeMerge(LOSS));
  assert.deepEqual(judgeMerge(LOSS, { accepts }), { ok: true });
  const shifted = LOSS.map((text) => numbered("more", 3) + text);
  assert.deepEqual(judgeMerge(shifted, { accepts }), { ok: true });
  const more = refusal(judgeMerge(["", "a\nc\n", "b\n", "b\n"], { accepts }));
  assert.match(more.report, new RegExp(`No finding matches --accept ${accepts[0]}`));
  const two = refusal(judgeMerge(named(["f", "g"], LOSS), { accepts }));
  assert.deepEqual(two.files, ["g"]);
  assert.ok(
    two.report.includes(`agentq submit --accept ${accepts[0]} --accept ${idsIn(two)[0]}\n`),
  );
});

test("--drop covers a file, but not the markers of a merge", () => {
  assert.deepEqual(judgeMerge(LOSS, { drops: ["f"] }), { ok: true });
  const marked = "<<<<<<< HEAD\nb\n=======\na\n>>>>>>> main\n";
  const merge = ["", "a\n", "b\n", marked];
  const accepts = idsIn(judgeMerge(merge, { drops: ["*"] }));
  assert.deepEqual(judgeMerge(merge, { accepts }), { ok: true });
  const { commit, judge } = history();
  const tip = commit({ f: "text\n" });
  assert.deepEqual(judge(tip, commit({ f: marked }, [tip]), { drops: ["f"] }), { ok: true });
});

test("a refusal has at most 12 lines besides the diff", () => {
  const names = ["CHANGELOG.md", ...Array.from({ length: 60 }, (_, i) => `f${i}`)];
  const merge = named(names, ["", numbered("a", 100), "b\n", "b\n"]);
  const { commit, judge } = history();
  const root = commit(merge[0]!);
  const sides = [commit(merge[1]!, [root]), commit(merge[2]!, [root])] as const;
  const conflict = refusal(judge(...sides));
  assert.deepEqual(judge(...sides, { mode: "off" }), conflict);
  assert.equal(conflict.reason, "merge refused");
  assert.match(conflict.report, /`agentq sync`[^]*`agentq commit` and `agentq submit`/);
  for (const { files, report } of [conflict, refusal(judgeMerge(merge, { drops: ["none"] }))]) {
    assert.equal(files.length, 61);
    assert.ok(report.trimEnd().split("\n").filter((line) => !/^[-+@]/.test(line)).length <= 12);
    assert.doesNotMatch(report, /union/);
  }
});

test("names and lines cannot act on a terminal or pass for lines of the report", () => {
  const name = "x\nticket 9: landed";
  const verdict = refusal(judgeMerge(named([name], ["", "a\x1b[2J\u202e é\n", "b\n", "b\n"])));
  assert.deepEqual(verdict.files, [name]);
  assert.match(verdict.report, /^"x\\nticket 9: landed": /m);
  assert.match(verdict.report, /^-a\\u\{1b\}\[2J\\u\{202e\} é$/m);
});

test("--drop takes paths, directories and globs whose stars match slashes", () => {
  const drops = dropMatcher(["a.txt", "dir/", "*.lock", "src/*/gen", "app/[id]/*"]);
  const paths = ["a.txt", "dir/x/y", "deep/er.lock", "src/a/b/gen", "app/[id]/page"];
  assert.deepEqual([...paths, "a.txt2", "dirx"].filter(drops), paths);
  assert.equal(dropFlag("a*"), `--drop='"a*"'`);
});

test("--drop takes a path as a report prints it", () => {
  const utf8 = Buffer.from("bell\x07é").toString("latin1");
  for (const path of ['"q.txt', "bad\xff.txt", "back\\slash\n", "dir\n/a", utf8]) {
    assert.equal(unquotePath(quotePath(path)), path);
    const matches = dropMatcher([quotePath(path)]);
    assert.deepEqual([path, `${path}2`, `${path}/below`].map(matches), [true, false, true]);
  }
  assert.equal(dropMatcher(['"*"'])("any"), false);
});
