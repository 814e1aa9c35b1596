/** Advice is followed later, and from anywhere: it gives way to what was made since, and loses nothing of it. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, readFileSync, symlinkSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { isAsGiven } from "../../../src/merge/gate/fitting.ts";
import type { Scene } from "../../../src/merge/gate/merge.ts";
import { overlay } from "../../../src/merge/overlay.ts";
import { git, gitEnv, write } from "../../helpers/git.ts";
import { adviceOf, follow, runShell } from "./follow.ts";
import { apart, judge, merge, merged, passes, refused, type Step, step } from "./repo.ts";

const plan = (change: Record<number, string> = {}): string =>
  Array.from({ length: 30 }, (_, i) => `${change[i] ?? `step ${i} of the plan`}\n`).join("");
const [HERS, HIS] = [{ 5: "check permissions first" }, { 25: "audit everything afterwards" }];
const text = (dir: string, path: string): string => readFileSync(join(dir, path), "utf8");
const commands = (dir: string): string[] =>
  adviceOf(refused(dir).report).map((line) => line.slice(line.indexOf(": ") + 2));
const runs = (dir: string, command: string): number | null =>
  spawnSync("sh", ["-c", command], { cwd: dir, env: gitEnv() }).status;

describe("in a directory of the work tree", () => {
  const paths = { "package.json": plan(), "web/package.json": plan({ 1: "of web" }) };
  const hers = { "package.json": plan(HERS), "web/gone": "hers\n" };

  test("commands are about the root's paths", () => {
    const dir = merged(paths, hers, { "web/package.json": plan(HIS) }, (dir) => {
      git(dir, "checkout", "HEAD", "--", "package.json");
      git(dir, "rm", "-qf", "web/gone");
    });
    mkdirSync(join(dir, "web"), { recursive: true });
    follow(join(dir, "web"), refused(dir).report);
    passes(dir);
    assert.equal(text(dir, "package.json"), plan(HERS));
    assert.equal(text(dir, "web/package.json"), plan(HIS));
    assert.equal(text(dir, "web/gone"), "hers\n");
  });
  test("changes are shown of the root's paths", () => {
    const dir = merged(
      paths,
      hers,
      { "package.json": plan({ 5: "his own words" }) },
      (dir) => void git(dir, "checkout", "HEAD", "--", "package.json", "web"),
    );
    const diff = /\((git diff [^)]*)\)/.exec(refused(dir).report)![1]!;
    const { stdout } = spawnSync("sh", ["-c", diff], {
      cwd: join(dir, "web"),
      env: gitEnv(),
      encoding: "utf8",
    });
    assert.match(stdout, /^\+check permissions first$/m);
  });
});

describe("what was made since the candidate", () => {
  const lossy = (): string =>
    merged({ f: plan() }, { f: plan(HERS), n: "hers\n" }, { k: "k\n" }, (dir) => {
      git(dir, "checkout", "HEAD", "--", "f");
      git(dir, "rm", "-qf", "n");
    });

  test("isn't overwritten, committed or not, and advised on anew", () => {
    for (const isCommitted of [false, true]) {
      const dir = lossy();
      const advised = commands(dir);
      assert.match(
        refused(dir).report,
        /stops at `git diff --quiet` or `test` would overwrite what was made of the path/,
      );
      const made = { f: plan(HIS), n: "other\n" };
      if (isCommitted) step(dir, made);
      else for (const [path, data] of Object.entries(made)) write(dir, path, data);
      for (const command of advised) assert.notEqual(runs(dir, command), 0, command);
      assert.deepEqual([text(dir, "f"), text(dir, "n")], [made.f, made.n]);
      if (!isCommitted) step(dir, made);
      follow(dir, refused(dir).report);
      passes(dir);
      assert.equal(text(dir, "f"), plan({ ...HERS, ...HIS }));
      assert.equal(text(dir, "n"), "other\n");
    }
  });
  test("isn't deleted", () => {
    const dir = merged(
      { f: plan(), o: "o\n" },
      (dir) => void git(dir, "rm", "-q", "f"),
      { k: "k\n" },
      { f: plan() },
    );
    const [command] = commands(dir);
    step(dir, { f: plan(HIS) });
    assert.notEqual(runs(dir, command!), 0);
    assert.equal(text(dir, "f"), plan(HIS));
  });

  /** Makes the refused merge again, and goes on from there as the report says. */
  const again = (dir: string, report: string, on: RegExp): number | null => {
    runShell(dir, /see what merging gives: (.*)$/m.exec(report)![1]!);
    return runs(dir, on.exec(report)![1]!.replaceAll("BRANCH", "feat"));
  };
  const [REBASE, ON_TOP] = [/that too, then: (.*)$/m, /on top: (.*)$/m];

  test("stays on the branch when the merge is made again", () => {
    const dir = merged({ f: plan() }, { f: plan(HERS) }, { k: "k\n" }, { f: plan() });
    const { report } = refused(dir);
    step(dir, { next: "the next piece of work\n" });
    assert.equal(again(dir, report, REBASE), 0);
    passes(dir);
    assert.deepEqual([text(dir, "f"), text(dir, "next")], [
      plan(HERS),
      "the next piece of work\n",
    ]);
  });
  test("stays as it is where it is a merge", () => {
    const dir = merged({ f: plan() }, { f: plan(HERS) }, { k: "k\n" }, { f: plan() });
    const { report } = refused(dir);
    git(dir, "checkout", "-q", "main");
    step(dir, { n: "of main\n" });
    git(dir, "checkout", "-q", "feat");
    merge(dir, [], { k: "k, adapted in the merge\n" });
    const before = git(dir, "rev-parse", "feat");
    assert.notEqual(again(dir, report, REBASE), 0);
    assert.equal(git(dir, "rev-parse", "feat"), before);
    assert.equal(runs(dir, ON_TOP.exec(report)![1]!.replaceAll("BRANCH", "feat")), 0);
    passes(dir);
    assert.deepEqual([text(dir, "f"), text(dir, "k")], [
      plan(HERS),
      "k, adapted in the merge\n",
    ]);
  });
  test("what a later merge of the candidate adapted isn't made again", () => {
    const dir = merged(
      { f: plan(), "db.ts": "export function load(name) {}\n" },
      { f: plan(HERS) },
      { "report.ts": "import { load } from './db';\nload('report');\n" },
      { f: plan() },
    );
    git(dir, "checkout", "-q", "main");
    step(dir, { "db.ts": "export function loadConfig(name) {}\n" });
    git(dir, "checkout", "-q", "feat");
    const adapted = "import { loadConfig } from './db';\nloadConfig('report');\n";
    merge(dir, [], { "report.ts": adapted });
    const { report } = refused(dir);
    assert.doesNotMatch(report, /git rebase/);
    assert.equal(again(dir, report, ON_TOP), 0);
    passes(dir);
    assert.deepEqual([text(dir, "f"), text(dir, "report.ts")], [plan(HERS), adapted]);
  });
});

test("what git's commands for files would put elsewhere is taken from the merge", () => {
  const services = (names: string, timeout: (name: string) => string = () => "thirty") =>
    "services:\n" +
    names.split(" ").map((name) =>
      `  ${name}:\n    image: registry/app\n    replicas: 2\n    restart: always\n` +
      `    timeout: ${timeout(name)}\n    logging: json\n\n`
    ).join("");
  const sixty = (name: string) => name === "search" ? "sixty" : "thirty";
  const [old, now] = [
    "auth billing cart mail orders search users web",
    "auth billing cart mail search users web metrics",
  ];
  const dir = merged(
    { f: services(old) },
    { f: services(now) },
    { f: services(old, sixty) },
    (dir) => void git(dir, "checkout", "main", "--", "f"),
  );
  const [command] = commands(dir);
  assert.match(command!, /git merge-tree --write-tree/);
  follow(dir, refused(dir).report);
  passes(dir);
  assert.equal(text(dir, "f"), services(now, sixty));
});

test("a change put in twice, or not at all, isn't what merging gives", () => {
  const missing = (oid: string): never => assert.fail(`${oid} is missing`);
  const db = overlay({ read: missing, has: () => false, stat: missing });
  const version = (data: string) => ({
    mode: 0o100644,
    oid: db.write("blob", new TextEncoder().encode(data)),
  });
  const isGiven = (made: string, conflicted = false): boolean =>
    isAsGiven(
      { db, expected: version("a\nb\nc\n"), conflicted } as unknown as Scene,
      new TextEncoder().encode(made),
      version("a\nb\nlater\n"),
    );
  assert.equal(isGiven("a\nb\nc\nlater\n"), true);
  assert.equal(isGiven("a\nb\nc\nc\nlater\n"), false);
  assert.equal(isGiven("a\nc\nlater\n"), false);
  assert.equal(isGiven("a\nc\nlater\n", true), true);
  assert.equal(isGiven("a\nb\nb\nc\n", true), false);
});

describe("advice of several steps", () => {
  const lost = (hers: Step): string => {
    const dir = apart({ f: plan() }, hers, { k: "k\n" });
    merge(dir, ["-s", "ours"]);
    return dir;
  };
  const moved = (to: string, content: string) => (dir: string) => {
    git(dir, "rm", "-q", "f");
    write(dir, to, content);
  };
  const cases: Record<string, Step> = {
    "a rename and an edit": moved("g", plan(HERS)),
    "a mode and an edit": (dir) => {
      write(dir, "f", plan(HERS));
      chmodSync(join(dir, "f"), 0o755);
    },
    "a directory for a file": moved("f/x", "other\n"),
  };
  for (const [name, hers] of Object.entries(cases)) {
    test(`for ${name} overwrites nothing, committed or not`, () => {
      for (const isCommitted of [false, true]) {
        const dir = lost(hers);
        const advised = commands(dir);
        write(dir, "f", plan(HIS));
        if (isCommitted) step(dir, {});
        for (const command of advised) runs(dir, command);
        git(dir, "grep", "-q", HIS[25]);
      }
    });
  }

  test("keeps a mode that a later commit gave", () => {
    const dir = lost({ f: plan(HERS) });
    step(dir, () => chmodSync(join(dir, "f"), 0o755));
    follow(dir, refused(dir).report);
    passes(dir);
    assert.match(git(dir, "ls-tree", "HEAD", "f"), /^100755/);
  });
});

describe("a file that was renamed to where something deleted stands", () => {
  const link = (dir: string) => symlinkSync("e", join(dir, "d"));
  const cases: Record<string, [obstacle: Step, to: string]> = {
    "a directory": [{ "d/a": "old\n" }, "d"],
    "a file": [{ d: "old\n" }, "d/z"],
    "a link": [link, "d/z"],
  };
  for (const [name, [obstacle, to]] of Object.entries(cases)) {
    test(`is moved once ${name} is out of its way`, () => {
      const base = (dir: string) => {
        step(dir, { z: plan(), "e/a": "stays\n" });
        step(dir, obstacle);
      };
      const dir = apart(base, (at) => {
        git(at, "rm", "-rq", "d", "z");
        write(at, to, plan());
      }, { k: "k\n" });
      const wanted = git(dir, "merge-tree", "--write-tree", "HEAD", "main");
      merge(dir, ["-s", "ours"]);
      assert.notEqual(runs(dir, commands(dir).find((one) => one.includes("git mv"))!), 0);
      follow(dir, refused(dir).report);
      assert.equal(git(dir, "rev-parse", "HEAD^{tree}"), wanted);
    });
  }
});

test("advice doesn't run the merge driver that lost the change", () => {
  const dir = apart({ f: plan(), ".gitattributes": "f merge=ours\n" }, { f: plan(HERS) }, {
    f: plan(HIS),
  });
  git(dir, "config", "merge.ours.driver", "true");
  merge(dir);
  const verdict = judge(dir, [], { attributes: () => new Map([["merge", "ours"]]) });
  follow(dir, verdict.ok ? assert.fail("it passes") : verdict.report);
  assert.equal(text(dir, "f"), plan({ ...HERS, ...HIS }));
  passes(dir);
});

test("a refusal names the --drop that excused nothing", () => {
  const dir = apart({}, { f: "hers\n", g: "hers too\n" }, { h: "his\n" });
  merge(dir, ["-s", "ours"]);
  assert.match(refused(dir, ["../f", "g"]).report, /Nothing was excused by --drop \.\.\/f: /);
  assert.doesNotMatch(refused(dir, ["g"]).report, /excused/);
});

describe("several merges that lose work in one file", () => {
  const edits = [2, 8, 14].map((line) => ({ [line]: `guard number${line} is added` }));
  const upTo = (n: number) => Object.assign({}, ...edits.slice(0, n));
  /** Each edit in a commit of main's, merged with `-s ours`; the last merge is settled as `last`. */
  function lossy(last: Step = {}): string {
    const dir = apart({ f: plan() }, {}, { f: plan(HIS) });
    for (const n of [1, 2, 3]) {
      git(dir, "checkout", "-q", "main");
      step(dir, { f: plan(upTo(n)) });
      git(dir, "checkout", "-q", "feat");
      merge(dir, ["-s", "ours"], n === 3 ? last : {});
    }
    return dir;
  }

  test("a repair doesn't excuse keeping what the branch has reverted", () => {
    const dir = apart({ f: plan() }, { f: plan(upTo(2)) }, { f: plan(HIS) });
    merge(dir, [], { f: plan({ ...edits[0], ...HIS }) });
    git(dir, "checkout", "-q", "main");
    step(dir, { f: plan(edits[1]) });
    git(dir, "checkout", "-q", "feat");
    merge(dir, [], { f: plan({ ...upTo(2), ...HIS }) });
    refused(dir);
  });

  test("one round of advice brings all of it back", () => {
    const dir = lossy();
    follow(dir, refused(dir).report);
    assert.equal(text(dir, "f"), plan({ ...upTo(3), ...HIS }));
    passes(dir);
  });

  test("the last merge may repair the others, but not at the cost of the candidate's own work", () => {
    passes(lossy({ f: plan({ ...upTo(3), ...HIS }) }));
    refused(lossy({ f: plan(upTo(3)) }));
    refused(lossy({ f: plan({ ...edits[0], ...edits[2], ...HIS }) }));
  });
});

test("a file that takes the place of its directory, beside one that was deleted", () => {
  const dir = apart({ "d/x": plan(), "d/y": "another\n" }, (dir) => {
    git(dir, "rm", "-rq", "d");
    write(dir, "d", plan());
  }, { h: "his\n" });
  merge(dir, ["-s", "ours"]);
  follow(dir, refused(dir).report);
  assert.equal(text(dir, "d"), plan());
  passes(dir);
});

test("restoring .gitattributes doesn't stop the commands for files that it converted", () => {
  const dir = apart(
    { ".gitattributes": "*.txt text eol=crlf\n", "f.txt": "one\r\n" },
    { ".gitattributes": "*.png binary\n", "f.txt": "one\ntwo\n" },
    { own: "own\n" },
  );
  merge(dir, ["-s", "ours"]);
  // Git reads a file again whose time has changed.
  utimesSync(join(dir, "f.txt"), 1, 1);
  follow(dir, refused(dir).report);
  passes(dir);
});

describe("a line lost by one merge, and a second merge", () => {
  const lines = Array.from({ length: 30 }, (_, i) => `name_${i} = compute(option_${i})\n`);
  const guarded = lines.toSpliced(5, 0, "check_permission(user, role)\n");
  function twice(his: string[], hers: Step, args: string[] = []): string {
    const dir = apart({ a: lines.join("") }, { a: guarded.join("") }, {
      a: his.join(""),
      own: "own\n",
    });
    merge(dir, ["-s", "ours"]);
    git(dir, "checkout", "-q", "main");
    step(dir, hers);
    git(dir, "checkout", "-q", "feat");
    merge(dir, args);
    return dir;
  }

  test("the rename that is advised for the second doesn't forgive the first", () => {
    const rename = (dir: string) => void git(dir, "mv", "a", "auth");
    const dir = twice(lines.toSpliced(5, 0, "log_it(request)\n"), rename, ["-s", "ours"]);
    step(dir, rename);
    assert.match(refused(dir).report, /> check_permission/);
  });

  test("the markers of the second aren't blamed on the first", () => {
    const dir = twice(lines.with(20, "mine\n"), { a: guarded.with(21, "theirs\n").join("") });
    const { report } = refused(dir);
    assert.match(report, /> check_permission/);
    assert.equal(report.match(/has conflict markers/g)?.length, 1);
  });

  test("no edit is asked for once a command has put all in", () => {
    const hers = guarded.toSpliced(7, 1).toSpliced(8, 0, "later_line(thing)\n").join("");
    const dir = twice(lines, { a: hers });
    follow(dir, refused(dir).report);
    assert.equal(readFileSync(join(dir, "a"), "utf8"), hers);
    passes(dir);
  });
});
