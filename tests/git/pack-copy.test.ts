/** Copying many blobs out of a clone's pack. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { copyBlobs } from "../../src/git/objects/copy-blobs.ts";
import { copyPackedBlobs } from "../../src/git/pack/pack-copy.ts";
import { openRepository } from "../../src/git/repository/repository.ts";
import { hash } from "../../src/platform/hash.ts";
import { commit, git, makeRepo, withSha256 } from "../helpers/git.ts";

const packsOf = (repo: string): string[] => {
  const directory = join(repo, ".git/objects/pack");
  return fs.readdirSync(directory).filter((name) => name.endsWith(".pack")).map((name) =>
    join(directory, name)
  );
};

const idsIn = (repo: string): string[] =>
  git(repo, "cat-file", "--batch-all-objects", "--batch-check=%(objectname)").split("\n").filter(
    Boolean,
  );

/** A repository with one pack, in which most blobs are deltas, and an empty one. */
function setUp(usesOffsets = true) {
  const [source, target] = [makeRepo(), makeRepo()];
  const text = (n: number): string =>
    Array.from({ length: 10 + n % 10 }, (_, line) => hash("sha1", `${Math.floor(n / 10)} ${line}`))
      .join("\n");
  const files = Array.from(
    { length: 300 },
    (_, n) => [`d${n % 10}/f${Math.floor(n / 10)}`, text(n)],
  );
  commit(source, "Start", Object.fromEntries(files));
  git(source, "-c", `repack.useDeltaBaseOffset=${usesOffsets}`, "repack", "-adq");
  const pack = packsOf(source)[0]!;
  const rows = git(source, "verify-pack", "-v", pack).split("\n").map((line) => line.split(/ +/))
    .filter(([, type]) => type === "blob");
  const deltas = rows.filter((row) => row.length > 5).map(([oid]) => oid!).sort();
  assert.ok(deltas.length > 100);
  const [from, into] = [openRepository(source).objects, openRepository(target).objects];
  return {
    source,
    target,
    pack,
    from,
    into,
    rows,
    deltas,
    blobs: rows.map(([oid]) => oid!).sort(),
  };
}

function assertHolds(repo: string, oids: readonly string[]): void {
  for (const pack of packsOf(repo)) git(repo, "verify-pack", pack);
  assert.deepEqual(idsIn(repo), oids);
}

function rewrite(path: string, change: (data: Uint8Array) => Uint8Array): void {
  fs.chmodSync(path, 0o644);
  fs.writeFileSync(path, change(fs.readFileSync(path)));
}

const flip = (path: string, at: number): void =>
  rewrite(path, (data) => data.fill(data[at]! ^ 1, at, at + 1));

async function copiesUnread(usesOffsets: boolean): Promise<void> {
  const { source, target, from, into, blobs } = setUp(usesOffsets);
  const all = idsIn(source);
  const read = (oid: string) =>
    blobs.includes(oid) ? assert.fail("a blob was inflated") : from.read(oid);
  const left = await copyBlobs({ ...from, read }, all, into);
  assert.deepEqual(left, all.filter((oid) => !blobs.includes(oid)));
  fs.rmSync(source, { recursive: true });
  assertHolds(target, blobs);
}

test("blobs are copied as they are, without commits and trees", () => copiesUnread(true));
test("so are deltas that name their base, with SHA-256", () =>
  withSha256(() => copiesUnread(false)));

test("a delta is copied without a base that is not wanted", async () => {
  const { target, from, into, deltas } = setUp();
  assert.deepEqual(await copyPackedBlobs(from, deltas, into), []);
  assertHolds(target, deltas);
});

const DAMAGE: Record<string, (pack: string, rows: string[][]) => void> = {
  "a changed base": (pack, rows) => flip(pack, Number(rows[0]![4]) + 8),
  "a changed delta": (pack, rows) =>
    flip(pack, Number(rows.findLast((row) => row.length > 5)![4]) + 8),
  "a truncated pack": (pack) => rewrite(pack, (data) => data.subarray(0, data.length >> 1)),
  "a deleted pack": (pack) => fs.rmSync(pack),
};

for (const [name, damage] of Object.entries(DAMAGE)) {
  test(`${name} is left for the origin to send`, async () => {
    const { target, pack, from, into, rows, blobs } = setUp();
    damage(pack, rows);
    const left = await copyBlobs(from, blobs, into);
    assert.ok(left.length > 0);
    assertHolds(target, blobs.filter((oid) => !left.includes(oid)));
    assert.deepEqual(into.lacking!(blobs), left);
    assert.deepEqual(
      fs.readdirSync(into.packDirectory).filter((file) => file.startsWith("tmp")),
      [],
    );
  });
}

test("a damaged index is not believed", async () => {
  const { pack, from, into, blobs } = setUp();
  flip(pack.replace(/pack$/, "idx"), 2000);
  assert.deepEqual(await copyPackedBlobs(from, blobs, into), blobs);
});
