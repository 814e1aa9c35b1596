/** A landing is what `git merge` gives in a clone of the tip that has nothing configured. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { openOrigin } from "../../src/git/transport/origin.ts";
import { openRepository } from "../../src/git/repository/repository.ts";
import type { TicketEntry } from "../../src/landing/queue/chain/chain.ts";
import { createCloneWorkspace } from "../../src/landing/lander/workspace/clone-workspace.ts";
import { REASONS } from "../../src/landing/lander/loop/result.ts";
import { git, makeRepo, tryGit, write } from "../helpers/git.ts";
import { type Files, snapshots, stored, twoSides } from "./compared.ts";
import type { History } from "./histories.ts";

/** Twelve lines, with those in `lines` replaced. */
const text = (name: string, lines: Record<number, string> = {}): string =>
  Array.from({ length: 12 }, (_, i) => `${lines[i] ?? `line ${i} of ${name}`}\n`).join("");

const ticketFor = (candidate: string): TicketEntry => ({
  oid: "a".repeat(40),
  parents: ["b".repeat(40), candidate],
  seconds: 1_700_000_000,
  message: {
    kind: "ticket",
    ticket: 7,
    candidate,
    submitter: "s",
    verify_cmd: null,
    verify_timeout: 60,
    check: null,
  },
});

async function landingIn(repo: string, tip: string, candidate: string) {
  // The lander's own attributes and configuration must not affect the merge.
  const clone = makeRepo();
  write(clone, ".git/info/attributes", "* merge=union\n");
  write(clone, ".gitattributes", "* merge=union\n");
  git(clone, "config", "merge.directoryRenames", "true");
  const repository = openRepository(clone);
  const origin = await openOrigin(repo, { repository });
  const workshop = createCloneWorkspace(origin, repository, { noTicketCommands: false });
  const landing = await workshop.merge(ticketFor(candidate), tip, new AbortController().signal);
  repository.close();
  return landing;
}

/** Lands the history's last commit on the one before: git's tree, or a refusal for git's `unmerged` paths. */
async function lands(history: History, unmerged: string[] = []): Promise<void> {
  const { repo, pairs } = stored([history]);
  const [tip, candidate] = pairs[0]!;
  git(repo, "reset", "-q", "--hard", tip);
  git(repo, "branch", "candidate", candidate);
  const landing = await landingIn(repo, tip, candidate);

  const run = tryGit(repo, ["merge", "--no-edit", "candidate"]);
  assert.equal(run.status, unmerged.length === 0 ? 0 : 1, run.stdout + run.stderr);
  assert.equal(git(repo, "diff", "--name-only", "--diff-filter=U"), unmerged.join("\n"));
  assert.deepEqual(
    landing.verdict === "ready" ? landing.tree : { reason: landing.reason, files: landing.files },
    run.status === 0
      ? git(repo, "rev-parse", "HEAD^{tree}")
      : { reason: REASONS.merge, files: unmerged },
  );
}

/** Base, tip and candidate of files in which the sides change one line, or two lines far apart. */
function edits(paths: string[], where: "same line" | "apart"): [Files, Files, Files] {
  const all = (lines = {}) => Object.fromEntries(paths.map((path) => [path, text(path, lines)]));
  return [all(), all({ 1: "the tip's" }), all({ [where === "apart" ? 10 : 1]: "a candidate's" })];
}

/** `files` in the commits named, beside what these have. */
function having([base, tip, candidate]: [Files, Files, Files], files: Files, ...where: string[]) {
  const add = (name: string, to: Files) => where.includes(name) ? { ...to, ...files } : to;
  return twoSides(add("base", base), add("tip", tip), add("candidate", candidate));
}
const EVERYWHERE = ["base", "tip", "candidate"];

describe("a landing gives what git merge gives", () => {
  const union = { ".gitattributes": "f merge=union\n" };
  const clash = edits(["f"], "same line");

  test("with merge=union", () => lands(having(clash, union, ...EVERYWHERE)));
  test("with merge=union added on the tip", () => lands(having(clash, union, "tip")));
  test("with merge=union added by the candidate, which does not apply yet", () =>
    lands(having(clash, union, "candidate"), ["f"]));
  test("with merge=union removed on the tip", () =>
    lands(having(clash, union, "base", "candidate"), ["f"]));

  for (const attribute of ["-merge", "binary", "merge=binary"]) {
    test(`with ${attribute}, where the lines would fit together`, () => {
      const attributes = { ".gitattributes": `f ${attribute}\n` };
      return lands(having(edits(["f", "g"], "apart"), attributes, ...EVERYWHERE), ["f"]);
    });
  }

  test("with a directory's attributes overruling those above", () => {
    const attributes = { ...union, "d/.gitattributes": "/f !merge\ng merge=union\n" };
    const files = edits(["f", "g", "d/f", "d/g", "d/e/f"], "same line");
    return lands(having(files, attributes, ...EVERYWHERE), ["d/f", "g"]);
  });

  test("with a file renamed and edited by each side, and edited by the other", () =>
    lands(twoSides(
      { a: text("a"), b: text("b") },
      { "d/a2": text("a", { 1: "one" }), b: text("b", { 2: "two" }) },
      { a: text("a", { 9: "nine" }), b2: text("b", { 10: "ten" }) },
    )));

  test("with merge=union for a renamed file's new name", () =>
    lands(having([{ old: text("f") }, clash[1], { old: clash[2].f! }], union, ...EVERYWHERE)));

  test("with a file renamed to two names", () =>
    lands(twoSides({ a: text("a") }, { b: text("a") }, { c: text("a") }), ["a", "b", "c"]));

  const old = { "old/a": text("a"), "old/b": text("b") };
  const renamed = { "new/a": text("a"), "new/b": text("b") };
  test("with a directory renamed, and a file of it edited", () =>
    lands(twoSides(old, renamed, { ...old, "old/a": text("a", { 3: "three" }) })));
  test("with a directory renamed, and a file added to it", () =>
    lands(twoSides(old, renamed, { ...old, "old/c": text("c") }), ["new/c"]));

  test("with a criss-cross, in which either base alone would give a conflict", () => {
    const f = (lines = {}): Files => ({ f: text("f", lines) });
    const both = { 1: "left", 10: "right" };
    return lands(snapshots(
      f(),
      [[0], f({ 1: "left" })],
      [[0], f({ 10: "right" })],
      [[1, 2], f(both)],
      [[2, 1], f(both)],
      [[3], f({ ...both, 1: "left, later" })],
      [[4], f({ ...both, 10: "right, later" })],
    ));
  });
});

test("a landing refuses a merge in which git would drop the stub at a moved file's old name", async () => {
  const history = twoSides({ old: text("a") }, { new: text("a"), old: "see new\n" }, {
    new: text("a"),
  });
  const { repo, pairs } = stored([history]);
  const [tip, candidate] = pairs[0]!;
  const tree = git(repo, "merge-tree", "--write-tree", tip, candidate);
  assert.equal(git(repo, "ls-tree", "--name-only", tree), "new");
  const landing = await landingIn(repo, tip, candidate);
  assert.deepEqual(landing.verdict === "refused" && [landing.reason, landing.files], [
    REASONS.merge,
    ["old"],
  ]);
});
