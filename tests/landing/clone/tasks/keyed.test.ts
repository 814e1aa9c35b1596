/** `run` looks the tasks of its list up by their keys, and must learn what the whole listing would say. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { openClient } from "../../../../mod.ts";
import { initRepository } from "../../../../src/git/repository/init.ts";
import { openRepository } from "../../../../src/git/repository/repository.ts";
import { createClient } from "../../../../src/landing/client/commands/mod.ts";
import { readLedger } from "../../../../src/landing/clone/tasks/ledger/recall.ts";
import { writeCheckpoint } from "../../../../src/landing/clone/tasks/ledger/summarize.ts";
import { createHistory } from "./history.ts";

const OPTIONS = { state: null };

function saveOrigin({ objects, refs }, directory) {
  initRepository(directory, { bare: true, branch: "main" });
  const repository = openRepository(directory);
  for (const { type, data } of objects.values()) repository.objects.write(type, data);
  repository.close();
  const lines = [...refs].sort().map(([ref, oid]) => `${oid} ${ref}\n`);
  fs.writeFileSync(join(directory, "packed-refs"), lines.join(""));
}

test("the tasks of some keys are the newest that the whole listing has", async (t) => {
  const history = await createHistory(1);
  const { submit, step, view, tickets } = history;
  for (let count = 1; count <= 330; count++) {
    await step();
    // A key is used again, as after a revert.
    const key = count % 10 === 0 && history.pick(tickets).terms?.key;
    if (key) await submit({ task: `t3-${count}`, shared: true, key });
    if (count % 100 === 0) await writeCheckpoint(await view(), OPTIONS);
  }
  const root = fs.mkdtempSync(join(tmpdir(), "agentq-keyed-"));
  t.after(() => fs.rmSync(root, { recursive: true }));
  const [remote, repo] = [join(root, "origin.git"), join(root, "clone")];
  saveOrigin(history.fake, remote);
  initRepository(repo, { branch: "main" });
  const client = createClient({ repo, remote, branch: "main", state: join(root, "state") });

  const keyed = (await client.tasks()).filter(({ key }) => key !== null);
  const newest = new Map(keyed.toReversed().map((task) => [task.key, task]));
  assert.ok(newest.size < keyed.length);
  const all = [...newest.keys()];
  const tens = [0, 1, 2, 3].map((rest) => all.filter((_, index) => index % 10 === rest));
  for (const keys of [[], all, ...tens]) {
    const found = await client.tasksOfKeys([...keys, "unused", ...keys]);
    assert.deepEqual(found, keys.map((key) => newest.get(key)));
  }

  const few = await readLedger(await view(), { ...OPTIONS, keys: tens[0] });
  assert.ok(few.checkpoint && few.records.tickets.length < tickets.length);
  assert.ok(!("tasksOfKeys" in await openClient({ repo })));
});

test("keys without a task lead to no old ticket, however many they are", async () => {
  const { submit, finish, view } = await createHistory(1);
  for (let count = 0; count < 40; count++) {
    await submit({ task: `t1-${count}`, shared: true, key: `old-${count}` });
    await finish("landed");
  }
  await writeCheckpoint(await view(), OPTIONS);
  const keys = ["old-7", ...Array.from({ length: 10_000 }, (_, n) => `new-${n}`)];
  const { records } = await readLedger(await view(), { ...OPTIONS, keys });
  assert.deepEqual(records.tickets.map(({ ticket }) => ticket), [7]);
});
