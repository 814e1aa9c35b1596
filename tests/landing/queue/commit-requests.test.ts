/** Round trips of walks along the chains. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { Oid, Origin } from "../../../src/git/types.ts";
import {
  createPrefetchCache,
  type PrefetchCache,
} from "../../../src/landing/queue/chain/prefetch-cache.ts";
import { chainCommit } from "../chain-fixture.ts";
import { createChainReader } from "../../../src/landing/queue/chain/chain.ts";
import { commitRequests } from "../../../src/landing/queue/chain/commit-requests.ts";
import { createFakeOrigin } from "../fake-origin.ts";

/** A stub origin that records its readCommits calls. */
function counted(answer: (oids: readonly Oid[], generations: number) => Map<Oid, Uint8Array>) {
  const rounds: { oids: readonly Oid[]; generations: number }[] = [];
  const origin = {
    objects: () => null,
    readCommits: async (oids: readonly Oid[], _signal?: AbortSignal, generations = 1) => {
      rounds.push({ oids, generations });
      return await Promise.resolve(answer(oids, generations));
    },
  };
  return { origin: origin as unknown as Origin, rounds };
}

describe("requests for commits", () => {
  test("concurrent reads of an entry share its decoding", async () => {
    const genesis = chainCommit([], { kind: "genesis", chain: "queue" }, 0);
    const { origin, rounds } = counted(() => new Map([[genesis.oid, genesis.content]]));
    const stored = [];
    const chains = createChainReader(origin, {
      get() {},
      put: (oid) => stored.push(oid),
      save() {},
    });
    await Promise.all([1, 2, 3].map(() => chains.read("queue", [genesis.oid])));
    assert.deepEqual([rounds.length, stored], [1, [genesis.oid]]);
  });

  test("requests in the same tick are batched if they share an abort signal", async () => {
    const { origin, rounds } = counted((oids) =>
      new Map(oids.map((oid) => [oid, new Uint8Array()]))
    );
    const request = commitRequests(origin, new Set());
    const { signal } = new AbortController();
    const answers = await Promise.all([
      request(["a"], 1, signal),
      request(["b", "a"], 2, signal),
      request(["c"], 1),
    ]);
    assert.deepEqual(answers.map((found) => [...found.keys()]), [["a", "b"], ["a", "b"], ["c"]]);
    assert.deepEqual(rounds, [
      { oids: ["a", "b"], generations: 2 },
      { oids: ["c"], generations: 1 },
    ]);
    await request(["d"], 1, signal);
    assert.equal(rounds.length, 3);
  });

  test("a batch waits for a walk that is still parsing its last entry", async () => {
    const { origin, rounds } = counted(() => new Map());
    const entry = new Promise((resolve) => setTimeout(resolve, 20));
    const parsing = new Set([entry]);
    const request = commitRequests(origin, parsing);
    await Promise.all([
      request(["a"], 1),
      entry.then(() => parsing.clear()).then(() => request(["b"], 1)),
    ]);
    assert.deepEqual(rounds, [{ oids: ["a", "b"], generations: 1 }]);
  });

  test("a failed batch rejects all its callers, and the next request starts a new one", async () => {
    let broken = true;
    const { origin } = counted((oids) => {
      if (broken) throw new Error("cut off");
      return new Map(oids.map((oid) => [oid, new Uint8Array()]));
    });
    const request = commitRequests(origin, new Set());
    const both = await Promise.allSettled([request(["a"], 1), request(["b"], 1)]);
    assert.deepEqual(both.map(({ status }) => status), ["rejected", "rejected"]);
    broken = false;
    assert.equal((await request(["a"], 1)).size, 1);
  });

  test("heads prefetch their parents, and concurrent walks share requests", async () => {
    const fake = createFakeOrigin();
    const parentOf = new Map<Oid, Oid>();
    const chain = (name: "queue" | "done"): Oid => {
      const put = (parents: readonly Oid[], message: Parameters<typeof chainCommit>[1]) => {
        const { oid, content } = chainCommit(parents, message, 1000);
        fake.objects.set(oid, { type: "commit", data: content });
        if (parents[0]) parentOf.set(oid, parents[0]);
        return oid;
      };
      let head = put([], { kind: "genesis", chain: name });
      for (let ticket = 0; ticket < 5; ticket++) {
        const common = { ticket, candidate: "1".repeat(40), submitter: "another" };
        head = name === "queue"
          ? put([head, common.candidate], {
            kind: "ticket",
            ...common,
            verify_cmd: null,
            verify_timeout: 1800,
            check: null,
            checkers: null,
          })
          : put([head], {
            kind: "result",
            ...common,
            lander: "another",
            tip: "2".repeat(40),
            landed: null,
            reason: "cancelled",
            files: [],
            regions: [],
            report: "",
          });
      }
      return head;
    };
    const heads = { queue: chain("queue"), done: chain("done") };
    const { origin, rounds } = counted((oids, generations) => {
      const found = new Map<Oid, Uint8Array>();
      for (const oid of oids) {
        found.set(oid, fake.objects.get(oid)!.data);
        const before = generations > 1 ? parentOf.get(oid) : undefined;
        if (before) found.set(before, fake.objects.get(before)!.data);
      }
      return found;
    });
    const chains = createChainReader(origin);
    const { queue, done } = await chains.readHeads(heads);
    await Promise.all([chains.before("queue", queue!), chains.before("done", done!)]);
    assert.equal(rounds.length, 1);
    const found = await Promise.all([
      chains.find("queue", queue!, 0),
      chains.find("done", done!, 0),
    ]);
    assert.deepEqual(found.map((entry) => entry.message.ticket), [0, 0]);
    // Tickets 2, 1 and 0 of both, two of each chain in a round: there are no skip lists here.
    assert.equal(rounds.length, 3);
  });
});

describe("a prefetched commit", () => {
  const commitOf = (name: string, parent?: Oid) =>
    chainCommit(parent ? [parent] : [], { kind: "genesis", chain: name as never }, 1);

  test("is cached along first parents until it is taken, within depth and size limits", () => {
    const first = commitOf("a");
    const second = commitOf("b", first.oid);
    const third = commitOf("c", second.oid);
    const fourth = commitOf("d", third.oid);
    const all = [first, second, third, fourth];
    const arrived = new Map(all.map(({ oid, content }) => [oid, content]));
    const there = (prefetched: PrefetchCache) =>
      all.map(({ oid }) => prefetched.take(oid) !== undefined);

    const prefetched = createPrefetchCache(10_000);
    prefetched.addAncestors(fourth.oid, arrived, 2);
    prefetched.addAncestors(fourth.oid, arrived, 2);
    assert.deepEqual(there(prefetched), [false, true, true, false]);
    assert.deepEqual(there(prefetched), [false, false, false, false]);
    prefetched.addAncestors(fourth.oid, arrived, 9);
    assert.deepEqual(prefetched.take(first.oid), new Uint8Array(first.content));
    // A missing or malformed commit ends the walk.
    const gap = createPrefetchCache(10_000);
    arrived.set(second.oid, new TextEncoder().encode("tree x"));
    gap.addAncestors(fourth.oid, arrived, 9);
    assert.deepEqual(there(gap), [false, true, true, false]);
    gap.addAncestors("9".repeat(40), arrived, 9);
    const small = createPrefetchCache(third.content.length);
    arrived.set(second.oid, second.content);
    small.addAncestors(fourth.oid, arrived, 2);
    assert.deepEqual(there(small), [false, true, false, false]);
  });
});
