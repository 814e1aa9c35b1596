/** `After:` lines, as people type them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { keysOf } from "../../src/run/after-lines.ts";
import { readJob } from "../../src/run/job-text.ts";

async function read(lines: string) {
  const warnings: string[] = [];
  const { after } = readJob(`Add the page\n${lines}`);
  const isKnown = (id: string) => Promise.resolve(["db", "api", "v1.2"].includes(id));
  return { keys: await keysOf(after, isKnown, (text) => warnings.push(text)), warnings };
}

const BOTH = [
  "After: db, api",
  "After: db,api,",
  "after: db and api.",
  "After: db, and api",
  "AFTER : db; api",
  "After: db api",
  "After: db & api\r\n",
  "After: db\rAfter: api",
  "  - After: `db`, `api`",
  "1. **After:** db, api",
  "**After**: \"db\", 'api'",
  "`After: db, api`",
  "> After: [db, api]",
  "- [ ] After: #db + #api",
  "After:\n- db\n- api\nThen write the docs.",
  "## After:\n\ndb, api",
  "After db and api",
];

for (const lines of BOTH) {
  test(`${JSON.stringify(lines)} names both jobs`, async () => {
    assert.deepEqual(await read(lines), { keys: ["db", "api"], warnings: [] });
  });
}

test("a plain list counts even if it names an unknown job", async () => {
  assert.deepEqual((await read("After: v1.2, typo.")).keys, ["v1.2", "typo"]);
});

test("a known job among other words is refused", async () => {
  for (const line of ["After: the api has landed", "After: db or api", "After: db (if needed)"]) {
    await assert.rejects(read(line), /among other words/);
  }
});

test("prose with a colon gets a warning, and a sentence gets none", async () => {
  const { keys, warnings } = await read("Before: it is slow\nAfter: it loads at once");
  assert.deepEqual([keys, warnings.length], [[], 1]);
  assert.deepEqual(await read("After the api call, log it.\nAfterwards: db"), {
    keys: [],
    warnings: [],
  });
});

test("such a line is no title", () => {
  assert.equal(readJob("- after: db\r\nAdd the page\r\n").title, "Add the page");
  assert.equal(readJob("After a crash, restart").title, "After a crash, restart");
});
