/** Large blobs are read, packed and checked out in pieces. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { storePack } from "../../src/git/pack/pack-store.ts";
import { openRepository } from "../../src/git/repository/repository.ts";
import { prepareWorktree } from "../../src/git/worktree/worktree.ts";
import { git, tempDir } from "../helpers/git.ts";

const content = Buffer.concat([randomBytes(3_000_001), Buffer.alloc(31 * 2 ** 20, "text\n")]);

function committed() {
  const dir = tempDir();
  git(dir, "init", "-q");
  fs.writeFileSync(join(dir, "large"), content);
  git(dir, "add", "large");
  git(dir, "commit", "-qm", "large");
  return { dir, oid: git(dir, "rev-parse", "HEAD:large"), repository: openRepository(dir) };
}

/** The repository's objects, but reading a large blob whole is an error. */
const inPiecesOnly = ({ objects }) => ({
  ...objects,
  read(oid) {
    const object = objects.read(oid);
    if (!object.large) return object;
    return Object.defineProperty({ type: "blob", large: object.large }, "data", {
      get: () => assert.fail("the blob was read whole"),
    });
  },
});

test("a large blob is packed and checked out in pieces, whether it is loose or packed", async () => {
  const { dir, oid, repository } = committed();
  const early = repository.objects.read(oid);
  for (const isPacked of [false, true]) {
    if (isPacked) git(dir, "repack", "-adq");
    assert.equal(repository.objects.read(oid).large.size, content.length);
    const objects = inPiecesOnly(repository);
    const pack = storePack(join(tempDir(), "pack"), objects, [{ oid, type: "blob" }]);
    assert.ok(git(dir, "verify-pack", "-v", pack).startsWith(oid));
    const strict = Object.create(repository, { objects: { value: objects } });
    const worktree = await prepareWorktree(strict, tempDir(), "v", git(dir, "rev-parse", "HEAD"));
    worktree.release();
    assert.ok(content.equals(fs.readFileSync(join(worktree.path, "large"))));
  }
  assert.ok(content.equals(early.data));
});

test("damage to a large blob is reported", () => {
  const { dir, oid, repository } = committed();
  const path = join(dir, ".git/objects", oid.slice(0, 2), oid.slice(2));
  const stored = fs.readFileSync(path);
  fs.chmodSync(path, 0o644);
  for (const damaged of [stored.subarray(0, 2e6), Buffer.from(stored).fill(7, 1e6, 1e6 + 9)]) {
    fs.writeFileSync(path, damaged);
    const blob = repository.objects.read(oid);
    assert.throws(() => [...blob.large.chunks()], { code: "repository-corrupt" });
    assert.throws(() => blob.data, { code: "repository-corrupt" });
  }
});
