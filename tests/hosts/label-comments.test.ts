import assert from "node:assert/strict";
import { test } from "node:test";
import { resultComment } from "../../src/landing/client/commands/labels/comment.ts";

const refused = { ticket: 3, candidate: "abc", landed: null, reason: "verify command failed" };

test("a check's output cannot leave its code block or start a quick action", () => {
  const report = "\x1b[31mFAIL\x1b[0m\r\n```\n/merge\n@everyone\u202e";
  assert.equal(
    resultComment({ ...refused, files: ["a.ts"], report }, "push"),
    "agentq did not land abc (ticket 3).\n\n" +
      "```text\n verify command failed\n a.ts\n FAIL\n '''\n /merge\n @everyone\n```\n\n" +
      "To try again, push a new commit. It is queued while the label is set.",
  );
});

test("a long report keeps its start and its end", () => {
  const report = `start\n${"line\n".repeat(100_000)}end`;
  const comment = resultComment({ ...refused, files: [], report }, null);
  assert.ok(comment.length < 12_000);
  assert.match(comment, /start.*….*end\n```$/s);
});
