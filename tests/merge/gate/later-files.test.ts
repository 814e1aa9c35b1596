/** Files under other names: which of them are the merge's, and which are only alike. */
import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { commit, git, makeRepo, write } from "../../helpers/git.ts";
import { follow } from "./follow.ts";
import { apart, merge, merged, passes, refused, refuses, step } from "./repo.ts";

const migration = (model: string, field: string): string =>
  `class Migration(migrations.Migration):
    dependencies = [("shop", "0001_initial")]
    operations = [
        migrations.AddField(
            model_name="${model}",
            name="${field}",
        ),
    ]
`;
const USER = migration("user", "verified");

test("a dropped file isn't made good by a later one that is alike, but by itself under another number", () => {
  for (const isAdvised of [true, false]) {
    const dir = apart({}, { "2_user.py": USER }, { x: "x\n" });
    merge(dir, ["-s", "ours"]);
    step(dir, { "2_order.py": migration("order", "coupon") });
    refuses(dir, ["2_user.py"]);
    if (isAdvised) follow(dir, refused(dir).report);
    else step(dir, { "3_user.py": USER.replace("0001_initial", "0002_order") });
    passes(dir);
  }
});

test("nor by equal boilerplate in another directory", () => {
  const dir = apart({}, { "api/.gitignore": ".env\n" }, { x: "x\n" });
  merge(dir, ["-s", "ours"]);
  step(dir, { "web/.gitignore": ".env\n" });
  refuses(dir, ["api/.gitignore"]);
});

test("a file that the merge resolves and renames is judged under its new name", () => {
  const file = (first: string) => `${first};\nb('two');\nc('three');\n`;
  const renamed = (first: string) =>
    merged(
      { a: file("a('one')") },
      { a: file("await a('one')") },
      { a: file("a('one', extra)") },
      (dir) => {
        rmSync(join(dir, "a"));
        write(dir, "z", file(first));
      },
    );
  passes(renamed("await a('one', extra)"));
  refuses(renamed("a('one', extra)"), ["a"]);
});

test("a file that the merge renames and indents anew passes", () =>
  passes(merged({}, { "a.py": USER }, { x: "x\n" }, (dir) => {
    git(dir, "mv", "a.py", "b.py");
    write(dir, "b.py", USER.replaceAll("    ", "  "));
  })));

test("markers that a later commit copies elsewhere are refused there; a fixture's are not", () => {
  const dir = merged({ f: "start\n" }, { f: "start\nlogin()\n" }, { f: "start\naudit()\n" }, {});
  step(dir, { "f.bak": readFileSync(join(dir, "f"), "utf8"), f: "start\nlogin()\naudit()\n" });
  refuses(dir, ["f.bak"], /conflict markers/);
  step(dir, { "f.bak": "<<<<<<< HEAD\nleft\n=======\nright\n>>>>>>> main\n" });
  passes(dir);
});

test("the advice for a submodule that was staged at its old commit moves its checkout too", () => {
  const library = makeRepo();
  const old = commit(library, "one");
  let newer = "";
  const dir = merged(
    (dir) => git(dir, "-c", "protocol.file.allow=always", "submodule", "add", library, "sub"),
    (dir) => newer = commit(join(dir, "sub"), "two"),
    { x: "x\n" },
    (dir) => git(join(dir, "sub"), "checkout", "-q", old),
  );
  follow(dir, refused(dir).report);
  step(dir, {});
  assert.equal(git(dir, "rev-parse", "HEAD:sub"), newer);
  passes(dir);
});

for (const [how, text] of [["another file", "a stub\n"], ["its own file", USER]] as const) {
  const dropped = (): string => {
    const dir = apart({ "d/e/g": USER }, (dir) => {
      rmSync(join(dir, "d"), { recursive: true });
      write(dir, "d", text);
    }, { x: "x\n" });
    merge(dir, ["-s", "ours"]);
    return dir;
  };

  // Its own file merely has the old name: to delete that later is a decision.
  if (text !== USER) {
    test(`a directory replaced by ${how}: removing the directory forgives nothing`, () => {
      const dir = dropped();
      step(dir, () => git(dir, "rm", "-qr", "d"));
      refuses(dir, ["d"]);
    });
  }

  test(`a directory replaced by ${how}: the advice works, and deletes nothing untracked`, () => {
    const [clean, used] = [dropped(), dropped()];
    follow(clean, refused(clean).report);
    assert.equal(readFileSync(join(clean, "d"), "utf8"), text);
    passes(clean);
    write(used, "d/.env", "precious\n");
    assert.throws(() => follow(used, refused(used).report), /rmdir/);
    assert.equal(readFileSync(join(used, "d/.env"), "utf8"), "precious\n");
  });
}

test("a file that the merge moved to a backup's name is dropped", () => {
  const movedTo = (name: string) =>
    merged({}, { "user.py": USER }, { other: "his\n" }, (dir) => git(dir, "mv", "user.py", name));
  refuses(movedTo("user.py.orig"), ["user.py"]);
  passes(movedTo("users.py"));
});
