/** One side moved code or a file, and the other deleted or rewrote some of it. */
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { within } from "../settled.ts";
import { apart, merge, merged, passes, refuses, step } from "./repo.ts";

const REST = within("");
const pay = (line: string): string =>
  `def pay(user):\n    validate(user)\n${line}    charge(user.card)\n    return receipt(user)\n`;
const LEAK = pay("    log(user.password)\n");
const base = { "app.py": REST + LEAK };
const moved = { "app.py": REST, "pay.py": LEAK };

for (const mover of ["branch", "candidate"]) {
  const settled = (edited: string, result: string): string => {
    const edit = { "app.py": REST + edited };
    const [hers, his] = mover === "branch" ? [moved, edit] : [edit, moved];
    return merged(base, hers, his, { ...moved, "pay.py": result });
  };

  test(`a deletion follows code that the ${mover} moved`, () => {
    passes(settled(pay(""), pay("")));
    refuses(settled(pay(""), pay("").replace("    charge(user.card)\n", "")), ["pay.py"]);
    const dir = settled(pay(""), LEAK);
    refuses(dir, ["pay.py"], /moved here from app.py[^]*edit pay.py so that those lines are gone/);
    step(dir, { "pay.py": pay("") });
    passes(dir);
  });

  test(`a rewritten line follows code that the ${mover} moved`, () => {
    const rewritten = pay("    audit.record(event)\n");
    passes(settled(rewritten, rewritten));
    refuses(settled(rewritten, pay("")), ["app.py"]);
  });
}

const remove = (path: string) => (dir: string) => void git(dir, "rm", "-f", path);

test("a deleted file doesn't survive because the other side renamed it", () => {
  const rename = (dir: string) => void git(dir, "mv", "f", "g");
  const dir = apart({ f: REST }, remove("f"), rename);
  merge(dir, ["-s", "ours"]);
  refuses(dir, ["g"]);
  step(dir, remove("g"));
  passes(dir);
  passes(merged({ f: REST }, remove("f"), rename, remove("g")));
});

test("a file that the other side only formatted may be deleted", () => {
  passes(merged({ f: "go('a')\n" }, { f: 'go("a");\n' }, remove("f"), remove("f")));
});
