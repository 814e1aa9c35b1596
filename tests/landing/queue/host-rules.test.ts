/** Which of a host's messages name a rule that the queue cannot meet. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { isContentRefusal } from "../../../src/landing/queue/chain/content-refusal.ts";
import { unmetRule } from "../../../src/landing/queue/chain/host-rules.ts";
import { queueNames } from "../../../src/landing/queue/chain/names.ts";
import { pushRefused } from "../../../src/landing/queue/chain/push.ts";
import * as said from "../../helpers/host-wordings.ts";

const names = queueNames("refs/heads/agentq", "main");
// Source: https://github.com/yshavit/mdq/pull/255, which also has the rule about pull requests.
const violation = (ref, rule) =>
  `error: GH013: Repository rule violations found for ${ref}.\n\n- ${rule} \n`;
const LIMIT = "Pushes can not update more than 2 branches or tags.";
// Source: https://github.com/vercel/sandbox/pull/169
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

/** The error for a ticket's push. Source of the usual reason: https://github.com/dmf-mxl/mxl/pull/355 */
function refusedTicket(remoteOutput, reason = "push declined due to repository rule violations") {
  const refs = [{ ref: names.queue, reason }];
  return pushRefused({ names }, { status: "refused", message: reason, remoteOutput, refs });
}

test("the hint names the permission that a change to a workflow needs", () => {
  const output = violation(names.queue, said.NO_WORKFLOW_PERMISSION.slice(2));
  for (const { hint } of [refusedTicket(output), refusedTicket("", said.NO_WORKFLOW_SCOPE)]) {
    assert.match(hint, /needs a token with write access to Workflows/);
  }
  assert.doesNotMatch(refusedTicket(`notes.md:3: ${said.NO_WORKFLOW_SCOPE}`).hint, /Workflows/);
  assert.match(refusedTicket("", said.WORKFLOW_TIMEOUT).hint, /this is temporary/);
});

test("a push rule is called a secret only if the host has found one too", () => {
  const restricted = said.restrictedPath(names.queue, "secrets.tf");
  assert.match(refusedTicket(restricted).hint, /^A push rule/);
  assert.doesNotMatch(refusedTicket(restricted).hint, /secret|namespace/);
  assert.ok(isContentRefusal(refusedTicket(restricted)));
  assert.match(refusedTicket(restricted + said.FOUND_SECRET).hint, /found a secret/);
});
