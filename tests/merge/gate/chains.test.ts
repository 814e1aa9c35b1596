/** A candidate that merges the branch again and again, losing work or bringing it back, while files are renamed there. */
import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import fc from "fast-check";
import { git, makeRepo, tempDir, tryGit, write } from "../../helpers/git.ts";
import { follow } from "./follow.ts";
import { judge, step } from "./repo.ts";

/** What is done on the branch. */
interface Change {
  readonly kind: "edit" | "insert" | "rename" | "directory" | "add" | "remove";
  readonly file: number;
  readonly at: number;
}
interface Round {
  /** The file to which the candidate appends a line first. */
  readonly his?: number | undefined;
  readonly hers: readonly Change[];
  /** `whole`: the tree with everybody's work. `git`: as git merges, or `ours` where that is a conflict. */
  readonly merge: "ours" | "whole" | "git";
}

/** Lines by path. */
type Tree = Map<string, string[]>;

let made = 0;
/** A word that stands nowhere else. */
const word = (): string => `w${String(++made).replace(/\d/g, (n) => "bdfgklmnpr"[Number(n)]!)}`;
const line = (): string => `${word()} = ${word()}(${word()})\n`;
const text = (): string[] => Array.from({ length: 30 }, line);

function change(tree: Tree, { kind, file, at }: Change, isHis: (lines: string[]) => boolean): void {
  const path = [...tree.keys()][file % tree.size]!;
  const lines = tree.get(path)!;
  const move = (from: string, to: string) => {
    tree.set(to, tree.get(from)!);
    tree.delete(from);
  };
  const [directory] = path.split("/");
  if (kind === "edit") lines[at] = line();
  else if (kind === "insert") lines.splice(at, 0, line());
  else if (kind === "add") tree.set(`${directory}/${word()}`, text());
  else if (kind === "rename") move(path, `${directory}/${word()}`);
  else if (kind === "remove") tree.size > 1 && !isHis(lines) && tree.delete(path);
  else {
    const to = word();
    for (const one of [...tree.keys()]) {
      if (one.startsWith(`${directory}/`)) move(one, one.replace(directory!, to));
    }
  }
}

function put(dir: string, tree: Tree): void {
  git(dir, "rm", "-qrf", "--ignore-unmatch", "--", ":!own");
  for (const [path, lines] of tree) write(dir, path, lines.join(""));
}

/** The files in the work tree. */
function read(dir: string): Tree {
  const paths = git(dir, "ls-files", "--", ":!own").split("\n").filter((path) => path !== "");
  return new Map(
    paths.map((path) => [path, readFileSync(join(dir, path), "utf8").split(/(?<=\n)/)]),
  );
}

/** The candidate, checked out, and the tree that has everybody's work. A file is known by its first line. */
function build(rounds: readonly Round[]): { dir: string; whole: Tree } {
  const dir = makeRepo(tempDir());
  const tree: Tree = new Map(["src/a", "src/b", "lib/c"].map((path) => [path, text()]));
  const appended = new Map<string, string[]>();
  const whole = (): Tree =>
    new Map([...tree].map(([path, lines]) => [path, [...lines, ...appended.get(lines[0]!) ?? []]]));
  step(dir, () => put(dir, tree));
  git(dir, "checkout", "-q", "-b", "feat");
  step(dir, { own: line() });
  for (const { his, hers, merge } of rounds) {
    const shared = [...read(dir)].filter(([, [first]]) =>
      [...tree.values()].some(([one]) => one === first)
    );
    if (his !== undefined && shared.length > 0) {
      const [[path, lines], more] = [shared[his % shared.length]!, line()];
      appended.set(lines[0]!, [...appended.get(lines[0]!) ?? [], more]);
      step(dir, { [path]: lines.join("") + more });
    }
    git(dir, "checkout", "-q", "main");
    for (const one of hers) change(tree, one, ([first]) => appended.has(first!));
    step(dir, () => put(dir, tree));
    git(dir, "checkout", "-q", "feat");
    const start = (...args: string[]) =>
      tryGit(dir, ["merge", "--no-commit", "--no-ff", ...args, "main"]).status === 0;
    if (merge !== "git" || !start()) {
      git(dir, "reset", "-q", "--hard");
      start("-s", "ours");
    }
    step(dir, () => merge === "whole" && put(dir, whole()), "merge");
  }
  return { dir, whole: whole() };
}

/** The right tree lands at once; another one is refused, and its advice leads to the right one. */
function check(rounds: readonly Round[]): void {
  const { dir, whole } = build(rounds);
  const edit = (file: string) => {
    const [first] = read(dir).get(file)!;
    write(dir, file, [...whole.values()].find(([one]) => one === first)?.join("") ?? first!);
  };
  let reports = "";
  for (let round = 0; !isDeepStrictEqual(read(dir), whole); round++) {
    const verdict = judge(dir);
    assert.ok(!verdict.ok, `a wrong tree passes after\n${reports}`);
    reports += verdict.report;
    assert.ok(round < 2, `still refused:\n${reports}`);
    assert.deepEqual(follow(dir, verdict.report, edit).drops, [], reports);
  }
  const verdict = judge(dir);
  assert.ok(
    verdict.ok,
    `the right tree is refused:\n${!verdict.ok && verdict.report}\nafter\n${reports}`,
  );
  rmSync(dir, { recursive: true, force: true });
}

const of = (kind: Change["kind"], file = 0, at = 10): Change => ({ kind, file, at });
const after = (first: Change, hers: Change[], merge: Round["merge"]) => () =>
  check([{ hers: [first], merge: "ours" }, { hers, merge }]);

test(
  "a lost line, then a lost rename",
  after(of("insert"), [of("edit", 0, 25), of("rename")], "ours"),
);
test(
  "a lost line, back with a rename",
  after(of("insert"), [of("edit", 0, 25), of("rename")], "whole"),
);
test("a lost file, back under a new name", after(of("add"), [of("rename", 3)], "whole"));
test("a lost file, back in a renamed directory", after(of("add"), [of("directory")], "whole"));
test("two lost renames", after(of("rename"), [of("rename", 2)], "ours"));
test("two lost renames and an edit", after(of("rename"), [of("edit", 2), of("rename", 2)], "ours"));

test("a rename that a later merge brings forgives no lost line, be the file edited elsewhere", () =>
  check([{ hers: [of("insert", 2)], merge: "ours" }, {
    his: 0,
    hers: [of("rename", 2)],
    merge: "git",
  }]));
test("a lost file that is back under a new name, and edited", () =>
  check([
    { hers: [of("add")], merge: "ours" },
    { hers: [of("rename", 3)], merge: "whole" },
    ...[0, 1, 2, 3].map((his) => ({ his, hers: [of("edit")], merge: "git" as const })),
  ]));
test("a lost file that the branch deletes isn't the candidate's in a third merge", () =>
  check([
    { hers: [of("add")], merge: "ours" },
    { hers: [of("remove", 3)], merge: "git" },
    { hers: [of("edit")], merge: "ours" },
  ]));

test("made-up chains of merges", { timeout: 280_000 }, () => {
  const one = fc.record({
    kind: fc.constantFrom("edit", "insert", "rename", "directory", "add", "remove"),
    file: fc.nat(3),
    at: fc.constantFrom(3, 10, 17, 25),
  });
  const round = fc.record({
    his: fc.option(fc.nat(3), { nil: undefined, freq: 2 }),
    hers: fc.array(one, { minLength: 1, maxLength: 3 }),
    merge: fc.constantFrom("ours", "ours", "whole", "git"),
  });
  fc.assert(fc.property(fc.array(round, { minLength: 2, maxLength: 4 }), check), {
    numRuns: Number(process.env.AGENTQ_ADVICE_RUNS ?? 30),
    seed: Number(process.env.AGENTQ_TEST_SEED ?? 20261130),
  });
});
