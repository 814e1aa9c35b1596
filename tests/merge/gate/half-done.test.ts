/** Merges that were half written, or half repaired, and those in which git itself loses a file. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { git, write } from "../../helpers/git.ts";
import { within } from "../settled.ts";
import { follow, runShell } from "./follow.ts";
import { apart, merge, merged, passes, refused, refuses, step } from "./repo.ts";

const BASE = within("if amount > limit:\n");
const HERS = within("require_login(user)\nif amount > limit:\n");
const HIS = within("audit(amount)\nif amount > limit:\n");
const BOTH = within("require_login(user)\naudit(amount)\nif amount > limit:\n");

describe("a conflict that was settled", () => {
  const settled = (f: string): string => merged({ f: BASE }, { f: HERS }, { f: HIS }, { f });
  for (
    const [name, text, report] of [
      ["as zeros", "\0".repeat(400), /NUL bytes/],
      ["as one side with a line of UTF-16", HIS + "o\0k\0\n\0", /NUL bytes/],
      ["up to the middle of the last line", BOTH.slice(0, -3), /breaks off/],
    ] as const
  ) {
    test(`${name} is refused until all is there`, () => {
      const dir = settled(text);
      refuses(dir, ["f"], report);
      step(dir, { f: HIS });
      refuses(dir, ["f"], /require_login/);
      step(dir, { f: BOTH });
      passes(dir);
    });
  }

  test("up to any point isn't made good by one side's version", () => {
    const cuts = [...BOTH.matchAll(/\n/g)].slice(0, -1).flatMap((
      { index },
    ) => [index - 2, index + 1]);
    for (const cut of [0, ...cuts.filter((cut) => cut > 0)]) {
      const dir = settled(BOTH.slice(0, cut));
      refuses(dir, ["f"]);
      step(dir, { f: HIS });
      refuses(dir, ["f"], /require_login/);
    }
  });

  test("without the final newline passes", () => passes(settled(BOTH.slice(0, -1))));

  test("with markers and a NUL can't be declared", () => {
    const dir = settled(within("<<<<<<< HEAD\na\n=======\nb\n>>>>>>> main\n\0"));
    refuses(dir, ["f"], /conflict markers/, ["f"]);
  });
});

test("a file that both changed without a conflict, left empty or cut off, isn't made good by one side's", () => {
  const text = (first: string, last: string) => within(`${first}\n${within("")}${last}\n`);
  const [base, hers, his] = [text("a()", "z()"), text("a(check)", "z()"), text("a()", "z(clamp)")];
  for (const [left, report] of [["", /is empty/], [base.slice(0, 60), /./]] as const) {
    const dir = merged({ f: base }, { f: hers }, { f: his }, { f: left });
    refuses(dir, ["f"], report);
    step(dir, { f: hers });
    refuses(dir, ["f"], /clamp/);
    step(dir, { f: text("a(check)", "z(clamp)") });
    passes(dir);
  }
});

test("so it is where one of them changed its last line", () => {
  const [hers, his] = [`first\n${BASE}`, `${BASE}last\n`];
  const dir = merged({ f: BASE }, { f: hers }, { f: his }, { f: "" });
  refuses(dir, ["f"], /is empty/);
  step(dir, { f: hers });
  refuses(dir, ["f"], /last/);
});

describe("a rename with an edit, dropped by -s ours", () => {
  function dropped(
    hers: string,
    his: string,
    attributes = "",
    form = (text: string) => Buffer.from(text),
  ) {
    const dir = apart((dir) => {
      write(dir, ".gitattributes", attributes);
      write(dir, "a.py", form(BASE));
    }, (dir) => {
      rmSync(join(dir, "a.py"));
      write(dir, "b.py", form(hers));
    }, (dir) => write(dir, "a.py", form(his)));
    merge(dir, ["-s", "ours"]);
    return dir;
  }

  for (const more of ["", "notify(owner)\n"]) {
    const beside = more ? "beside an edit of the candidate's" : "alone";
    for (
      const [name, hers] of [["a line", HERS], ["an operator", BASE.replace(">", ">=")]] as const
    ) {
      test(`isn't made good by the rename: ${name}, ${beside}`, () => {
        const dir = dropped(hers, BASE + more);
        step(dir, () => git(dir, "mv", "a.py", "b.py"));
        follow(dir, refused(dir).report);
        assert.equal(git(dir, "show", "HEAD:b.py") + "\n", hers + more);
        passes(dir);
      });
    }
    for (
      const [attribute, form] of [
        ["eol=crlf", (text: string) => Buffer.from(text.replaceAll("\n", "\r\n"))],
        ["working-tree-encoding=UTF-16", (text: string) => Buffer.from(`\ufeff${text}`, "utf16le")],
      ] as const
    ) {
      test(`is brought back by the advice under ${attribute}, ${beside}`, () => {
        const dir = dropped(HERS, BASE + more, `*.py ${attribute}\n`, form);
        follow(dir, refused(dir).report);
        assert.equal(git(dir, "show", "HEAD:b.py") + "\n", HERS + more);
        passes(dir);
      });
    }
  }

  test("isn't made good by a repair that left markers", () => {
    const dir = dropped(HERS, BASE + "notify(owner)\n");
    git(dir, "mv", "a.py", "b.py");
    step(dir, { "b.py": within("<<<<<<< b.py\nif a:\n=======\nif b:\n>>>>>>> theirs\n") });
    refuses(dir, ["b.py"], /conflict markers/);
  });
});

test("the advice brings back a submodule whose directory is still there", () => {
  const dir = merged(
    { f: BASE },
    (dir) => {
      mkdirSync(join(dir, "s"));
      git(dir, "update-index", "--add", "--cacheinfo", `160000,${"1".repeat(40)},s`);
    },
    { f: HIS },
    (dir) => git(dir, "rm", "-q", "--cached", "s"),
  );
  follow(dir, refused(dir).report);
  passes(dir);
});

test("the advice brings back a name that isn't UTF-8 and begins with a dash", () => {
  const dir = apart({ f: BASE }, (dir) => runShell(dir, `echo hello > "$(printf './-n\\377')"`), {
    f: HIS,
  });
  merge(dir, ["-s", "ours"]);
  follow(dir, refused(dir).report);
  passes(dir);
});

describe("a file that both sides moved, and a stub at its old name", () => {
  const STUB = "from new import everything\nwarn(deprecated)\n";
  const move = (dir: string) => git(dir, "mv", "old.py", "new.py");
  const stub = (dir: string) => {
    move(dir);
    write(dir, "old.py", STUB);
  };
  for (const [whose, hers, his] of [["branch", stub, move], ["candidate", move, stub]] as const) {
    test(`of the ${whose}: one of the two alone, as git merges them, is refused; both pass`, () => {
      const settled = (files: Record<string, string>) =>
        merged({ "old.py": BASE }, hers, his, files);
      refused(settled({ "new.py": hers === stub ? STUB : BASE }));
      passes(settled({ "new.py": BASE, "old.py": STUB }));
    });
  }
});

test("a file that breaks off is refused, whoever changed it", () => {
  const file = (args: string) =>
    `run(() => {\n  prepare(${args});\n  other();\n  more();\n  return finish(user);\n});\n`;
  for (const now of [file("user"), file("user, token")]) {
    for (const cut of [4, 14]) {
      refused(merged({ f: file("user") }, { f: now }, {}, { f: now.slice(0, -cut) }));
    }
  }
});

test("a numbered sibling doesn't stand for a dropped file", () => {
  const dir = apart({}, { "worker1.conf": "on\n" }, {});
  merge(dir, ["-s", "ours"]);
  step(dir, { "worker2.conf": "on\n" });
  refused(dir);
});
