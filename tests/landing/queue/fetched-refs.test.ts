/** A private repository lists a commit as fetched only if its history is complete. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { landingRepository } from "../../../src/landing/queue/objects/landing-repository.ts";
import { chainCommit } from "../../e2e/harness/weave.ts";
import { git, tempDir } from "../../helpers/git.ts";

const open = (dir: string, shallow?: string[]) =>
  landingRepository(null, dir, shallow).objects.fetched!;

test("shallow history counts as fetched only while the origin has the same shallow boundary", () => {
  const dir = join(tempDir(), "own.git");
  const fetched = open(dir);
  const gone = chainCommit(dir, [], "gone");
  const tip = chainCommit(dir, [gone], "tip");
  rmSync(join(dir, "objects", gone.slice(0, 2), gone.slice(2)));
  fetched.add([tip], []);
  assert.deepEqual(open(dir).list(), []);
  open(dir, [tip]).add([tip], []);
  assert.deepEqual(open(dir, [tip]).list(), [tip]);
  assert.deepEqual(open(dir, []).list(), []);
});

test("fetched refs are bounded, and the origin's tip survives other fetches and git gc", () => {
  const dir = join(tempDir(), "own.git");
  const fetched = open(dir);
  const tip = chainCommit(dir, [], "tip");
  fetched.add([tip], [tip]);
  for (let n = 0; n < 40; n++) fetched.add([chainCommit(dir, [], `${n}`)], [tip]);
  git(dir, "gc", "-q", "--prune=now");
  const kept = open(dir).list();
  assert.deepEqual([kept.length, kept.includes(tip)], [34, true]);
});
