/** Conflict markers that git wrote and that were committed without a merge commit. */
import assert from "node:assert/strict";
import { renameSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { git, tryGit, write } from "../../helpers/git.ts";
import { apart, passes, refused, step } from "./repo.ts";

const start = () => apart({ f: "a\nold\nz\n" }, { f: "a\nhers\nz\n" }, { f: "a\nhis\nz\n" });

const WAYS: Record<string, (dir: string) => void> = {
  rebase(dir) {
    tryGit(dir, ["rebase", "main"]);
  },
  "cherry-pick"(dir) {
    git(dir, "checkout", "-q", "--detach", "main");
    tryGit(dir, ["cherry-pick", "feat"]);
  },
  revert(dir) {
    git(dir, "checkout", "-q", "--detach", "main");
    tryGit(dir, ["revert", "feat"]);
  },
  squash(dir) {
    git(dir, "checkout", "-q", "--detach", "main");
    tryGit(dir, ["merge", "--squash", "feat"]);
  },
  "rebase by patches"(dir) {
    tryGit(dir, ["rebase", "--apply", "main"]);
  },
  stash(dir) {
    write(dir, "f", "a\nunfinished\nz\n");
    git(dir, "stash");
    git(dir, "checkout", "-q", "--detach", "main");
    tryGit(dir, ["stash", "pop"]);
  },
};

for (const [name, conflict] of Object.entries(WAYS)) {
  test(`markers of a ${name} are refused until they are out or declared`, () => {
    const dir = start();
    step(dir, conflict);
    assert.deepEqual(refused(dir).regions, ["f:2-6"]);
    const ahead = git(dir, "commit-tree", "-p", "main", "-m", "more", "main^{tree}");
    git(dir, "update-ref", "refs/heads/main", ahead);
    assert.deepEqual(refused(dir).regions, ["f:2-6"]);
    passes(dir, ["f"]);
    step(dir, { f: "a\nhers\nhis\nz\n" });
    passes(dir);
  });
}

test("markers are found in a file that was renamed and indented since", () => {
  const dir = start();
  step(dir, WAYS.rebase!);
  const indented = git(dir, "show", "HEAD:f").replace(/^/gm, "  ");
  git(dir, "rm", "f");
  step(dir, { g: indented });
  assert.deepEqual(refused(dir).regions, ["g:2-6"]);
});

test("markers are found in a file that the candidate added without them", () => {
  const dir = apart({}, {}, { z: "first\n" });
  write(dir, "z", "unfinished\n");
  git(dir, "stash");
  step(dir, { z: "second\n" });
  step(dir, () => void tryGit(dir, ["stash", "pop"]));
  assert.deepEqual(refused(dir).regions, ["z:1-5"]);
});

test("an opening marker that was left behind is refused", () => {
  const dir = start();
  step(dir, WAYS.rebase!);
  for (const f of ["a\n<<<<<<< HEAD\nhers\n=======\nhis\nz\n", "a\n<<<<<<< HEAD\nhers\nhis\nz\n"]) {
    step(dir, { f });
    assert.deepEqual(refused(dir).regions, ["f:2-2"]);
  }
});

test("markers of a squash are found after their lines were formatted or edited", () => {
  const file = (word: string) => ({ f: `x = foo('${word}')\n` });
  const dir = apart(file("old"), file("hers"), file("his"));
  step(dir, WAYS.squash!);
  const marked = git(dir, "show", "HEAD:f");
  for (const f of [marked.replaceAll(" = ", "="), marked.replaceAll("foo", "bar")]) {
    step(dir, { f });
    assert.deepEqual(refused(dir).regions, ["f:1-5"]);
  }
});

test("markers are found in a mergetool's backup", () => {
  const dir = start();
  WAYS.rebase!(dir);
  renameSync(join(dir, "f"), join(dir, "f.orig"));
  step(dir, { f: "a\nhers\nhis\nz\n" });
  assert.deepEqual(refused(dir).regions, ["f.orig:2-6"]);
});

test("examples of markers pass: hand-written, in a new file, or there before", () => {
  const example = (label: string) => `<<<<<<< HEAD\na\n=======\nb\n>>>>>>> ${label}\n`;
  const real = example("1234abc (Fix it)");
  passes(
    apart({ guide: "text\n", old: real }, {}, {
      guide: example("topic"),
      fixture: real,
      old: `more\n${real}`,
    }),
  );
});

for (const marker of ["<", "=", ">"]) {
  test(`markers of a squash are refused without their ${marker.repeat(7)}`, () => {
    const dir = start();
    step(dir, WAYS.squash!);
    const lines = git(dir, "show", "HEAD:f").split("\n");
    step(dir, { f: lines.filter((line) => !line.startsWith(marker)).join("\n") });
    assert.deepEqual(refused(dir).files, ["f"]);
  });
}

test("markers of a squash are refused as a formatter leaves them in a list", () => {
  const dir = apart({ "a.md": "- First\n" }, {}, {
    "a.md":
      "- First\n  <<<<<<< HEAD\n- Fix crash\n  \\=======\n- Add login\n\n> > > > > > > feat\n",
  });
  assert.deepEqual(refused(dir).files, ["a.md"]);
});

test("markers of a squash are refused as a formatter leaves them in a table", () => {
  const head = "| a |\n| - |\n";
  const dir = apart({ "a.md": head }, {}, {
    "a.md": `${head}| <<<<<<< HEAD |\n| x |\n| ======= |\n| y |\n\n> > > > > > > feat\n`,
  });
  assert.deepEqual(refused(dir).files, ["a.md"]);
});

for (const [name, conflict] of Object.entries(WAYS)) {
  test(`the base's marker alone, left of a ${name}, is refused`, () => {
    const dir = start();
    git(dir, "config", "merge.conflictStyle", "zdiff3");
    step(dir, conflict);
    step(dir, { f: git(dir, "show", "HEAD:f").replace(/^[<=>]{7}.*\n/gm, "") });
    assert.deepEqual(refused(dir).regions, ["f:3-3"]);
  });
}
