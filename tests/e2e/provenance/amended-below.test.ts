/** The lower of two stacked branches is amended to drop a file. amended-below.extra.test.ts has the variants. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "../submit/world.ts";

test("an upper branch with the old commit is stopped, and lands without the dropped file", () =>
  withWorld(async ({ ada, files }) => {
    await ada(`git checkout -qb lower; save Library lib debug
      git checkout -qb upper; save Page page; git checkout -q lower
      git rm -q debug; git commit -q --amend --no-edit; git checkout -q upper`);
    const text = await ada("agentq submit", 1);
    assert.match(text, /"Library".* changes to debug/);
    await ada(/amended version, run (.*)/.exec(text)[1]);
    assert.deepEqual(files(), ["lib", "page"]);
  }));
