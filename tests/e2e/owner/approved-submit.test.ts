/** A commit is submitted again while the ticket of its approval waits. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withReview } from "./helpers.ts";

test("the submit follows the approved ticket, and asks for no second approval", () =>
  withReview(async ({ ada, ben, titles }) => {
    await ada("save Migrate db/migration; agentq submit", 1);
    await ben("agentq approve 0 --yes --no-wait");
    const { outcome, ticket } = await ada.json("submit");
    assert.deepEqual({ outcome, ticket }, { outcome: "landed", ticket: 1 });
    assert.deepEqual(titles(), ["Review", "Migrate"]);
  }));
