/** The checkpoint is only a cache, and no decision is too old to count. */
import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { chainCommit } from "../../../../src/landing/queue/chain/chain-commit.ts";
import { readDecisions } from "../../../../src/landing/queue/chain/decision-log.ts";
import { checkpointRef, decisionsRef } from "../../../../src/landing/queue/chain/names.ts";
import { pushOnce } from "../../../../src/landing/queue/chain/push.ts";
import { readControl } from "../../../../src/landing/queue/lease/control.ts";
import { planPurge } from "../../../../src/landing/queue/lease/purge.ts";
import { hasKey } from "../../../../src/landing/clone/tasks/ledger/derive.ts";
import {
  documentOfTask,
  openTasksIn,
} from "../../../../src/landing/clone/tasks/ledger/document.ts";
import { readLedger } from "../../../../src/landing/clone/tasks/ledger/recall.ts";
import { writeCheckpoint } from "../../../../src/landing/clone/tasks/ledger/summarize.ts";
import { size } from "../../../helpers/size.ts";
import { createHistory } from "./history.ts";

/** So many steps make a checkpoint that has pages. */
const STEPS = 480;
const ROUNDS = size(6, 16);
const OPTIONS = { state: null };
const READER = { branch: "main", flags: {}, now: 0 };

/** Returns the checkpoint that the answers have used, if any. */
async function assertSameAnswers({ view, tickets, pick }) {
  const now = await view();
  const whole = await readLedger({
    ...now,
    snapshot: { ...now.snapshot, checkpointHead: undefined },
  }, OPTIONS);
  async function compare(selection, answer) {
    const ledger = await readLedger(now, { ...OPTIONS, ...selection });
    assert.deepEqual(answer(ledger), answer(whole), JSON.stringify(selection));
    return ledger.checkpoint;
  }
  for (let count = 0; count < size(3, 8); count++) {
    const [{ ticket }, key] = [pick(tickets), `Secret${pick(tickets).ticket}`];
    await compare(
      { tickets: [ticket] },
      (ledger) => documentOfTask(ledger, ledger.taskOf(ticket), READER),
    );
    await compare(
      { keys: [key] },
      (ledger) =>
        ledger.tasks.filter((task) => hasKey(task, key)).map((task) =>
          documentOfTask(ledger, task, READER)
        ),
    );
  }
  return await compare({}, (ledger) => openTasksIn(ledger, READER));
}

async function append({ queue, fake }, ref, message) {
  const old = fake.refs.get(ref);
  const commit = await chainCommit([old], message, 0);
  await pushOnce(queue, { updates: [{ ref, old, new: commit.oid }], commits: [commit] });
}

/** Each leaves a checkpoint that must not be used. */
const UPSETS = [
  async function purge({ view, queue, fake }) {
    const { snapshot } = await view();
    const control = await readControl(queue, snapshot.lock);
    const { signal } = new AbortController();
    const plan = await planPurge({
      queue,
      snapshot,
      control,
      isOnBranch: (oid) => oid < "e",
      by: "owner",
      at: 1,
      signal,
    });
    // The simulated origin takes no forced push.
    for (const { content } of plan.commits) fake.write("commit", content);
    for (const update of plan.updates) fake.refs.set(update.ref, update.new);
  },
  (history, checkpoint) =>
    append(history, checkpointRef(history.queue.names), {
      kind: "checkpoint",
      sum: "0",
      body: { ...checkpoint, carried: [] },
    }),
  ({ fake, queue }) => fake.refs.delete(decisionsRef(queue.names)),
];

for (let index = 0; index < size(1, 30); index++) {
  const seed = Number(process.env.AGENTQ_TEST_SEED ?? 1) + index;
  test(`every answer is the same without the checkpoint, with seed ${seed}`, async () => {
    const history = await createHistory(seed);
    const write = async () => await writeCheckpoint(await history.view(), OPTIONS);
    for (let round = 0; round < ROUNDS; round++) {
      const stale = await history.view();
      for (let count = 0; count < STEPS / ROUNDS; count++) await history.step();
      assert.equal(await assertSameAnswers(history) !== undefined, round > 0);
      // Older landers write none, and two that do may race.
      if (round === 0 || history.random() < 0.7) {
        await Promise.all([write(), writeCheckpoint(stale, OPTIONS)]);
      }
    }
    let checkpoint = await assertSameAnswers(history);
    assert.ok(Object.keys(checkpoint.pages).length > 0);
    assert.doesNotMatch(JSON.stringify(checkpoint), /Secret/);
    for (const upset of UPSETS) {
      await upset(history, checkpoint);
      assert.equal(await assertSameAnswers(history), undefined);
      await write();
      assert.ok(checkpoint = await assertSameAnswers(history));
    }
  });
}

test("a lander postpones a checkpoint while the next is waiting, but not for 48 results", async () => {
  const { submit, finish, view } = await createHistory(1);
  for (let count = 0; count < 84; count++) await submit(null);
  const written = [];
  for (let results = 16; results <= 80; results += 16) {
    for (let count = 0; count < 16; count++) await finish("landed");
    const before = await view();
    await writeCheckpoint(before, { ...OPTIONS, mayPostpone: true });
    if ((await view()).snapshot.checkpointHead !== before.snapshot.checkpointHead) {
      written.push(results);
    }
  }
  assert.deepEqual(written, [48, 80]);
});

test("old decisions count, also across entries of version 0.7", async () => {
  const history = await createHistory(1);
  const { queue, view } = history;
  const candidate = history.newCommit();
  const read = async (tickets) =>
    await readDecisions(queue, (await view()).snapshot, undefined, tickets);
  async function decideAsBefore(tickets) {
    const added = tickets.map((ticket) => ({
      ticket,
      candidate,
      kind: "given up",
      by: "b",
      at: ticket,
      reason: null,
    }));
    const before = await read();
    const all = [...before.decisions, ...added].sort((a, b) => a.ticket - b.ticket);
    const from = Math.max(before.from, (all.at(-501)?.ticket ?? -1) + 1);
    await append(history, decisionsRef(queue.names), {
      kind: "decisions",
      from,
      decisions: all.slice(-500),
    });
  }
  await history.decide({ ticket: 10, candidate }, {
    kind: "given up",
    reason: "withdrawn for a repair",
  });
  await decideAsBefore(Array.from({ length: 499 }, (_, index) => 11 + index));
  for (const ticket of [510, 511]) await decideAsBefore([ticket]);
  for (const ticket of [3, 512, 10]) await history.decide({ ticket, candidate });
  for (const ticket of [513, 514, 515]) await decideAsBefore([ticket]);
  for (const ticket of [516, 517]) {
    const { decisions } = await read([3, 4, 10, 11]);
    const old = decisions.filter((one) => one.ticket < 12).map((one) =>
      `${one.ticket} ${one.reason}`
    );
    assert.deepEqual(old.sort(), ["10 Secret", "11 null", "3 Secret"]);
    assert.equal((await read("all")).decisions.length, ticket - 9);
    await history.decide({ ticket, candidate });
  }
});
