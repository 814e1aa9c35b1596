/** A loss that is put back is made good, whatever else later commits do to the file. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git, write } from "../../helpers/git.ts";
import { follow } from "./follow.ts";
import { apart, merge, merged, passes, refused, refuses, step } from "./repo.ts";

const LINES = Array.from({ length: 30 }, (_, i) => `const a_${i} = make_${i}(arg_${i});\n`);
const CHECK = "checkAuth(user, token);\n";
const file = (lines: readonly string[]) => ({ "a.js": lines.join("") });
const guarded = (lines: readonly string[]) => lines.toSpliced(1, 0, CHECK);

const EDITS: Record<string, (lines: string[]) => string[]> = {
  "a deletion": (lines) => lines.toSpliced(-5, 1),
  "a comment in place of a block": (lines) => lines.toSpliced(-12, 8, "// gone\n"),
};

for (const [name, edit] of Object.entries(EDITS)) {
  test(`${name} elsewhere forgives nothing, and the advice then leads to a landing`, () => {
    const dir = apart(file(LINES), file(guarded(LINES)), { own: "own\n" });
    merge(dir, ["-s", "ours"]);
    step(dir, file(edit(LINES)));
    follow(dir, refused(dir).report);
    passes(dir);
  });

  test(`${name} elsewhere doesn't keep a conflict's loss from being repaired`, () => {
    const his = LINES.toSpliced(1, 0, "logIt(foo, bar);\n");
    const dir = merged(file(LINES), file(guarded(LINES)), file(his), file(his));
    step(dir, file(edit(his)));
    refuses(dir, ["a.js"], /> checkAuth/);
    step(dir, file(guarded(edit(his))));
    passes(dir);
  });

  test(`${name} elsewhere, while markers stand, is no loss of the merge's; one side taken is`, () => {
    const his = LINES.toSpliced(1, 0, "logIt(foo, bar);\n");
    const dir = merged(file(LINES), file(guarded(LINES)), file(his), {});
    step(dir, file(edit(his)));
    refuses(dir, ["a.js"], /> checkAuth/);
    step(dir, file(guarded(edit(his))));
    passes(dir);
  });
}

test("a value moved to another column of a table is an edit", () => {
  const table = (first: string, second: string) => ({
    "a.tsv": `id\tprice\toff\n${first}\n${second}\n`,
  });
  const sides = [
    table("k1\t50\t", "k2\t7\t1"),
    table("k1\t\t50", "k2\t7\t1"),
    table("k1\t50\t", "k2\t8\t1"),
  ] as const;
  refuses(merged(...sides, (dir) => void git(dir, "checkout", "--ours", "a.tsv")), ["a.tsv"]);
  passes(merged(...sides, table("k1\t\t50", "k2\t8\t1")));
});

test("a lost rename stays lost when later merges bring the branch's edits to the old name", () => {
  const dir = apart(file(LINES.slice(0, 10)), (dir) => void git(dir, "mv", "a.js", "b.js"), {
    own: "own\n",
  });
  merge(dir, ["-s", "ours"]);
  git(dir, "checkout", "-q", "main");
  step(dir, { "b.js": LINES.join("") });
  git(dir, "checkout", "-q", "feat");
  merge(dir);
  follow(dir, refused(dir).report);
  assert.equal(git(dir, "diff", "--name-only", "main"), "own");
  passes(dir);
});

test("one that was edited too, and rewritten since, is moved and not deleted", () => {
  const dir = apart(file(LINES.slice(0, 10)), (dir) => {
    git(dir, "mv", "a.js", "b.js");
    write(dir, "b.js", LINES.slice(0, 11).join(""));
  }, { own: "own\n" });
  const rewritten = LINES.slice(11).join("");
  merge(dir, ["-s", "ours"]);
  git(dir, "checkout", "-q", "main");
  step(dir, { "b.js": rewritten });
  git(dir, "checkout", "-q", "feat");
  merge(dir, ["-s", "ours"], { "a.js": rewritten });
  assert.match(refused(dir).report, /git mv -- a\.js b\.js/);
});
