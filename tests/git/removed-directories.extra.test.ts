/** Git removes a directory once it has packed the last file in it. strace stands in for a git that does so at once. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { hashObject } from "../../src/git/objects/oid.ts";
import { commit, git, makeRepo, tempDir } from "../helpers/git.ts";

const SOURCE = join(import.meta.dirname, "../../src/git");

/** Runs `code` on the repository in `dir`, while every attempt to open `directory` fails with `errno`. */
function runWhileUnopenable(dir, directory, errno, code) {
  const log = join(tempDir(), "strace.log");
  const path = join(dir, ".git", directory);
  mkdirSync(path, { recursive: true });
  const script = `
    import { openRepository } from "${SOURCE}/repository/repository.ts";
    import { updateRef } from "${SOURCE}/refs/ref-update.ts";
    const repository = openRepository(${JSON.stringify(dir)});
    ${code}`;
  const fault = ["-f", "-qq", "-o", log, `-einject=openat:error=${errno}`, "-P", path];
  const run = spawnSync("/usr/bin/strace", [...fault, process.execPath, "-e", script], {
    encoding: "utf8",
  });
  assert.match(readFileSync(log, "utf8"), /INJECTED/);
  return run;
}

const BLOB = hashObject("blob", Buffer.from("text"));
const WRITE_BLOB = `repository.objects.write("blob", Buffer.from("text"));`;

test("an object is written although git packs it and removes its directory before the sync", () => {
  const dir = makeRepo();
  const run = runWhileUnopenable(dir, `objects/${BLOB.slice(0, 2)}`, "ENOENT", WRITE_BLOB);
  assert.equal(run.status, 0, run.stderr);
  assert.equal(git(dir, "cat-file", "-p", BLOB), "text");
});

test("a ref is updated although git packs it and removes its directory before the sync", () => {
  const dir = makeRepo();
  commit(dir, "first", { file: "text" });
  const head = git(dir, "rev-parse", "HEAD");
  const update = { ref: "refs/remotes/origin/main", new: head, old: null, message: "test" };
  const code = `updateRef(repository, ${JSON.stringify(update)});`;
  const run = runWhileUnopenable(dir, "refs/remotes/origin", "ENOENT", code);
  assert.equal(run.status, 0, run.stderr);
  assert.equal(git(dir, "rev-parse", "origin/main"), head);
});

test("any other failure to sync the directory fails the write", () => {
  const run = runWhileUnopenable(makeRepo(), `objects/${BLOB.slice(0, 2)}`, "EIO", WRITE_BLOB);
  assert.notEqual(run.status, 0);
  assert.match(run.stderr, /EIO/);
});
