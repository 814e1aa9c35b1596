/** The refusals that a clone remembers in order to recognize their rewrites. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  MAX_REFUSALS,
  recentRefusals,
  rememberResult,
} from "../../../released/landing/client/rewrites/refusals.ts";
import { tempDir } from "../../helpers/git.ts";

const place = {
  repository: "/clone",
  url: "https://example.com/o",
  namespace: "refs/weave",
  branch: "main",
};
const oid = (n) => String(n).padStart(40, "a");

function remember(state, ticket, reason, record = {}) {
  const landed = reason === "landed" ? oid(999) : null;
  const message = { ticket, candidate: oid(ticket), tip: oid(998), landed, reason };
  rememberResult(state, { ...place, ...record }, { oid: oid(ticket), message });
}

test("refusals are kept per clone and queue, and a landed replacement clears its predecessors", () => {
  const state = tempDir();
  const listed = (other = {}) =>
    recentRefusals(state, { ...place, ...other }).map((
      { ticket, original },
    ) => [ticket, original.ticket]);
  const replaces = { ticket: 0, candidate: oid(0) };
  remember(state, 0, "merge refused");
  remember(state, 1, "a merge on the branch was refused", { replaces });
  remember(state, 2, "merge refused");
  remember(state, 3, "verify command failed");
  assert.deepEqual(listed(), [[2, 2], [1, 0], [0, 0]]);
  assert.deepEqual([listed({ branch: "next" }), listed({ repository: "/other" })], [[], []]);
  remember(state, 4, "landed", { replaces });
  assert.deepEqual(listed(), [[2, 2]]);
});

test("only the newest refusals are remembered", () => {
  const state = tempDir();
  const last = MAX_REFUSALS + 9;
  for (let ticket = 0; ticket <= last; ticket++) remember(state, ticket, "merge refused");
  const tickets = recentRefusals(state, place).map(({ ticket }) => ticket);
  assert.deepEqual(tickets, Array.from({ length: MAX_REFUSALS }, (_, i) => last - i));
});
