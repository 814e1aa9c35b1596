/** The pages of the checkpoint's index. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  LABELS,
  openIndex,
  pushCheckpoint,
  readCheckpoint,
} from "../../../../src/landing/clone/tasks/ledger/checkpoint.ts";
import { createHistory } from "./history.ts";

test("every key is found after its page has been extended", async () => {
  const { queue, view, newCommit } = await createHistory(1);
  let checkpoint = {
    v: 1,
    through: [0, newCommit(), newCommit()],
    carried: [],
    pages: {},
    lines: [],
  };
  const labels = Array.from({ length: 1000 }, (_, ticket) => LABELS.key(`job-${ticket}`));
  for (let at = 0; at < labels.length; at += 100) {
    const added = labels.slice(at, at + 100).map((label, index) => label + (at + index));
    await pushCheckpoint(await view(), { ...checkpoint, lines: [...checkpoint.lines, ...added] });
    checkpoint = await readCheckpoint(queue, (await view()).snapshot.checkpointHead);
  }
  assert.equal((await openIndex(queue, checkpoint)(labels)).length, labels.length);
});
