/** One side moved code or a file, and the other deleted or rewrote some of it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { within } from "../settled.ts";
import { follow } from "./follow.ts";
import { apart, merge, merged, passes, refused, refuses, step } from "./repo.ts";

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

const canEdit = `export function canEdit(user, doc) {
  if (doc.shared) return true;
  audit(doc, { insecure: true });
  for (const acl of doc.acls) {
    check(acl);
    break;
  }
  if (doc.revisions > doc.maxRevisions) {
    return false;
  }

  if (user.guest || doc.owner === user.id) {
    return true;
  }
  cache.flush(doc.tenant);
}
`;

for (
  const [from, to] of [
    ["user.guest || ", ""],
    [", { insecure: true }", ""],
    ["    break;\n", ""],
    ["  cache.flush(doc.tenant);\n", ""],
    [" > ", " >= "],
    ["doc.owner", "doc?.owner"],
    ["doc.owner", "doc.owner.id"],
    ["shared) return true", "shared) return false"],
    ["(user, doc)", "(doc, user)"],
  ] as const
) {
  test(`${JSON.stringify(from)} to "${to}" follows code that moved`, () => {
    const edited = canEdit.replace(from, to);
    const edit = { "users.js": REST + edited };
    const moved = (code: string) => ({ "users.js": REST, "perm.js": code });
    for (const [hers, his] of [[edit, moved(canEdit)], [moved(canEdit), edit]] as const) {
      const base = { "users.js": REST + canEdit };
      passes(merged(base, hers, his, moved(edited)));
      const dir = merged(base, hers, his, moved(canEdit));
      assert.match(refused(dir).report, /edit perm\.js so that those lines are/);
      step(dir, moved(edited));
      passes(dir);
    }
  });
}

test("code that moved need not be formatted as the other side formatted it", () => {
  const formatted = canEdit.replaceAll(";", "");
  const moved = { "users.js": REST, "perm.js": canEdit };
  passes(merged({ "users.js": REST + canEdit }, { "users.js": REST + formatted }, moved, moved));
});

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

test("advice names a deleted file where it stands, though its directory was renamed", () => {
  const dir = apart({ "d/a": LEAK, k: REST }, (dir) => {
    git(dir, "mv", "d", "z");
    remove("k")(dir);
  }, (dir) => void git(dir, "mv", "k", "d/k"));
  merge(dir, ["-s", "ours"]);
  passes(dir, follow(dir, refused(dir).report).drops);
});

test("a lost file that was put back may be deleted", () => {
  const dir = apart({}, { n: REST }, { o: LEAK });
  merge(dir, ["-s", "ours"]);
  step(dir, { n: REST });
  step(dir, remove("n"));
  passes(dir);
});
