/** One side edits a line and continues it, the other edits it too: the line's new ending doesn't stand for the edit. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { judge } from "../settled.ts";

/** A file with both sides' words in it, and with what continues the line. */
const FILES: Record<string, [(edits: string, isContinued: boolean) => string, string, string]> = {
  "a.js": [
    (edits, more) => `db\n  .from("t")\n  .where(active${edits})${more ? "\n  .limit(10)" : ""};\n`,
    " && sameTenant",
    " && recent",
  ],
  "a.sql": [
    (edits, more) => `CREATE TABLE u (\n  email TEXT${edits}${more ? ",\n  age INT" : ""}\n);\n`,
    " UNIQUE",
    " NOT NULL",
  ],
  "package.json": [
    (edits, more) => `{\n  "test": "jest${edits}"${more ? ',\n  "lint": "eslint ."' : ""}\n}\n`,
    " --runInBand",
    " --coverage",
  ],
  "a.sh": [
    (edits, more) => `grep -r foo src${edits}${more ? " |\n  sort" : ""}\necho ok\n`,
    " --include=ts",
    " lib",
  ],
  Dockerfile: [
    (edits, more) =>
      `FROM debian\nRUN apt-get install curl${edits}${
        more ? " \\\n  && rm -rf /var/lib/apt" : ""
      }\nCMD app\n`,
    " ca-certificates",
    " jq",
  ],
};

for (const [path, [file, continuer, editor]] of Object.entries(FILES)) {
  test(path, () => {
    const sides = [file(continuer, true), file(editor, false)];
    for (const [hers, his] of [sides, sides.toReversed()]) {
      const passes = (edits: string) =>
        judge([file("", false), hers!, his!, file(edits, true)], [], path).ok;
      assert.deepEqual([editor, continuer, editor + continuer].map(passes), [false, false, true]);
    }
  });
}

test("a sign that one side put in front stays in front of the other's new words", () => {
  const file = (line: string) => `Run:\n\n    ${line}\n\nThen go on.\n`;
  const [base, hers, his, both] = ["", "$ ", "python2 -m ", "$ python2 -m "].map((start) =>
    file(`${start}virtualenv venv`)
  );
  assert.ok(judge([base!, hers!, his!, both!], [], "a.rst").ok);
});
