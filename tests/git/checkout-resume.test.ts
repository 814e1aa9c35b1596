/** What a checkout keeps of one that did not finish. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openRepository } from "../../src/git/repository/repository.ts";
import { prepareWorktree } from "../../src/git/worktree/worktree.ts";
import { commit, git, makeRepo, tempDir, write } from "../helpers/git.ts";
import { checkedOutByGit, snapshot } from "./worktree-helpers.ts";

function setUp() {
  const [repo, pool] = [makeRepo(), tempDir()];
  const path = join(pool, "verify");
  const version = (text: string): string =>
    commit(repo, text, {
      ".gitattributes": "b eol=crlf\n",
      ...Object.fromEntries([..."abcdz"].map((name) => [name, `${name} ${text}\n`])),
    });
  const [first, second] = [version("first"), version("second")];

  /** Returns the number of written files. */
  async function checkOut(oid: string): Promise<number> {
    const { release, checkout } = await prepareWorktree(openRepository(repo), pool, "verify", oid);
    release();
    assert.deepEqual(snapshot(path), checkedOutByGit(repo, oid, join(tempDir(), "theirs")));
    assert.equal(git(path, "status", "--porcelain"), "");
    return checkout.written;
  }

  /** Stops a checkout at its last file, by hiding that blob. */
  async function interrupt(oid: string): Promise<void> {
    const blob = join(
      repo,
      ".git/objects",
      git(repo, "rev-parse", `${oid}:z`).replace(/^../, "$&/"),
    );
    fs.renameSync(blob, `${blob}.hidden`);
    await assert.rejects(checkOut(oid), { code: "object-missing" });
    fs.renameSync(`${blob}.hidden`, blob);
  }
  return { path, first, second, checkOut, interrupt };
}

test("a first checkout and a later one go on where they stopped, however often", async () => {
  const { first, second, checkOut, interrupt } = setUp();
  for (const oid of [first, second]) {
    await interrupt(oid);
    await interrupt(oid);
    assert.equal(await checkOut(oid), 1);
  }
});

test("a file with the wrong content, mode or age is written again", async () => {
  const { path, first, checkOut, interrupt } = setUp();
  await interrupt(first);
  fs.truncateSync(join(path, "a"), 2);
  write(path, "b", "b first\n");
  fs.chmodSync(join(path, "c"), 0o400);
  fs.utimesSync(join(path, "d"), 1, 1);
  assert.equal(await checkOut(first), 5);
});

test("the files of another commit are not kept", async () => {
  const { first, second, checkOut, interrupt } = setUp();
  await checkOut(first);
  await interrupt(second);
  assert.equal(await checkOut(first), 4);
});

test("a file that a check wrote is not taken for the checkout's", async () => {
  const { path, first, second, checkOut } = setUp();
  await checkOut(first);
  write(path, "a", "a second\n");
  assert.equal(await checkOut(second), 5);
});
