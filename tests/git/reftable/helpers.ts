/** Reftable repositories, made and inspected by a current git, whose path is in NEW_GIT. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { commit, git, tempDir, tryGit } from "../../helpers/git.ts";

assert.ok(process.env.NEW_GIT, "Set NEW_GIT to the path of git 2.56 or newer.");
process.env.PATH = `${dirname(process.env.NEW_GIT)}:${process.env.PATH}`;

/** A repository with three commits on `main`. */
export function reftableRepo(...flags) {
  const dir = tempDir();
  git(dir, "init", "-q", "--template=", "-b", "main", "--ref-format=reftable", ...flags);
  const commits = ["one", "two", "three"].map((message) => commit(dir, message));
  return { dir, commits, stack: join(dir, ".git", "reftable") };
}

export const tablesOf = (stack) =>
  readFileSync(join(stack, "tables.list"), "utf8").split("\n").filter(Boolean);

/** Has git apply the lines of `git update-ref --stdin` in one transaction. */
export function transact(dir, lines, ...flags) {
  const input = lines.map((line) => `${line}\n`).join("");
  const { status, stderr } = tryGit(dir, ["update-ref", ...flags, "--stdin"], { input });
  assert.equal(status, 0, stderr);
}

export const refsByGit = (dir) =>
  git(dir, "for-each-ref", "--format=%(refname) %(objectname)").split("\n").filter(Boolean).sort();

export const refsByAgentq = ({ refs }) =>
  refs.list("refs/").map(({ name, oid }) => `${name} ${oid}`).sort();

export function assertVerified(dir) {
  for (const args of [["refs", "verify", "--strict"], ["fsck", "--no-dangling"]]) {
    assert.deepEqual(tryGit(dir, args), { status: 0, stdout: "", stderr: "" });
  }
}
