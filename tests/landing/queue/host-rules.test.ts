/** Which of a host's messages name a rule that the queue cannot meet. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { unmetRule } from "../../../src/landing/queue/chain/host-rules.ts";
import { queueNames } from "../../../src/landing/queue/chain/names.ts";

const names = queueNames("refs/heads/agentq", "main");
const violation = (ref, rule) =>
  `error: GH013: Repository rule violations found for ${ref}.\n\n- ${rule} \n`;
const LIMIT = "Pushes can not update more than 2 branches or tags.";
const SIGNED = "Commits must have verified signatures.";

test("a rule is named only if no ticket and no setting can meet it", () => {
  for (
    const [output, width, expected] of [
      [violation(names.branch, LIMIT), 3, /allows 2 refs .* update 3 .* at least 4\./],
      [violation(names.queue, LIMIT), 9, /at least 9\./],
      [violation(names.branch, LIMIT), 2, /^none/],
      [`bad subject: ${LIMIT}`, 3, /^none/],
      [violation(names.lock, SIGNED), 1, /signed commits .* below refs\/heads\/agentq\/main\//],
      [violation(names.queue, "Changes must be made through a pull request."), 1, /a pull request/],
      [violation(names.branch, SIGNED), 3, /^none/],
    ]
  ) assert.match(unmetRule(names, output, width) ?? "none", expected);
});
