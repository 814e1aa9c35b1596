/** The files of a SHA-256 repository, compared with what git reads and writes. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { lockIndex, readIndex } from "../../src/git/index/index-file.ts";
import { scanIndex } from "../../src/git/index/index-scan.ts";
import { OBJECT_FORMATS, SHA1, SHA256 } from "../../src/git/objects/object-format.ts";
import { hashObject } from "../../src/git/objects/oid.ts";
import { indexPack } from "../../src/git/pack/index-pack.ts";
import { resolveCommit } from "../../src/git/refs/revision.ts";
import { initRepository } from "../../src/git/repository/init.ts";
import { openRepository } from "../../src/git/repository/repository.ts";
import { openWorkTree } from "../../src/git/worktree/work-tree.ts";
import { chainCommit, parseChainCommit } from "../../src/landing/queue/chain/chain-commit.ts";
import { openEntryCache } from "../../src/landing/queue/chain/entry-cache.ts";
import { commit, git, tempDir, write } from "../helpers/git.ts";

const text = (version) => `${"a line that stays\n".repeat(100)}${version}\n`;

function history() {
  const dir = tempDir();
  initRepository(dir, { bare: false, branch: "main", format: SHA256 });
  const commits = [1, 2, 3].map((n) => commit(dir, `${n}`, { "a/b": text(n), c: "" }));
  return { dir, commits, packs: `${dir}/.git/objects/pack`, index: `${dir}/.git/index` };
}

test("the ids of empty objects are their hashes, and the default is SHA-1", () => {
  const empty = new Uint8Array();
  for (const format of OBJECT_FORMATS) {
    assert.equal(hashObject("tree", empty, format), format.emptyTree);
    assert.equal(hashObject("blob", empty, format), format.emptyBlob);
  }
  assert.equal(hashObject("tree", empty), SHA1.emptyTree);
});

test("packed objects, packed refs and the commit-graph are read", () => {
  const { dir, commits } = history();
  git(dir, "tag", "-am", "First", "v1", commits[0]);
  git(dir, "-c", "repack.useDeltaBaseOffset=false", "gc", "-q");
  const repository = openRepository(dir);
  const { objects } = repository;
  for (const name of ["v1", "main~2", commits[0], commits[0].slice(0, 40)]) {
    assert.equal(resolveCommit(repository, name), commits[0]);
  }
  for (const [i, oid] of commits.entries()) {
    const { data } = objects.read(git(dir, "rev-parse", `${oid}:a/b`));
    assert.equal(Buffer.from(data).toString(), text(i + 1));
  }
  const { parents, time, generation } = objects.commitInfo(commits[2]);
  assert.equal(`${parents} ${time}`, git(dir, "log", "-1", "--format=%P %ct"));
  assert.notEqual(generation, Infinity);
  assert.equal(objects.has(commits[0].slice(0, 40)), false);
});

test("a pack that arrives in small pieces gets the index that git writes", async () => {
  const { dir, packs } = history();
  git(dir, "repack", "-qad");
  const theirs = `${packs}/${readdirSync(packs).find((name) => name.endsWith(".pack"))}`;
  async function* pieces(data) {
    for (let at = 0; at < data.length; at += 25) yield data.subarray(at, at + 25);
  }
  const ours = await indexPack(pieces(readFileSync(theirs)), tempDir(), { format: SHA256 });
  const indexOf = (pack) => readFileSync(pack.replace(/pack$/, "idx"));
  assert.deepEqual(indexOf(ours), indexOf(theirs));
});

test("small packs are combined into one that git accepts and can replace", () => {
  const { dir, packs } = history();
  const { objects } = openRepository(dir);
  for (let n = 0; n < 32; n++) {
    objects.batch(() =>
      ["x", "y"].map((side) => objects.write("blob", Buffer.from(text(side + n))))
    );
  }
  const combined = readdirSync(packs);
  assert.equal(combined.length, 2);
  git(dir, "fsck", "--strict");
  git(dir, "repack", "-qad");
  assert.deepEqual(readdirSync(packs).filter((name) => combined.includes(name)), []);
});

for (const flag of ["--index-version=2", "--index-version=4", "--split-index"]) {
  test(`an index made with ${flag} is rewritten as git's version 2`, () => {
    const { dir, index } = history();
    const repository = openRepository(dir);
    const describe = () => git(dir, "ls-files", "--stage") + git(dir, "write-tree");
    const before = describe();
    git(dir, "update-index", flag);
    const content = readIndex(index, repository.objects);
    assert.equal(content.cacheTree.oid, git(dir, "rev-parse", "HEAD^{tree}"));
    lockIndex(index, repository).commit(content);
    assert.equal(describe(), before);
    git(dir, "fsck", "--strict");

    write(dir, "a/b", "changed");
    const scan = scanIndex(index, content.cacheTree.oid, openWorkTree(dir));
    assert.deepEqual(scan.entries[0], content.entries[0]);
  });
}

test("chain commits of the two formats differ only in their ids", async () => {
  const message = { kind: "label", id: "é\r\n\u2028 " };
  const file = `${tempDir()}/entries/cache`;
  const texts = [];
  for (const format of OBJECT_FORMATS) {
    const first = await chainCommit([], message, 1, format);
    const { oid, content } = await chainCommit([first.oid], message, 2.5);
    assert.equal(oid, hashObject("commit", content, format));
    assert.deepEqual((await parseChainCommit("lock", oid, content)).parents, [first.oid]);
    texts.push(String(content).replace(first.oid, "").replace(format.emptyTree, ""));

    const cache = openEntryCache(file);
    cache.put(oid, content);
    cache.save();
    assert.deepEqual(openEntryCache(file).get(oid), content);
  }
  assert.equal(texts[0], texts[1]);
});

test("a chain commit with a parent of the other format is corrupt", async () => {
  const { oid, content } = await chainCommit([SHA256.zero], { kind: "lock" }, 1, SHA1);
  await assert.rejects(parseChainCommit("lock", oid, content), { code: "corrupt-chain" });
});
