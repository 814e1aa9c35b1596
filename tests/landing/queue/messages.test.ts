import assert from "node:assert/strict";
import { test } from "node:test";
import { problemOf } from "../../../src/landing/queue/chain/messages.ts";
import type { ChainName } from "../../../src/landing/queue/chain/messages.ts";

const oid = "0123456789abcdef0123456789abcdef01234567";

const WHOLE: Record<ChainName, Record<string, unknown>> = {
  queue: {
    kind: "ticket",
    ticket: 3,
    candidate: oid,
    submitter: "s",
    verify_cmd: "true",
    verify_timeout: 1.5,
    check: null,
    checkers: { any: 1 },
    agentq: {
      v: 1,
      submission: "x",
      submittedAt: 1,
      title: null,
      strategy: null,
      drops: ["a"],
      skip: [[2, oid], [1, oid]],
      block: [[1, oid]],
      later: true,
    },
    later: [1],
  },
  done: {
    kind: "result",
    ticket: 3,
    candidate: oid,
    submitter: "s",
    lander: "l",
    tip: oid,
    landed: oid,
    reason: "landed",
    files: ["a"],
    regions: ["a:1-2"],
    report: "r",
    agentq: {
      v: 1,
      startedAt: 1,
      endedAt: 2,
      tree: oid,
      mergedFrom: null,
      verify: { cmd: "c", exit: null, ms: 3 },
      drops: [],
      lastLanded: oid,
      skip: [],
      block: [[2, oid]],
    },
  },
  lock: {
    kind: "lock",
    holder: "h",
    by: "h",
    at: 1,
    agentq: {
      v: 1,
      paused: { by: "p", reason: null },
      cancelled: [1, 2],
      acceptedTip: oid,
      confirmed: 3,
      published: { ticket: 3, tip: oid, landed: oid },
      tip: oid,
      failures: { ticket: 4, count: 1 },
      refusals: { ticket: 4, count: 2, why: "w" },
    },
  },
};

const CHAINS = Object.keys(WHOLE) as ChainName[];

function changed(value: unknown, path: readonly (string | number)[], to: unknown): unknown {
  if (path.length === 0) return to;
  const [key, ...rest] = path as [string | number, ...(string | number)[]];
  const copy = structuredClone(value) as Record<string | number, unknown>;
  copy[key] = changed(copy[key], rest, to);
  if (copy[key] === undefined) delete copy[key];
  return copy;
}

test("complete messages are valid, and none is valid without its kind", () => {
  for (const chain of CHAINS) {
    assert.equal(problemOf(chain, WHOLE[chain]), null);
    assert.match(
      problemOf(chain, changed(WHOLE[chain], ["kind"], undefined))!,
      /"kind" is missing/,
    );
  }
});

test("skip lists over 128 items and block lists over 1,024 are invalid", () => {
  for (const [list, most] of [["skip", 128], ["block", 1024]] as const) {
    for (const chain of ["queue", "done"] as const) {
      for (const [length, valid] of [[most, true], [most + 1, false]] as const) {
        const names = Array.from({ length }, (_, i) => [i, oid]);
        const message = changed(WHOLE[chain], ["agentq", list], names);
        assert.equal(problemOf(chain, message) === null, valid);
      }
    }
  }
});

test("a genesis must name its chain and is invalid in the lock chain", () => {
  const genesis = { kind: "genesis", chain: "queue" };
  assert.equal(problemOf("queue", genesis), null);
  assert.notEqual(problemOf("lock", genesis), null);
  assert.notEqual(problemOf("done", { kind: "genesis" }), null);
});
