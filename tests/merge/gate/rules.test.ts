/** Rules 1 to 4 on merge commits: what each must refuse, and what it must let through. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { describe, test } from "node:test";
import fc from "fast-check";
import { mergeTexts } from "../../../src/merge/text/merge3.ts";
import { size } from "../../helpers/size.ts";
import { diffIn, history, judgeMerge, type Merge, numbered, padded, refusal } from "./history.ts";

/** It must not matter which side is the branch. */
const bothWays = ([base, a, b, ...rest]: Merge): Merge[] => [
  [base!, a!, b!, ...rest],
  [base!, b!, a!, ...rest],
];

function refuses(name: string, rule: number, merge: Merge, diff: string[]): void {
  test(`refuses ${name}`, () => {
    for (const versions of bothWays(merge)) {
      const verdict = judgeMerge(versions);
      assert.equal(refusal(verdict).reason, "a merge on the branch was refused");
      assert.deepEqual(diffIn(verdict), diff);
      const lenient = judgeMerge(versions, { mode: "lenient" });
      if (rule < 4) assert.deepEqual(lenient, verdict);
      else assert.equal(lenient.ok && lenient.warnings?.length, 1);
      assert.deepEqual(judgeMerge(versions, { mode: "off" }), { ok: true });
    }
  });
}

function passes(name: string, merge: Merge): void {
  test(`passes ${name}`, () => {
    for (const versions of bothWays(merge)) assert.deepEqual(judgeMerge(versions), { ok: true });
  });
}

const GAP = numbered("gap", 5);
const BODY = numbered("body", 10);

describe("rule 1", () => {
  const sides = ["x\n", "a\n", "b\n"];
  const marked = "<<<<<<< HEAD\nb\n=======\na\n>>>>>>> main\n";
  const shown = (text: string) => text.trimEnd().split("\n").map((line) => `+${line}`);
  refuses("markers", 1, [...sides, marked], shown(marked));
  const indented = marked.replace(/^(?=.)/gm, "  ");
  refuses("indented markers", 1, [...sides, indented], shown(indented));
  refuses("markers with CRLF", 1, [...sides, marked.replaceAll("\n", "\r\n")], shown(marked));
  refuses("a closing marker alone", 1, [...sides, "b\na\n>>>>>>> main\n"], ["+>>>>>>> main"]);
  refuses("a divider alone", 1, [...sides, "b\n=======\na\n"], ["+======="]);
  refuses(
    "markers in a lock file",
    1,
    [...sides, marked].map((text) => ({ "yarn.lock": text })),
    shown(marked),
  );
  passes("markers that a later commit removes", [...sides, marked, "a and b\n"]);
  passes("markers of one side that the merge removes", ["", marked, "c\n", "a\nb\nc\n"]);
  passes("an underline that one side wrote", [
    "",
    "Changes\n=======\n",
    "b\n",
    "Changes\n=======\nb\n",
  ]);
  passes("an example that was there before", [...sides, "a and b\n"].map((text) => marked + text));

  test("in ordinary commits: refuses markers in an old or renamed file, passes a new fixture", () => {
    const { commit, judge } = history();
    const tip = commit({ f: padded("a\n") });
    assert.deepEqual(refusal(judge(tip, commit({ f: padded(marked) }, [tip]))).regions, ["f:6-10"]);
    assert.deepEqual(refusal(judge(tip, commit({ g: padded(marked) }, [tip]))).files, ["g"]);
    const withNew = (text: string, parent = tip) => commit({ f: padded("a\n"), g: text }, [parent]);
    assert.deepEqual(judge(tip, withNew(marked)), { ok: true });
    assert.deepEqual(refusal(judge(tip, withNew(marked, withNew("a\n")))).files, ["g"]);
  });

  test("follows conflict-marker-size", () => {
    const { commit, judge } = history();
    const attributes = { ".gitattributes": "f conflict-marker-size=12\n" };
    const tip = commit({ ...attributes, f: "a\n" });
    assert.deepEqual(judge(tip, commit({ ...attributes, f: marked }, [tip])), { ok: true });
    const long = marked.replace(/^([<=>])\1+/gm, (_, sign) => sign.repeat(12));
    refusal(judge(tip, commit({ ...attributes, f: long }, [tip])));
  });
});

describe("rule 2", () => {
  const [base, a, b] = [`x\n${GAP}y\n`, `a\n${GAP}y\n`, `x\n${GAP}b\n`];
  const own = { own: "own\n" };
  refuses("a hunk put back", 2, [base, a, b, b], ["-a", "+x"]);
  refuses("it with other whitespace", 2, [base, a, b, `  x\r\n\n${GAP}b\n`], ["-a", "+x"]);
  refuses("an insertion left out", 2, [base, `new\n${base}`, b, b], ["-new"]);
  refuses("a deleted line that is back", 2, [base, `${GAP}y\n`, b, b], ["+x"]);
  refuses("a line that is also elsewhere", 2, [base, `y\n${base}`, base, base], ["-y"]);
  refuses("a move undone", 2, [`x\n${GAP}`, `${GAP}x\n`, `x\n${GAP}`, `x\n${GAP}`], ["+x", "-x"]);
  refuses("a change of both sides put back", 2, [base, a, a, base], ["-a", "+x"]);
  refuses("a lowered version put back", 2, ["v 1.2\n", "v 1.1\n", "v 1.2\n", "v 1.2\n"], [
    "-v 1.1",
    "+v 1.2",
  ]);
  refuses("a new file left out", 2, [{}, { f: "new\n" }, own, own], ["-new"]);
  refuses("a new empty file left out", 2, [{}, { f: "" }, own, own], []);
  refuses("a deleted file that is back", 2, [{ f: "x\n" }, {}, { f: "x\n" }, { f: "x\n" }], ["+x"]);
  refuses("a binary file put back", 2, ["\0x", "\0a", "\0x", "\0x"], []);
  refuses("a mode put back", 2, [{ f: "x" }, { f: [0o100755, "x"] }, { f: "y" }, { f: "y" }], []);
  refuses("a link put back", 2, [..."xaxx"].map((to) => ({ f: [0o120000, to] })), []);
  refuses("an edit of a file that the other side renamed", 2, [
    base,
    a,
    { g: padded(base) },
    { g: padded(base) },
  ], ["-a", "+x"]);
  refuses("an edit that came with a rename", 2, [base, { g: padded(a) }, base, {
    g: padded(base),
  }], ["-a", "+x"]);
  refuses("it when the merge renames the file", 2, [base, a, b, { g: padded(b) }], ["-a", "+x"]);
  refuses("it after a later rename", 2, [base, a, b, b, { g: padded(b) }], ["-a", "+x"]);
  refuses("it after a later edit elsewhere", 2, [base, a, b, b, `x\n${GAP}c\n`], ["-a", "+x"]);
  refuses("it after later formatting", 2, [base, a, b, b, `\tx\n${GAP}b\n`], ["-a", "+x"]);

  passes("the automatic merge", [base, a, b, `a\n${GAP}b\n`]);
  passes("an edit that was adapted", [base, a, b, `a2\n${GAP}b\n`]);
  passes("an insertion that was moved", [base, `new\n${base}`, b, `${b}new\n`]);
  passes("whitespace put back", [base, `  ${base}`, b, b]);
  passes("a new file that the merge renames and edits", [{}, { f: BODY }, own, {
    ...own,
    g: BODY.replace("body 3", "three"),
  }]);
  passes("a loss that a later commit restores", [base, a, b, b, `a\n${GAP}b\n`]);
  passes("a file that a later commit restores", [{}, { f: "n\n" }, own, own, { ...own, f: "n\n" }]);
  passes("a lock file", [base, a, b, b].map((text) => ({ "Cargo.lock": text })));
  passes(
    "a generated file",
    [base, a, b, b].map((f) => ({ f, ".gitattributes": "f linguist-generated\n" })),
  );

  test("a later change of the same place clears the finding, and is reported", () => {
    const paths: string[] = [];
    const onSuperseded = (_: string, path: string) => void paths.push(path);
    assert.deepEqual(judgeMerge([base, a, b, b, `c\n${GAP}b\n`], { onSuperseded }), { ok: true });
    assert.deepEqual(judgeMerge([base, a, b, b, `a\n${GAP}b\n`], { onSuperseded }), { ok: true });
    assert.deepEqual(paths, ["f"]);
  });

  test("a later merge may restore what an earlier one dropped, but not drop it again", () => {
    const { commit, judge } = history();
    const root = commit({ f: base });
    const landed = commit({ f: a, bin: "\0" }, [root]);
    const lossy = commit({ f: b }, [commit({ f: b }, [root]), landed]);
    const tip = commit({ f: a, bin: "\0", g: "" }, [landed]);
    const repair = commit({ f: `a\n${GAP}b\n`, bin: "\0", g: "" }, [lossy, tip]);
    assert.deepEqual(judge(tip, repair), { ok: true });
    const verdict = judge(tip, commit({ f: b, g: "" }, [lossy, tip]));
    assert.deepEqual(refusal(verdict).files, ["bin", "f"]);
  });

  test("a candidate cannot mark its own files as generated", () => {
    const marked = { f: padded(b), ".gitattributes": "f linguist-generated\n" };
    refusal(judgeMerge([base, a, marked, marked]));
  });

  test("each parent of an octopus merge counts", () => {
    const { commit, judge } = history();
    const root = commit({});
    const parents = [..."abc"].map((name) => commit({ [name]: `${name}\n` }, [root]));
    const all = { a: "a\n", b: "b\n", c: "c\n" };
    assert.deepEqual(judge(parents[1]!, commit(all, parents)), { ok: true });
    const verdict = judge(parents[1]!, commit({ a: "a\n", b: "b\n" }, parents));
    assert.deepEqual(diffIn(verdict), ["-c"]);
  });

  test("a tree that is not the automatic merge is judged as one", () => {
    const { db, commit, judge } = history();
    const root = commit({ f: base });
    const [tip, candidate] = [commit({ f: a }, [root]), commit({ f: b }, [root])];
    const tree = Buffer.from(db.read(candidate).data).toString().slice(5, 45);
    assert.equal(refusal(judge(tip, candidate, { tree })).reason, "merge refused");
  });
});

describe("rule 3", () => {
  refuses("one side's lines alone", 3, ["", "a\n", "b\n", "b\n"], ["-a"]);
  refuses("them with a new line", 3, ["", "a\n", "b\n", "b\n# note\n"], ["-a"]);
  refuses("one of two files with one name", 3, [{}, { f: "a\n" }, { f: "b\n" }, { f: "b\n" }], [
    "-a",
  ]);
  passes("both sides' lines in any order and indentation", ["", "a\n", "b\n", "  b\n\n\ta\n"]);
  passes("a comma between them", ["", '"a": 1\n', '"b": 2\n', '"a": 1,\n"b": 2\n']);
  passes("both joined in one line", ["", "import a\n", "import b\n", "import a, b\n"]);
  passes("one of several lines adapted", ["", "a\nold()\n", "b\n", "a\nnew()\nb\n"]);
  passes("a side that has the other's lines too", ["", "a\n", "a\nb\n", "a\nb\n"]);
  passes("the higher version", ["", "lib==1.9\n", "lib==1.10\n", "lib==1.10\n"]);
  passes("two files with one name, of which one gets another", [{}, { f: "a\n" }, { f: "b\n" }, {
    f: "b\n",
    g: "a\n",
  }]);
});

describe("rule 4", () => {
  refuses("one side's version of a line", 4, ["t = 1\n", "t = 2\n", "t = 3\n", "t = 3\n"], [
    "-t = 2",
  ]);
  refuses("an edit of the next line", 4, ["x\ny\n", "a\ny\n", "x\nb\n", "x\nb\n"], ["-a", "+x"]);
  refuses("a part of one side's new lines", 4, ["", "a\nc\n", "b\n", "a\nb\n"], ["-c"]);
  refuses("a deletion over an edit", 4, ["x\n", "a\n", "", ""], ["-a"]);
  refuses("an edit over a deletion", 4, ["x\n", "", "b\n", "b\n"], ["+b"]);
  refuses("a deleted file over an edit", 4, ["x\n", "a\n", {}, {}], ["-a"]);
  refuses("one binary file", 4, ["\0x", "\0a", "\0b", "\0b"], []);
  refuses("the lower version", 4, ["v 1.8\n", "v 1.10\n", "v 1.9\n", "v 1.9\n"], ["-v 1.10"]);
  refuses("a prerelease over its release", 4, ["1.0\n", "2.0\n", "2.0-rc.1\n", "2.0-rc.1\n"], [
    "-2.0",
  ]);
  refuses("one of two conflicts", 4, [
    `x\n${GAP}y\n`,
    `a\n${GAP}c\n`,
    `b\n${GAP}d\n`,
    `a b\n${GAP}d\n`,
  ], ["-c"]);
  passes("a line written by hand", ["t = 1\n", "t = 2\n", "t = 3\n", "t = 4\n"]);
  passes("both edits", ["x\ny\n", "a\ny\n", "x\nb\n", "a\nb\n"]);
  passes("a side that contains the other's edit", ["x\ny\n", "a\ny\n", "a\nb\n", "a\nb\n"]);
  passes("a side against whitespace", ["x\n", "  x\n", "b\n", "b\n"]);
  passes("the higher version", ["v 1.8\n", "v 1.9.5\n", "v 2.0.dev0\n", "v 2.0.dev0\n"]);
  passes("the higher plain version", [1, 2, 3, 3].map((n) => `schemaVersion = ${n}\n`));
  passes("an edit carried to the file that the code moved to", [
    { f: padded("x\n"), g: BODY },
    { f: padded("a\n"), g: BODY },
    { f: padded(""), g: `${BODY}x\n` },
    { f: padded(""), g: `${BODY}a\n` },
  ]);
  passes("either of two new names", [{ f: BODY }, { g: BODY }, { h: BODY }, { h: BODY }]);
});

test("a clean edit among repeated lines does not hide the loss in a conflict nearby", () => {
  const versions = ["a}}b}} ", "a  }}N} ", "a}}b}O ", "a  }}O "];
  const lines = (letters) => [...`     ${letters}`].map((one) => `${one.trim()}\n`).join("");
  refusal(judgeMerge(versions.map((letters) => ({ f: lines(letters) }))));
});

test("in generated merges, a lost line is refused and a clean merge is not", () => {
  const filler = fc.constantFrom("\n", "}\n", null, null, null);
  const edit = fc.record({
    at: fc.nat(30),
    remove: fc.nat(2),
    add: fc.array(filler, { maxLength: 3 }),
  });
  const edits = fc.array(edit, { minLength: 1, maxLength: 4 });
  const lines = fc.array(filler, { minLength: 10, maxLength: 30 });
  const seen = { lost: 0, clean: 0 };
  fc.assert(
    fc.property(lines, edits, edits, (kinds, ...sides) => {
      let serial = 0;
      const named = (name: string) => (kind: string | null) => kind ?? `${name}_${serial++}\n`;
      const old = kinds.map(named("old"));
      const [branch, own] = sides.map((list, side) =>
        list.reduce(
          (text, { at, remove, add }) =>
            text.toSpliced(at, remove, ...add.map(named(`new${side}`))),
          old,
        ).join("")
      ) as [string, string];
      const [base, ours, theirs] = [old.join(""), own, branch].map((text) => Buffer.from(text));
      const labels = { ours: "", base: "", theirs: "" };
      const isClean = mergeTexts(base!, ours!, theirs!, { labels }).conflicts === 0;
      const result = Buffer.from(mergeTexts(base!, ours!, theirs!, { labels, favor: "ours" }).data)
        .toString();
      const judge = (f: string) =>
        judgeMerge([old.join(""), branch, own, f].map((text) => ({ f: text })));
      if (isClean) {
        seen.clean++;
        assert.deepEqual(judge(`a new first line\n${result}`), { ok: true });
      } else if (branch.match(/new0_\d+\n/g)?.some((line) => !result.includes(line))) {
        seen.lost++;
        refusal(judge(result));
      }
    }),
    { seed: 7, numRuns: size(1000, 15_000) },
  );
  assert.ok(seen.lost > 100 && seen.clean > 100);
});

describe("a resolution to the side that has both changes", () => {
  const imports = (names: string) => `import { ${names} } from "./units.js";\n`;
  const toLonger = (base: string, shorter: string, longer: string): Merge => [
    base,
    shorter,
    longer,
    longer,
  ];
  passes("more imported names", toLonger(imports("a"), imports("a, b"), imports("a, b, c")));
  passes(
    "an import that both added",
    toLonger("x\n", `${imports("b")}x\n`, `${imports("a, b")}x\n`),
  );
  passes(
    "a name before the first of a Python import",
    toLonger("from m import c\n", "from m import c, d\n", "from m import a, c, d\n"),
  );
  passes(
    "one more last key",
    toLonger('{\n"a": 1\n}\n', '{\n"a": 1,\n"b": 2\n}\n', '{\n"a": 1,\n"b": 2,\n"c": 3\n}\n'),
  );
  for (
    const [name, base, side, other] of [
      ["a name that one side removed", imports("a, x"), imports("a, b"), imports("a, b, x")],
      ["a name that only looks alike", imports("a"), imports("a, b"), imports("a, bc")],
      ["an argument of another call", "f(a)\n", "f(a, b)\n", "f(a, c); g(b)\n"],
      ["swapped arguments", "f(a, b)\n", "f(b, a)\n", "f(a, b, c)\n"],
    ] as const
  ) {
    test(`refuses ${name}`, () => {
      for (const versions of bothWays(toLonger(base, side, other))) {
        assert.equal(judgeMerge(versions).ok, false);
      }
    });
  }
});
