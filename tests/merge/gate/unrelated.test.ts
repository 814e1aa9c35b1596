/** Later commits that have nothing to do with a loss don't make it good. */
import { test } from "node:test";
import { apart, merge, passes, refuses, step } from "./repo.ts";

const options = (lines: string): string => `const o = {\n  ratio: 1.50,\n${lines}};\n`;
const HIS = options("  margin: 1.0rem,\n");

for (
  const [name, later] of Object.entries({
    "a number respelled elsewhere": HIS.replace("1.50", "1.5"),
    "a number respelled in place": HIS.replace("1.0rem", "1rem"),
    "a line with the same number": `${HIS}const pageSize = 5;\n`,
    "a comment with the same name": `${HIS}// think about retries\n`,
    "both words, far apart": `let retries;\n${HIS}const pageSize = 5;\n`,
  })
) {
  test(`${name} forgives nothing`, () => {
    const dir = apart({ f: options("") }, { f: options("  retries: 5,\n") }, { f: HIS });
    merge(dir, ["-X", "ours"]);
    step(dir, { f: later });
    refuses(dir, ["f"]);
    step(dir, { f: `${later}o.retries = 5;\n` });
    passes(dir);
  });
}

test("joining string literals forgives nothing", () => {
  const log = (rest: string) => ({ "a.py": `log(f"hi {a}, ${rest})\n` });
  const dir = apart(log('" f"bye"'), log('" f"bye", redact=True'), {});
  merge(dir, ["-s", "ours"]);
  step(dir, log('bye"'));
  refuses(dir, ["a.py"]);
});

test("a word that a formatter spells as the lost line did brings nothing back", () => {
  const css = (more: string) => ({ f: `a{COLOR:red}\n${more}` });
  const dir = apart(css(""), css(".main{color:blue}\n"), css(".c{top:0}\n"));
  merge(dir, ["-s", "ours"]);
  step(dir, { f: "a {\n  color: red;\n}\n.c {\n  top: 0;\n}\n" });
  refuses(dir, ["f"]);
});

for (
  const [name, line, formatted] of [
    [
      "a number that a wrap puts first, as in a list",
      "(sum / 100) * rate",
      "(sum /\n  100) * rate",
    ],
    ["a divisor that looks like a pattern's flags", "f(all/sum, rate)", "f(all / sum, rate)"],
  ]
) {
  for (const ratio of ["1.50", "1.5"]) {
    test(`${name} forgives nothing, beside ${ratio}`, () => {
      const file = (code: string, ratio = "1.50") => ({
        "a.js": `const ratio = ${ratio};\nlet one;\nlet two;\nconst total = ${code};\n`,
      });
      const dir = apart(file(line!), file(`${line} - refunded`), {});
      merge(dir, ["-s", "ours"]);
      step(dir, file(formatted!, ratio));
      refuses(dir, ["a.js"]);
    });
  }
}
