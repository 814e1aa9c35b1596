/** Texts merged by us and by `git merge-file`. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import fc from "fast-check";
import { mergeTexts, type TextMergeOptions } from "../../src/merge/text/merge3.ts";
import { gitEnv, tempDir } from "../helpers/git.ts";

const LABELS = { ours: "A", base: "O", theirs: "B" };
const bytes = (text: string): Buffer => Buffer.from(text, "latin1");

const line = fc.constantFrom(
  "a\n",
  "b\n",
  "c\n",
  "{\n",
  "}\n",
  "\n",
  "x y\r\n",
  "\t\n",
  "\xe9\n",
  "\r\n",
  "q\rz\n",
);
const text = fc.tuple(fc.array(line, { maxLength: 30 }), fc.constantFrom("", "", "", "end"))
  .map(([lines, end]) => lines.join("") + end);
const edits = fc.array(
  fc.record({ at: fc.nat(30), remove: fc.nat(4), add: fc.array(line, { maxLength: 3 }) }),
  { maxLength: 4 },
);

function edit(original: string, changes: { at: number; remove: number; add: string[] }[]): string {
  const lines = original.match(/[^\n]*\n|[^\n]+$/g) ?? [];
  for (const { at, remove, add } of changes) lines.splice(at, remove, ...add);
  return lines.join("");
}

describe("mergeTexts() beside git merge-file", () => {
  const dir = tempDir();

  test("gives the same text for edits of distinct lines, in every style and for every favoured side", () => {
    fc.assert(
      fc.property(
        fc.nat(30),
        edits,
        edits,
        fc.constantFrom("\n", "\r\n"),
        fc.constantFrom("merge", "diff3", "zdiff3" as const),
        fc.constantFrom(undefined, undefined, "ours", "theirs", "both" as const),
        fc.constantFrom(7, 7, 3, 12),
        (length, oursEdits, theirsEdits, end, style, favor, markerSize) => {
          // With no repeated line there is only one shortest diff.
          const base = Array.from({ length: length + 1 }, (_, i) => `line ${i}${end}`).join("");
          const side = (name: string, changes: typeof oursEdits) =>
            edit(
              base,
              changes.map((change, i) => ({
                ...change,
                add: change.add.map((_, n) => `${name} ${i} ${n}${end}`),
              })),
            );
          const [ours, theirs] = [side("ours", oursEdits), side("theirs", theirsEdits)];
          for (const [name, content] of Object.entries({ base, ours, theirs })) {
            writeFileSync(join(dir, name), bytes(content));
          }
          const args = ["merge-file", "-p", "-q", "-L", "A", "-L", "O", "-L", "B"];
          args.push(`--marker-size=${markerSize}`);
          if (style !== "merge") args.push(`--${style}`);
          if (favor) args.push(favor === "both" ? "--union" : `--${favor}`);
          const git = spawnSync("git", [...args, "ours", "base", "theirs"], {
            cwd: dir,
            env: gitEnv(),
          });
          const options = { labels: LABELS, style, favor, markerSize } as TextMergeOptions;
          const own = mergeTexts(bytes(base), bytes(ours), bytes(theirs), options);
          assert.equal(Buffer.from(own.data).toString("latin1"), git.stdout.toString("latin1"));
          assert.equal(own.conflicts, git.status);
          assert.equal(own.regions.length, own.conflicts);
        },
      ),
      { numRuns: 200 },
    );
  });
});

describe("a clean merge of repetitive texts", () => {
  const merge = (base: string, ours: string, theirs: string): string | null => {
    const merged = mergeTexts(bytes(base), bytes(ours), bytes(theirs), { labels: LABELS });
    return merged.conflicts === 0 ? Buffer.from(merged.data).toString("latin1") : null;
  };
  const runs = { seed: 39, numRuns: 3000 };

  test("is the same when the sides are swapped", () => {
    fc.assert(
      fc.property(text, edits, edits, (base, one, two) => {
        const [ours, theirs] = [edit(base, one), edit(base, two)];
        assert.equal(merge(base, ours, theirs), merge(base, theirs, ours));
      }),
      runs,
    );
  });

  test("has every line that a side added, and lacks every line that a side removed", () => {
    let clean = 0;
    const linesOf = (content: string): string[] => content.match(/[^\n]*\n/g) ?? [];
    fc.assert(
      fc.property(
        fc.array(line, { minLength: 20, maxLength: 40 }),
        edits,
        edits,
        (lines, ...both) => {
          // Every third line of the base, and one line of each edit, can be told from all others.
          const base = lines.map((content, i) => i % 3 ? content : `base ${i}\n`).join("");
          const sides = both.map((changes, n) =>
            edit(base, changes.map((one, i) => ({ ...one, add: [...one.add, `new ${n} ${i}\n`] })))
          );
          const merged = merge(base, sides[0]!, sides[1]!);
          if (merged === null) return;
          clean++;
          // No edit is made by both sides, so the counts of each line add up.
          const count = (content: string, wanted: string) =>
            linesOf(content).filter((one) => one === wanted).length;
          for (const one of new Set(linesOf(base + sides.join("") + merged))) {
            if (!/^(base|new) /.test(one)) continue;
            const expected = count(sides[0]!, one) + count(sides[1]!, one) - count(base, one);
            assert.equal(count(merged, one), expected, one);
          }
          for (const side of sides) {
            const named = (content: string, other: string) =>
              linesOf(content).filter((one) => /^(base|new) /.test(one) && other.includes(one));
            assert.deepEqual(named(merged, side), named(side, merged));
          }
        },
      ),
      runs,
    );
    assert.ok(clean > 500, `only ${clean} merges were clean`);
  });

  test("applies edits on either side of a unique line exactly", () => {
    fc.assert(
      fc.property(text, edits, text, edits, (top, one, bottom, two) => {
        const fence = "\nfence 1\nfence 2\nfence 3\n";
        const [newTop, newBottom] = [edit(top, one), edit(bottom, two)];
        assert.equal(
          merge(top + fence + bottom, newTop + fence + bottom, top + fence + newBottom),
          newTop + fence + newBottom,
        );
      }),
      runs,
    );
  });

  test("makes an edit once if both sides made it among equal lines", () => {
    const base = "a\n1\nx\nx\nx\n2\nb\n";
    assert.equal(
      merge(base, "A\n1\nx\nx\n2\nb\n", "a\n1\nx\nx\n2\nB\n"),
      "A\n1\nx\nx\n2\nB\n",
    );
  });

  test("beyond the work limit, an edit inside the costly part conflicts and one outside it merges", () => {
    const noise = (seed: number) =>
      Array.from({ length: 40_000 }, () => {
        seed = Math.imul(seed, 1664525) + 1013904223 | 0;
        return seed >>> 16 & 1 ? "{\n" : "}\n";
      }).join("");
    const file = (title: string, body: string) => `${title}\nstart\n${body}${"}\n".repeat(9)}end\n`;
    const [base, ours] = [file("old", noise(1)), file("old", noise(2))];
    assert.ok(merge(base, ours, file("new", noise(1))) === file("new", noise(2)));
    assert.ok(merge(base, ours, base.replace("}\nend", "end")) === null);
  });
});

describe("mergeTexts()", () => {
  const merge = (base: string, ours: string, theirs: string) => {
    const { data, ...rest } = mergeTexts(bytes(base), bytes(ours), bytes(theirs), {
      labels: LABELS,
    });
    return { text: Buffer.from(data).toString("latin1"), ...rest };
  };

  test("reports the line range of each conflict, markers included", () => {
    const { text, regions } = merge(
      "1\n2\n3\n4\n5\n6\n7\n",
      "1\nA\n3\n4\n5\n6\nA\n",
      "1\nB\n3\n4\n5\n6\nB\n",
    );
    const lines = text.split("\n");
    assert.deepEqual(regions, ["2-6", "11-15"]);
    assert.equal(lines[1], "<<<<<<< A");
    assert.equal(lines[5], ">>>>>>> B");
    assert.equal(lines[10], "<<<<<<< A");
  });

  test("preserves lone CR, U+2028 and invalid UTF-8", () => {
    const odd = "a\rb\n\xe2\x80\xa8\n\xff\xfe\n";
    assert.equal(
      merge(odd + "1\n2\n3\n", odd + "one\n2\n3\n", odd + "1\n2\nthree\n").text,
      odd + "one\n2\nthree\n",
    );
  });

  test("does not join a line without LF to the one that follows", () => {
    const { text, conflicts } = merge("a", "a\nours", "a\ntheirs");
    assert.equal(conflicts, 1);
    assert.equal(text, "a\n<<<<<<< A\nours\n=======\ntheirs\n>>>>>>> B\n");
  });

  test("writes markers with CRLF if the surrounding lines use it", () => {
    assert.match(
      merge("1\r\n2\r\n", "1\r\nA\r\n", "1\r\nB\r\n").text,
      /^1\r\n<<<<<<< A\r\nA\r\n=======\r\n/,
    );
  });
});

describe("mergeTexts() handles large and repetitive texts", () => {
  const big = (n: number, make: (i: number) => string): string =>
    Array.from({ length: n }, (_, i) => make(i)).join("");

  test("200,000 equal lines", () => {
    const base = big(200_000, () => "same\n");
    const own = mergeTexts(bytes(base), bytes("first\n" + base), bytes(base + "last\n"), {
      labels: LABELS,
    });
    assert.equal(own.conflicts, 0);
    assert.equal(own.data.length, base.length + 11);
  });

  test("50 MB of text with an edit at either end", () => {
    const base = big(1_000_000, (i) => `line ${i} is about as long as lines are, more or less\n`);
    const ours = base.replace("line 10 ", "LINE 10 ");
    const theirs = base.replace("line 999990 ", "LINE 999990 ");
    const own = mergeTexts(bytes(base), bytes(ours), bytes(theirs), { labels: LABELS });
    assert.equal(own.conflicts, 0);
    assert.equal(
      Buffer.from(own.data).toString("latin1"),
      ours.replace("line 999990 ", "LINE 999990 "),
    );
  });

  test("3,000 lines in reverse order", () => {
    const base = big(3_000, (i) => `${i}\n`);
    const other = base.trimEnd().split("\n").reverse().join("\n") + "\n";
    const own = mergeTexts(bytes(base), bytes(other), bytes(base + "end\n"), { labels: LABELS });
    assert.equal(own.data.length > base.length, true);
  });
});
