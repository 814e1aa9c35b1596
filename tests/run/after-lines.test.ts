/** `After:` lines, as people type them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { openBackend } from "../../src/queuefs/open.ts";
import { dependenciesOf } from "../../src/run/rules/after-lines.ts";
import { readDependencies } from "../../src/run/job/parents.ts";
import { readJob } from "../../src/run/base/job-text.ts";

const isKnown = (id: string) => Promise.resolve(["db", "api", "v1.2"].includes(id));

async function read(lines: string) {
  const { keys, warnings } = await dependenciesOf(`Add the page\n${lines}`, isKnown);
  return { keys, warnings };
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
  "After: db (it needs f(x)), api (the endpoint)",
  "After:\n- db (the schema)\n- api",
  "After: db (and api)",
  "After: (db, api)",
  "After: db, api (but not v1.2)",
  "```js\nf()\n```\nafter: db, api",
];

for (const lines of BOTH) {
  test(`${JSON.stringify(lines)} names both jobs`, async () => {
    assert.deepEqual(await read(lines), { keys: ["db", "api"], warnings: [] });
  });
}

test("the exact form counts even if it names no job, and in a code block", async () => {
  assert.deepEqual((await read("After: typo\r\n```\nAfter: db\n```")).keys, ["typo", "db"]);
});

test("among other words, no job counts, and the warning names one of those", async () => {
  for (const line of ["After: v1.2, typo.", "After: once v1.2 has landed"]) {
    const { keys, warnings } = await read(line);
    assert.deepEqual(keys, []);
    assert.match(warnings.join(), /does not wait .* "(typo|once)" is no job's id$/);
  }
});

test("a line with a colon that names no job only gets a warning", async () => {
  for (const line of ["- After: 200ms", "**After:** Save", "after: cursor,", "After:\nSave"]) {
    const { keys, warnings } = await read(line);
    assert.deepEqual([keys, warnings.length], [[], 1], line);
  }
});

test("sentences and code are passed over", async () => {
  const texts = [
    "After the api call, log it.\nAfterwards: db",
    "    after = None",
    "After api (restart it)",
    "After:\n```js\napi\n```\ndb",
    "````\n```\n  after: db,\n````",
    "~~~yaml\nafter: db",
  ];
  for (const text of texts) assert.deepEqual(await read(text), { keys: [], warnings: [] }, text);
});

test("only a line that names nothing but jobs is no title", async () => {
  const titleOf = async (text: string) =>
    readJob("page", text, (await dependenciesOf(text, isKnown)).lines).title;
  assert.equal(await titleOf("- after: db\r\nAdd the page\r\n"), "Add the page");
  assert.equal(await titleOf("After:\n- db\n- api\nAdd the page"), "Add the page");
  for (const title of ["After a crash, restart", "After: login, go home"]) {
    assert.equal(await titleOf(`${title}\nPrivate details`), title);
  }
});

test("a job in JSON has its own title, or else its id", () => {
  const titleOf = (value) => readJob("seven", JSON.stringify(value, null, 1), []).title;
  assert.equal(titleOf({ body: "Private", title: "Fix #7\nmore" }), "Fix (#7)");
  for (const value of [{ body: "Private" }, ["a"], { title: " " }, { title: 3 }]) {
    assert.equal(titleOf(value), "seven");
  }
  assert.equal(readJob("seven", "[api] Add it", []).title, "[api] Add it");
});

test("a job that is enqueued a moment later counts too", async () => {
  const backend = await openBackend("memory:");
  await backend.create("q");
  const job = { id: "page", text: "after: db", isNew: true };
  const reading = readDependencies({ backend, queues: ["q"], listed: new Map(), options: {} }, {
    use: async () => null,
  }, job);
  await setTimeout(100);
  await backend.enqueue("q", [{ id: "db", data: new Uint8Array(1) }]);
  assert.deepEqual((await reading).keys, ["db"]);
});
