/** Writes a queue with a given history straight into an origin, and invents the history of a busy fleet. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { deflateSync } from "node:zlib";
import { nextSkipList } from "../../../src/landing/queue/chain/skip.ts";
import { git } from "../../helpers/git.ts";
import { chainCommit } from "../../landing/chain-fixture.ts";
import { chainRef } from "../harness/origin.ts";

/**
 * Each ticket has `subject`, `author` and `submittedAt`. One with a `reason` has a result, and its other
 * fields go into that. `client` is "weave" or "0.1" for entries as those write them.
 */
export function writeHistory(origin, tickets, lock = null) {
  const { dir, initial } = origin;
  function put(parents, message, ms) {
    const { oid, content } = chainCommit(parents, message, ms / 1000);
    const path = join(dir, "objects", oid.slice(0, 2), oid.slice(2));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(
      path,
      deflateSync(Buffer.concat([Buffer.from(`commit ${content.length}\0`), content])),
    );
    return oid;
  }
  git(dir, "hash-object", "-w", "-t", "tree", "/dev/null");
  const heads = {};
  const lists = {};
  function append(chain, second, message, agentq, ms) {
    const parent = heads[chain] ?? put([], { kind: "genesis", chain }, 0);
    if (message.ticket > 0) lists[chain] = nextSkipList(message.ticket - 1, parent, lists[chain]);
    const own = agentq && { agentq: { v: 1, ...agentq, skip: lists[chain] } };
    heads[chain] = put(second ? [parent, second] : [parent], { ...message, ...own }, ms);
  }
  for (const [ticket, entry] of tickets.entries()) {
    const { client, subject, author, submittedAt, reason, report = "", files = [], ...rest } =
      entry;
    // Tickets with the same candidate count as the same work.
    const candidate = rest.task ? put([initial], { kind: rest.task }, 0) : initial;
    const common = { ticket, candidate, submitter: "host-1-a" };
    const facts = client ? {} : { subject, author, submittedAt, task: rest.task };
    const asked = {
      submission: `s${ticket}`,
      submittedAt,
      ...facts,
      ...client && { title: subject },
    };
    append(
      "queue",
      candidate,
      { kind: "ticket", ...common },
      client !== "weave" && asked,
      submittedAt,
    );
    if (reason === undefined) continue;
    const landed = reason === "landed" ? initial : null;
    const result = {
      kind: "result",
      ...common,
      lander: "l",
      tip: initial,
      landed,
      reason,
      report,
      files,
    };
    const own = { tree: null, mergedFrom: null, verify: null, ...facts, ...rest };
    append("done", landed, result, client !== "weave" && own, rest.endedAt);
  }
  const control = { v: 1, paused: null, cancelled: [], acceptedTip: null, ...lock?.agentq };
  heads.lock = put([], { kind: "lock", holder: null, by: "l", at: 1, ...lock, agentq: control }, 0);
  for (const [chain, oid] of Object.entries(heads)) {
    git(dir, "update-ref", chainRef(origin, chain), oid);
  }
}

const CHANGES = [
  "Retry declined payments once",
  "Cache the product index between builds",
  "Fix rounding of VAT in credit notes",
  "Add a health check to the search service",
  "Paginate the order history",
  "Remove the legacy coupon endpoint",
  "Validate postcodes at checkout",
  "Upgrade the image resizer",
  "Log slow inventory queries",
  "Translate the returns form",
  "Expire abandoned carts after 30 days",
  "Show delivery dates in local time",
  "Split the pricing module",
  "Rate-limit password resets",
  "Index orders by customer",
  "Document the webhook payloads",
  "Handle empty CSV imports",
];

/** `count` tickets on three machines that check batches of up to four. The newest is submitted at `end`. */
export function fleetHistory(count, end) {
  let seed = 11;
  const random = () => (seed = seed * 48271 % 2147483647) / 2147483647;
  let time = end;
  const times = Array.from(
    { length: count },
    (_, i) => time -= -Math.log(random()) * (55 + 30 * Math.sin(i / 30 - 1)) * 1000,
  );
  const tickets = times.reverse().map((at, i) => ({
    subject: CHANGES[i * 7 % CHANGES.length],
    author: `agent-${1 + Math.floor(random() * 12)}`,
    submittedAt: Math.round(at),
  }));
  const machines = ["runner-a", "runner-b", "runner-c"].map((name) => ({ name, free: 0 }));
  let published = 0;
  for (let next = 0; next < count;) {
    const machine = machines.toSorted((a, b) => a.free - b.free)[0];
    const startedAt = Math.max(machine.free, tickets[next].submittedAt) + 3000;
    const ms = Math.round(170_000 + random() * 70_000);
    if (startedAt + ms > end) break;
    const luck = random();
    if (luck < 0.07) {
      const at = published = Math.max(published, startedAt);
      const conflict = {
        reason: "merge refused",
        files: ["src/cart.ts"],
        startedAt: at,
        endedAt: at,
      };
      Object.assign(tickets[next++], conflict);
      continue;
    }
    const fails = luck < 0.15;
    const batch = tickets.slice(next, next + (fails ? 1 : 4)).filter((one) =>
      one.submittedAt < startedAt
    );
    published = Math.max(published, machine.free = startedAt + ms);
    for (const ticket of batch) {
      const isLast = ticket === batch.at(-1);
      Object.assign(ticket, {
        reason: fails ? "verify command failed" : "landed",
        report: fails ? "FAIL test/checkout.test.ts\n  expected 1999, got 1998" : "",
        startedAt,
        endedAt: published,
        verify: { cmd: "npm test", exit: fails ? 1 : 0, ms },
        run: { id: `r${next}`, machine: machine.name, commit: "0".repeat(40), startedAt },
        runs: fails ? 2 : isLast ? 1 : 0,
        flaky: isLast && luck > 0.95 ? [luck > 0.99 ? "npm test" : "npm run test:browser"] : [],
      });
    }
    next += batch.length;
  }
  return tickets;
}
