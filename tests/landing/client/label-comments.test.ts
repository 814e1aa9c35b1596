/** Landers that have found the same new head of a labelled pull request. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { labelRecords } from "../../../src/landing/client/commands/labels/records.ts";
import { commentOnce } from "../../../src/landing/client/commands/labels/report.ts";
import { scene } from "../scene.ts";

test("only the first of two landers comments on a head", async () => {
  const { queue, base } = await scene();
  const { signal } = new AbortController();
  const comments = [];
  const host = { comment: (pull, text) => Promise.resolve(comments.push([pull, text])) };
  const lander = () => ({ context: { signal }, host, records: labelRecords(queue, signal) });
  const head = { pull: 7, candidate: base };
  assert.equal((await commentOnce(lander(), head, "first")).ticket, null);
  assert.equal(await commentOnce(lander(), head, "second"), null);
  assert.deepEqual(comments, [[7, "first"]]);
});
