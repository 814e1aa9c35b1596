/**
 * The queue laws, checked on the origin with real git after every scenario:
 *
 * - `queue`, `done` and `lock` are append-only chains of empty trees with the right parents,
 *   identities and numbers;
 * - one result a ticket, in ticket order, for the ticket's own candidate;
 * - the branch moved exactly to the landed results (and to what was pushed from outside), each move a
 *   fast-forward of the one before;
 * - everything that landed passed its checks, alone or in its batch (see landing-laws.ts);
 * - `git fsck` finds nothing, no lock or temporary file is left, the lock is free.
 */
import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { tryGit } from "../../helpers/git.ts";
import { type Entry, readChain } from "./chains.ts";
import { checkBranch, checkMoves, checkVerified, landingsOf } from "./landing-laws.ts";
import { refOf, type TestOrigin, tipOf } from "./origin.ts";

const EMPTY_TREE =
  /^(4b825dc642cb6eb9a060e54bf8d69288fbee4904|6ef19b41225c5369f1c104d45d8d85efa9b057b53b14b4b9b939dd74decc5321)$/;
const OID = /^[0-9a-f]{40}([0-9a-f]{24})?$/;

export interface LawOptions {
  /** Results expected in `done`; unless given, every ticket must have its result. */
  done?: number;
  /** Commits pushed to the branch from outside the queue, in any order. */
  outside?: readonly string[];
  /** A pusher was killed: post-receive may not have run, and temporary files may be left. */
  killed?: boolean;
  /** The lock may be held or stale at the end (nobody is left to release it). */
  lockHeld?: boolean;
  /** The branch was rewound from outside: skip the laws of the branch's path. */
  rewound?: boolean;
  /** Tickets whose verify command isn't the harness's own script. */
  foreignVerify?: boolean;
}

/** Throws an assertion error that names the first broken law. */
export function checkLaws(origin: TestOrigin, options: LawOptions = {}): void {
  const tickets = checkQueue(origin);
  const done = checkDone(origin, tickets);
  assert.equal(done.length, options.done ?? tickets.length, "number of results");
  checkLock(origin, options);
  const landings = landingsOf(origin, tickets, done);
  if (!options.rewound) {
    const outside = new Set(options.outside);
    checkBranch(origin, landings, outside);
    checkMoves(origin, landings, outside, options.killed);
  }
  if (!options.foreignVerify) checkVerified(origin, landings);
  checkRepository(origin, options);
}

function checkEntry(entry: Entry, kind: string): void {
  const where = `${kind} ${entry.oid}`;
  assert.match(entry.tree, EMPTY_TREE, `${where}: tree`);
  assert.equal(entry.message.kind, kind, `${where}: kind`);
  if (entry.message.agentq !== undefined) {
    assert.equal(entry.message.agentq.v, 1, `${where}: agentq.v`);
    assert.match(entry.author, /^agentq <agentq@localhost> \d+ [+-]\d{4}$/, `${where}: author`);
    assert.match(
      entry.committer,
      /^agentq <agentq@localhost> \d+ [+-]\d{4}$/,
      `${where}: committer`,
    );
  }
}

function checkGenesis(chain: Entry[], name: string): Entry[] {
  if (chain.length === 0) return [];
  const genesis = chain[0]!;
  assert.match(genesis.tree, EMPTY_TREE, `${name} genesis: tree`);
  assert.deepEqual(genesis.parents, [], `${name} genesis: parents`);
  assert.equal(genesis.message.kind, "genesis", `${name} genesis: kind`);
  assert.equal(genesis.message.chain, name, `${name} genesis: chain`);
  assert.ok(chain.length > 1, `${name}: genesis without an entry`);
  return chain.slice(1);
}

function checkQueue(origin: TestOrigin): Entry[] {
  const chain = readChain(origin, "queue");
  const tickets = checkGenesis(chain, "queue");
  tickets.forEach((entry, n) => {
    checkEntry(entry, "ticket");
    const { message } = entry;
    assert.equal(message.ticket, n, `queue: ticket number at depth ${n}`);
    assert.match(message.candidate, OID);
    assert.deepEqual(entry.parents, [chain[n]!.oid, message.candidate], `ticket ${n}: parents`);
    assert.equal(typeof message.submitter, "string");
    assert.ok(message.verify_cmd === null || typeof message.verify_cmd === "string");
    assert.equal(typeof message.verify_timeout, "number");
    assert.ok("check" in message && "checkers" in message, `ticket ${n}: shared fields`);
  });
  const submissions = tickets.map((t) => t.message.agentq?.submission).filter((s) =>
    s !== undefined
  );
  assert.equal(new Set(submissions).size, submissions.length, "a submission was enqueued twice");
  return tickets;
}

function checkDone(origin: TestOrigin, tickets: Entry[]): Entry[] {
  const chain = readChain(origin, "done");
  const done = checkGenesis(chain, "done");
  done.forEach((entry, n) => {
    checkEntry(entry, "result");
    const { message } = entry;
    assert.equal(message.ticket, n, `done: one result a ticket, in order, at ${n}`);
    const ticket = tickets[n];
    assert.ok(ticket, `result ${n} has no ticket`);
    assert.equal(message.candidate, ticket.message.candidate, `result ${n}: candidate`);
    assert.equal(message.submitter, ticket.message.submitter, `result ${n}: submitter`);
    assert.equal(typeof message.lander, "string");
    assert.match(message.tip, OID, `result ${n}: tip`);
    assert.ok(message.landed === null || OID.test(message.landed), `result ${n}: landed`);
    assert.equal(message.landed !== null, message.reason === "landed", `result ${n}: reason`);
    assert.ok(Array.isArray(message.files) && Array.isArray(message.regions), `result ${n}: lists`);
    assert.equal(typeof message.report, "string");
    assert.deepEqual(
      entry.parents,
      message.landed === null ? [chain[n]!.oid] : [chain[n]!.oid, message.landed],
      `result ${n}: parents`,
    );
  });
  return done;
}

function checkLock(origin: TestOrigin, options: LawOptions): void {
  const chain = readChain(origin, "lock");
  chain.forEach((entry, n) => {
    checkEntry(entry, "lock");
    assert.deepEqual(entry.parents, n === 0 ? [] : [chain[n - 1]!.oid], `lock ${n}: parents`);
    const { holder, by, at } = entry.message;
    assert.ok(holder === null || typeof holder === "string", `lock ${n}: holder`);
    assert.equal(typeof by, "string", `lock ${n}: by`);
    assert.equal(typeof at, "number", `lock ${n}: at`);
  });
  if (chain.length > 0 && !options.lockHeld) {
    assert.equal(chain.at(-1)!.message.holder, null, "the lock was left held");
  }
}

function checkRepository(origin: TestOrigin, options: LawOptions): void {
  const fsck = tryGit(origin.dir, ["fsck", "--full", "--no-dangling", "--no-progress"]);
  assert.equal(fsck.status, 0, `git fsck: ${fsck.stdout}${fsck.stderr}`);
  assert.doesNotMatch(fsck.stdout + fsck.stderr, /error|missing|broken|corrupt|bad/, "git fsck");
  if (options.killed) return;
  const locks = leftovers(origin.dir);
  assert.deepEqual(locks, [], "left behind in the origin");
  assert.equal(refOf(origin, "HEAD"), tipOf(origin), "HEAD still names the branch");
}

/** Lock files, signs of life, quarantine directories and temporary objects in the origin. */
export function leftovers(dir: string): string[] {
  const found: string[] = [];
  const walk = (path: string) => {
    if (!existsSync(path)) return;
    for (const entry of readdirSync(path, { withFileTypes: true })) {
      const full = join(path, entry.name);
      if (/\.lock$|^tmp_|^incoming-|^tmp_objdir/.test(entry.name)) {
        found.push(full.slice(dir.length + 1));
      } else if (entry.isDirectory()) walk(full);
    }
  };
  for (const part of ["refs", "objects"]) walk(join(dir, part));
  for (const name of readdirSync(dir)) {
    if (name.endsWith(".lock") || name.startsWith("agentq-life-")) found.push(name);
  }
  return found;
}
