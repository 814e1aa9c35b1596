/** Outbox records survive any failure between saving and the result, and are delivered once. */
import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { AgentqError, isAgentqError } from "../../../src/errors.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import type { Origin } from "../../../src/git/types.ts";
import type { TicketEntry } from "../../../src/landing/queue/chain/chain.ts";
import { openQueue, readSnapshot } from "../../../src/landing/queue/chain/snapshot.ts";
import { newRecord } from "../../../src/landing/clone/outbox/matching.ts";
import { isFree, nameOf, owner } from "../../../src/landing/clone/outbox/record.ts";
import { deliver } from "../../../src/landing/clone/enqueue/resume.ts";
import { save } from "../../../src/landing/clone/enqueue/save.ts";
import {
  createOutbox,
  isBeingSent,
  openOutbox,
  type Outbox,
  submissionsDirectory,
} from "../../../src/landing/clone/outbox/submissions.ts";
import { ticketNotesDirectory } from "../../../src/landing/clone/outbox/ticket-notes.ts";
import { ignoredOptions } from "../../../src/landing/clone/enqueue/resubmit.ts";
import { submit } from "../../../src/landing/clone/enqueue/submit.ts";
import { systemClock } from "../../../src/platform/clock.ts";
import { type Json, openStore } from "../../../src/store/mod.ts";
import { commit, git, makeRepo, tempDir } from "../../helpers/git.ts";
import { killedAfterPush, place, setting } from "./submission-setting.ts";

test("a record is saved before the push, gains its ticket after it, and is removed by forget()", async () => {
  const { fake, queue, request, options, submissions, candidate } = await setting();
  let seen: unknown;
  fake.interference = {
    step: async (operation) => {
      if (operation === "push") seen ??= (await submissions.list())[0];
    },
  };
  const { record, ticket } = await submit(
    queue,
    await readSnapshot(queue),
    request,
    place,
    options,
  );
  assert.deepEqual(
    [(seen as typeof record).submission, (seen as typeof record).ticket],
    [record.submission, null],
  );
  assert.equal(ticket.message.verify_timeout, 2, "whole seconds, rounded up");
  assert.deepEqual((await submissions.list()).map((one) => [one.candidate, one.ticket]), [
    [candidate, 0],
  ]);
  assert.deepEqual(await submissions.list({ undelivered: true }), []);
  await submissions.forget([record]);
  assert.deepEqual(await submissions.list(), []);
  assert.equal((await submissions.list()).length, 0);
});

for (const fault of ["lost-answer", "lost-request"] as const) {
  test(`resubmitting after a crash with a ${fault} makes one ticket`, async () => {
    const { fake, queue, request, options, tickets } = await setting();
    const before = await readSnapshot(queue);
    fake.interference = {
      push: () => fault,
      step: async (operation) => {
        // The process never gets to read the refs again.
        if (operation === "refs") throw new Error("killed");
      },
    };
    await assert.rejects(submit(queue, before, request, place, options), /killed/);
    fake.interference = {};
    const again = await submit(queue, await readSnapshot(queue), request, place, options);
    assert.equal(again.fresh, fault === "lost-request");
    assert.equal(again.ticket.message.ticket, 0);
    assert.equal(await tickets(), 0);
    const third = await submit(queue, await readSnapshot(queue), request, place, options);
    assert.equal(third.ticket.oid, again.ticket.oid);
  });
}

for (const count of [2, 3]) {
  test(`${count} concurrent submits of one commit make one ticket`, async () => {
    const { state, queue, request, options, tickets } = await setting();
    let looking = count;
    let go = () => {};
    const all = new Promise<void>((resolve) => go = resolve);
    const run = async () => {
      const submissions = await createOutbox(state);
      let looked = false;
      return await submit(queue, await readSnapshot(queue), request, place, {
        ...options,
        submissions: {
          ...submissions,
          // Nobody records before all have seen that there is nothing.
          async list(filter) {
            const found = await submissions.list(filter);
            if (looked) return found;
            looked = true;
            if (--looking === 0) go();
            await all;
            return found;
          },
        },
      });
    };
    const made = await Promise.all(Array.from({ length: count }, run));
    assert.deepEqual(made.map(({ ticket }) => ticket.message.ticket), Array(count).fill(0));
    assert.equal(new Set(made.map(({ record }) => record.submission)).size, 1);
    assert.equal(await tickets(), 0);
    assert.equal((await options.submissions.list()).length, 1);
  });
}

test("submit waits for a record that another process holds, then gives submission-busy", async () => {
  const { queue, request, options, submissions, tickets } = await setting();
  const { record } = await save(request, place, options);
  let slept = 0;
  let gotTicket = false;
  const notes: string[] = [];
  const busy = {
    ...options,
    onNote: (text: string) => notes.push(text),
    clock: {
      ...systemClock,
      monotonic: () => slept,
      sleep: async (ms: number) => {
        slept += ms;
        if (gotTicket) await deliver(queue, await readSnapshot(queue), record, options);
      },
    },
    submissions: { ...submissions, exclusively: () => Promise.resolve(null) },
  };
  const again = async () => await submit(queue, await readSnapshot(queue), request, place, busy);
  await assert.rejects(again(), (error) => isAgentqError(error, "submission-busy"));
  assert.ok(slept >= 30_000);
  assert.equal(notes.length, 1);
  assert.match(
    notes[0]!,
    /^another process is submitting .* from this clone; waiting for its ticket$/,
  );
  assert.equal(await tickets(), -1);
  slept = 0;
  gotTicket = true;
  const shared = await again();
  assert.equal(shared.fresh, false);
  assert.equal(shared.record.submission, record.submission);
  assert.equal(await tickets(), 0);
});

test("--again and a submit from another clone each make a new ticket", async () => {
  const { fake, candidate, queue, request, options, tickets } = await setting();
  // Each clone needs the commit. A clone without it would look like one that was moved.
  const clone = () => {
    const repository = openRepository(makeRepo());
    repository.objects.write("commit", fake.reader().read(candidate).data);
    repository.close();
    return { ...place, repository: repository.commonDir };
  };
  const here = clone();
  await submit(queue, await readSnapshot(queue), request, here, options);
  await submit(queue, await readSnapshot(queue), request, here, { ...options, again: true });
  assert.equal(await tickets(), 1);
  await submit(queue, await readSnapshot(queue), request, clone(), options);
  assert.equal(await tickets(), 2);
});

test("a submission that the origin rejects leaves no record", async () => {
  const { fake, queue, request, options, submissions } = await setting();
  fake.interference = { push: () => ({ refuse: "no" }) };
  await assert.rejects(
    submit(queue, await readSnapshot(queue), request, place, options),
    (error) => isAgentqError(error, "push-refused"),
  );
  assert.deepEqual(await submissions.list(), []);
});

test("a push that got HTTP 403 but took effect later is found on resubmit, with one ticket", async () => {
  const { queue, request, options, tickets } = await setting();
  let later: () => Promise<unknown> = () => Promise.reject(new Error("nothing was pushed"));
  const push: Origin["push"] = (updates, objects, given) => {
    later = () => queue.origin.push(updates, objects, given);
    const refs = updates.map(({ ref }) => ({ ref, reason: "HTTP 403" }));
    const said = { message: "forbidden", remoteOutput: "", refs, httpStatus: 403 };
    return Promise.resolve({ status: "refused", ...said });
  };
  const filtered = { ...queue, origin: { ...queue.origin, push } };
  await assert.rejects(
    submit(filtered, await readSnapshot(queue), request, place, options),
    (error) => isAgentqError(error, "push-refused") && error.details?.status === 403,
  );
  await later();
  const { ticket, fresh } = await submit(
    queue,
    await readSnapshot(queue),
    request,
    place,
    options,
  );
  assert.deepEqual([ticket.message.ticket, fresh, await tickets()], [0, false, 0]);
});

test("resubmitting makes a new ticket if the queue was deleted", async () => {
  const { fake, queue, request, options } = await setting();
  await submit(queue, await readSnapshot(queue), request, place, options);
  fake.refs.delete("refs/weave/main/queue");
  const fresh = await submit(queue, await readSnapshot(queue), request, place, options);
  assert.equal(fresh.fresh, true);
});

for (
  const [held, at] of [["is left alone", () => Date.now()], ["is overtaken", () => 0]] as const
) {
  test(`an offline record is delivered once, and another process that holds it ${held}`, async () => {
    const { fake, queue, request, options, submissions, state, tickets } = await setting();
    const record = newRecord(request, place, { submitter: "me", now: 1 });
    await submissions.record(record);
    const other = (await openOutbox(state))!;
    let nested: unknown = "not run";
    fake.interference = {
      step: async (operation) => {
        if (operation !== "push" || nested !== "not run") return;
        nested = undefined;
        // The store believes the claim to be this process's own.
        const store = await openStore(submissionsDirectory(state));
        const [info] = await store.messages({ state: "claimed" });
        await store.renew([info!.receipt], {
          pid: 1,
          startTime: "another",
          pidNamespace: null,
          bootId: null,
          host: "elsewhere",
          at: at(),
        });
        nested = await deliver(queue, await readSnapshot(queue), record, {
          ...options,
          submissions: other,
        });
      },
    };
    const ticket = await deliver(queue, await readSnapshot(queue), record, options);
    assert.equal(ticket?.message.ticket, 0);
    assert.equal(
      (nested as TicketEntry | null)?.oid,
      held === "is left alone" ? undefined : ticket!.oid,
    );
    fake.interference = {};
    const later = await deliver(queue, await readSnapshot(queue), record, options);
    assert.equal(later?.oid, ticket!.oid);
    assert.equal(await tickets(), 0);
  });
}

test("saving a commit twice makes one record, and a later submit finds its ticket", async () => {
  const { queue, request, options, submissions, tickets } = await setting();
  const first = await save(request, place, options);
  const second = await save(request, place, options);
  assert.deepEqual([first.fresh, second.fresh], [true, false]);
  assert.equal(second.record.submission, first.record.submission);
  assert.equal((await submissions.list()).length, 1);
  // As in `agentq submit`, saved records are delivered after the snapshot is read.
  const before = await readSnapshot(queue);
  const delivered = await deliver(queue, before, first.record, options);
  const submitted = await submit(queue, before, request, place, options);
  assert.deepEqual([submitted.fresh, submitted.ticket.oid], [false, delivered!.oid]);
  assert.equal(await tickets(), 0);
  // A commit with a known ticket is saved again only with --again.
  const known = await save(request, place, options);
  assert.deepEqual([known.fresh, known.record.ticket], [false, 0]);
  assert.equal((await save(request, place, { ...options, again: true })).fresh, true);
});

test("a record held by a dead process is taken over and delivered", async () => {
  const { queue, request, options, submissions, state, tickets } = await setting();
  const record = newRecord(request, place, { submitter: "me", now: 1 });
  await submissions.record(record);
  const store = await openStore(submissionsDirectory(state));
  const { processIdentity } = await import("../../../src/platform/process/host.ts");
  const [info] = await store.messages({ state: "pending" });
  const [claim] = await store.claim("submissions", {
    id: info!.id,
    owner: { ...processIdentity(), startTime: "1" },
  });
  assert.ok(claim);
  const ticket = await deliver(queue, await readSnapshot(queue), record, options);
  assert.equal(ticket?.message.ticket, 0);
  assert.equal(await tickets(), 0);
});

test("an interrupted outbox init opens as null and is redone by createOutbox()", async () => {
  const state = tempDir();
  assert.equal(await openOutbox(state), null);
  const namespace = join(submissionsDirectory(state), ".fs-safe-queue-v2");
  mkdirSync(namespace, { recursive: true, mode: 0o700 });
  writeFileSync(join(namespace, "format.json"), "", { mode: 0o600 });
  assert.equal(await openOutbox(state), null);
  const submissions = await createOutbox(state);
  assert.deepEqual(await submissions.list(), []);
});

test("an unusable state directory gives state-unavailable with its path", async () => {
  const file = join(tempDir(), "file");
  writeFileSync(file, "");
  await assert.rejects(createOutbox(file), (error) => {
    assert.ok(isAgentqError(error, "state-unavailable"));
    assert.match(error.message, /file/);
    return true;
  });
});

/** A queue in a bare repository on disk, where a push is prepared while the record is saved. */
async function settingOnDisk() {
  const bare = tempDir();
  const work = makeRepo();
  commit(work, "first", { "a.txt": "a\n" });
  git(bare, "clone", "-q", "--bare", work, ".");
  const candidate = commit(work, "work", { "b.txt": "b\n" });
  const origin = await openOrigin(bare);
  const names = { namespace: "refs/weave", branch: "main" };
  const { queue, snapshot } = await openQueue(origin, names);
  const submissions = await createOutbox(tempDir());
  return {
    queue,
    snapshot,
    submissions,
    request: { candidate, verifyCmd: null, verifyTimeout: 1.5, title: null, drops: [] },
    options: {
      clock: systemClock,
      me: "me",
      objects: openRepository(work).objects,
      submissions,
      again: false,
    },
    refs: () => git(bare, "for-each-ref", "refs/weave"),
  };
}

test("with a local origin, no ticket is visible before its record is durable", async () => {
  const { queue, snapshot, submissions, request, options, refs } = await settingOnDisk();
  let ended = false;
  const slow: Outbox = {
    ...submissions,
    async record(record) {
      await new Promise((resolve) => setTimeout(resolve, 50));
      assert.equal(refs(), "");
      await submissions.record(record);
      assert.equal(refs(), "");
      ended = true;
    },
  };
  const { ticket } = await submit(queue, snapshot, request, place, {
    ...options,
    submissions: slow,
  });
  assert.equal(ended, true);
  assert.match(refs(), new RegExp(`^${ticket.oid} `));
  assert.deepEqual((await submissions.list()).map((record) => record.ticket), [0]);
});

test("no ticket is pushed if its record cannot be saved", async () => {
  const { queue, snapshot, submissions, request, options, refs } = await settingOnDisk();
  const full = new AgentqError("io-error", "the disk is full");
  const failing = { ...submissions, record: () => Promise.reject(full) };
  await assert.rejects(
    submit(queue, snapshot, request, place, { ...options, submissions: failing }),
    (error) => error === full,
  );
  assert.equal(refs(), "");
  assert.deepEqual(await submissions.list(), []);
});

for (const count of [2, 5]) {
  test(`with a local origin, ${count} concurrent submits of one commit make one ticket`, async () => {
    const { queue, snapshot, submissions, request, options } = await settingOnDisk();
    const all = await Promise.all(
      Array.from({ length: count }, () => submit(queue, snapshot, request, place, options)),
    );
    assert.deepEqual(all.map(({ ticket }) => ticket.message.ticket), Array(count).fill(0));
    assert.equal((await readSnapshot(queue)).queue!.message.ticket, 0);
    assert.equal((await submissions.list()).length, 1);
  });
}

test("a ticket is found again after its note is lost, and forget() removes many records", async () => {
  const { state, queue, request, options, submissions, candidate } = await setting();
  const { record } = await submit(queue, await readSnapshot(queue), request, place, options);
  const [note] = readdirSync(ticketNotesDirectory(state));
  assert.equal(note, `${candidate.slice(0, 16)}.${record.submission}.0`);
  assert.deepEqual((await submissions.list()).map(({ ticket }) => ticket), [0]);
  assert.deepEqual(await submissions.list({ undelivered: true }), []);
  assert.equal((await submissions.list({ before: 1 })).length, 1);
  // Simulate a power failure: the note is lost or malformed.
  rmSync(ticketNotesDirectory(state), { recursive: true });
  mkdirSync(ticketNotesDirectory(state));
  writeFileSync(join(ticketNotesDirectory(state), `${nameOf(record)}.x`), "");
  assert.deepEqual((await submissions.list()).map(({ ticket }) => ticket), [null]);
  const again = await submit(queue, await readSnapshot(queue), request, place, options);
  assert.equal(again.fresh, false);
  assert.equal(again.ticket.message.ticket, 0);
  for (let n = 0; n < 3; n++) {
    await submit(queue, await readSnapshot(queue), request, place, { ...options, again: true });
  }
  const all = await submissions.list();
  assert.deepEqual(all.map(({ ticket }) => ticket), [0, 1, 2, 3]);
  await submissions.forget(all);
  assert.deepEqual(await submissions.list(), []);
  assert.deepEqual(readdirSync(ticketNotesDirectory(state)), [`${nameOf(record)}.x`]);
});

/** A run whose push fails before anything is sent; what it recorded stays behind. */
async function failedRun({ fake, queue, request, options }: Awaited<ReturnType<typeof setting>>) {
  fake.interference = {
    step: (operation) => {
      if (operation === "push") throw new AgentqError("io-error", "the cable is cut");
      return Promise.resolve();
    },
  };
  const run = submit(queue, await readSnapshot(queue), request, place, options);
  await assert.rejects(run, /the cable is cut/);
  fake.interference = {};
}

for (const again of [false, true]) {
  const how = again ? "--again" : "the next submission";
  test(`an undelivered record takes the options of ${how}, and makes one ticket`, async () => {
    const all = await setting();
    const { queue, request, options, submissions, tickets } = all;
    await failedRun(all);
    await failedRun({ ...all, options: { ...options, again } });
    const [left, ...others] = await submissions.list();
    assert.deepEqual([left?.verifyCmd, left?.ticket, others.length], [null, null, 0]);
    const strict = { ...request, verifyCmd: "false", title: "strict", drops: ["x"] };
    const one = { ...options, me: "later", again };
    const { ticket } = await submit(queue, await readSnapshot(queue), strict, place, one);
    const { verify_cmd, submitter, agentq } = ticket.message;
    assert.deepEqual([verify_cmd, submitter, agentq?.title, agentq?.drops], [
      "false",
      "later",
      "strict",
      ["x"],
    ]);
    assert.deepEqual(await submissions.list({ undelivered: true }), []);
    assert.equal(await tickets(), 0);
  });
}

for (const again of [false, true]) {
  test(`a ticket that was pushed unnoticed keeps its options${again ? "; --again makes another" : ""}`, async () => {
    const all = await setting();
    const { queue, request, options, tickets } = all;
    await killedAfterPush(all);
    const strict = { ...request, verifyCmd: "false" };
    const later = { ...options, me: "later", again };
    const { ticket } = await submit(queue, await readSnapshot(queue), strict, place, later);
    assert.equal(ticket.message.verify_cmd, again ? "false" : null);
    assert.equal(ignoredOptions(ticket, strict).length, again ? 0 : 1);
    assert.equal(await tickets(), again ? 1 : 0);
  });
}

test("a commit saved twice has the latest options, and stays saved after a failed delivery", async () => {
  const { fake, queue, request, options, submissions } = await setting();
  await save(request, place, options);
  const strict = { ...request, verifyCmd: "false" };
  const { record } = await save(strict, place, options);
  fake.interference = { push: () => ({ refuse: "not today" }) };
  const attempt = async () => await deliver(queue, await readSnapshot(queue), record, options);
  await assert.rejects(attempt(), (error) => isAgentqError(error, "push-refused"));
  fake.interference = {};
  const [left, ...others] = await submissions.list({ undelivered: true });
  assert.deepEqual([left?.kept, left?.verifyCmd, others.length], [true, "false", 0]);
  assert.equal((await attempt())?.message.verify_cmd, "false");
});

test("an interrupt before the push leaves no record, and one during it gives push-unknown", async () => {
  const { fake, queue, request, options, submissions, tickets } = await setting();
  const before = await readSnapshot(queue);
  const early = new AbortController();
  const recording: Outbox = {
    ...submissions,
    async record(record) {
      await submissions.record(record);
      early.abort(new AgentqError("interrupted", "stopped"));
    },
  };
  const stopped = { ...options, submissions: recording, signal: early.signal };
  await assert.rejects(
    submit(queue, before, request, place, stopped),
    (error) => isAgentqError(error, "interrupted"),
  );
  assert.deepEqual(await submissions.list(), []);

  const late = new AbortController();
  fake.interference = {
    step: (operation) => {
      if (operation === "push") {
        late.abort(new AgentqError("interrupted", "stopped"));
        throw late.signal.reason;
      }
      return Promise.resolve();
    },
  };
  const running = submit(queue, before, request, place, { ...options, signal: late.signal });
  const error = await running.catch((thrown) => thrown);
  assert.ok(isAgentqError(error, "push-unknown"));
  const [record] = await submissions.list();
  assert.equal(error.details?.submission, record!.submission);
  assert.equal(error.retryable, true);
  assert.equal(await tickets(), -1);
});

test("damaged and newer-format records are reported and skipped", async () => {
  const { state, queue, request, options, submissions, candidate } = await setting();
  const store = await openStore(submissionsDirectory(state));
  const other = { ...request, candidate: "1".repeat(40) as typeof candidate };
  const torn = newRecord(other, place, { submitter: "me", now: 1 });
  const newer = newRecord(other, place, { submitter: "me", now: 1 });
  await submissions.record(torn);
  await store.enqueue("submissions", nameOf(newer), { v: 2 });
  const objects = join(submissionsDirectory(state), ".fs-safe-queue-v2", "objects");
  for (const object of readdirSync(objects)) {
    const payload = join(objects, object, "payload.json");
    const text = readFileSync(payload, "utf8");
    if (text.includes(torn.submission)) truncateSync(payload, 50);
  }
  const { ticket } = await submit(queue, await readSnapshot(queue), request, place, options);
  assert.equal(ticket.message.candidate, candidate);
  assert.equal((await submissions.list()).length, 1);
  const [first, second, ...others] = [...submissions.damaged()].sort((a) =>
    a.includes(torn.submission) ? -1 : 1
  );
  assert.match(first ?? "", new RegExp(torn.submission));
  assert.match(second ?? "", /a newer agentq wrote it/);
  assert.doesNotMatch(second ?? "", /--drop/);
  assert.deepEqual(others, []);

  // The suggested --drop accepts either name of the damaged record, and never drops a good one.
  const [, advised] = /agentq flush --drop (\S+)$/.exec(first ?? "")!;
  assert.equal(advised, nameOf(torn));
  assert.equal(await submissions.setAside(torn.submission), nameOf(torn));
  assert.equal(await submissions.setAside(torn.submission), null);
  const [good] = await submissions.list();
  assert.equal(await submissions.setAside(good!.submission), null);
  assert.equal(await submissions.setAside("nobody's"), null);
  // A record that a queue command has claimed is reported as busy, not missing.
  const lease = { owner: "c~me~boot", boot: 1, wall: Date.now(), ms: 60_000 };
  const [taken] = await store.claim("submissions", { id: nameOf(newer), owner: lease });
  await assert.rejects(submissions.setAside(newer.submission), { code: "submission-busy" });
  await store.release([taken!.receipt]);
  const reader = await createOutbox(state);
  assert.equal((await reader.list()).length, 1);
  assert.deepEqual(reader.damaged(), [second]);
  const [letter] = await store.failed.list();
  assert.equal(letter?.failedId, nameOf(torn));
});

test("a claim whose holder's liveness is unknown is taken over after a minute and becomes stale", async () => {
  const { state, submissions, request } = await setting();
  const record = newRecord(request, place, { submitter: "me", now: 1 });
  await submissions.record(record);
  const store = await openStore(submissionsDirectory(state));
  const elsewhere = (at: number) => ({ ...owner(at) as object, pidNamespace: "pid:[1]" });
  const [claim] = await store.claim("submissions", { owner: elsewhere(Date.now()) });
  const deliver = () =>
    submissions.exclusively(record, async (_record, learn) => {
      await learn.change({ ...record, since: null });
      return "delivered";
    });
  assert.equal(await deliver(), null, "for a while it is its");
  await store.renew([claim!.receipt], elsewhere(Date.now() - 61_000));
  // Two deliveries race to take it over.
  const found = await Promise.allSettled([deliver(), deliver()]);
  const delivered = found.filter((one) => one.status === "fulfilled" && one.value === "delivered");
  assert.ok(delivered.length >= 1);
  await assert.rejects(
    store.migrate(claim!, () => ({ v: 1 })),
    (error) => isAgentqError(error, "stale-generation"),
  );
});

test("isFree() is true for a dead holder, and after a minute for one of unknown liveness", () => {
  const now = 10_000_000;
  const unseen = { ...owner(now) as object, pidNamespace: "pid:[1]" };
  assert.equal(isFree(owner(now - 100_000), now), false, "this process lives");
  assert.equal(isFree({ ...owner(now) as object, pid: 2 ** 30 }, now), true, "proved gone");
  assert.equal(isFree(unseen, now + 59_000), false);
  assert.equal(isFree(unseen, now + 61_000), true);
  assert.equal(isFree(unseen, now - 61_000), true, "a clock that was set back");
  assert.equal(isFree({ ...unseen, at: undefined } as never, now), true, "of an older agentq");
  assert.equal(isFree({ ticket: 1 }, now), false);
});

test("isFree() is true once a queue command's lease expires, and never for a worker's claim", () => {
  const now = 10_000_000;
  const lease = { owner: "c~cli~boot", boot: 1, wall: now, ms: 5000 };
  assert.equal(isFree(lease, now + 4999), false);
  assert.equal(isFree(lease, now + 5000), true);
  assert.equal(isFree(lease, now - 5000), true, "a clock that was set back");
  const worker = { ...lease, owner: "w~1~2~3~4~5" };
  for (const note of [worker, null, { seen: 1 }, "x"]) assert.equal(isFree(note, now * 2), false);
});

test("a record claimed by a queue command is delivered once the lease expires", async () => {
  const { queue, request, options, submissions, state } = await setting();
  const record = newRecord(request, place, { submitter: "me", now: 1 });
  await submissions.record(record);
  assert.equal(await submissions.foreignClaim(record), null);
  const store = await openStore(submissionsDirectory(state));
  const lease = { owner: "c~me~boot", boot: 1, wall: Date.now(), ms: 60_000 };
  const [claim] = await store.claim("submissions", { owner: lease });
  const now = await readSnapshot(queue);
  assert.equal(await deliver(queue, now, record, options), null);
  const held = await submissions.foreignClaim(record);
  assert.ok(isAgentqError(held, "submission-busy"));
  assert.match(
    held.hint,
    /^Release it: agentq queue requeue submissions .* --owner me .* in \d+ s/,
  );
  const [listed] = await submissions.list();
  assert.equal(isBeingSent(listed!), false, "nobody delivers it");
  for (
    const [note, hint] of [
      [{ ...lease, owner: "w~1~2~3~4~5" }, /^Stop that worker, .* recover submissions --backend/],
      [{ other: 1 }, /^Make sure .* recover submissions --stale 0 --backend/],
    ] as const
  ) {
    await store.renew([claim!.receipt], note);
    assert.match((await submissions.foreignClaim(record))!.hint, hint);
  }
  await store.renew([claim!.receipt], owner());
  assert.equal(await submissions.foreignClaim(record), null, "a delivery");
  await store.renew([claim!.receipt], { ...lease, wall: Date.now() - 60_000 });
  assert.equal((await deliver(queue, now, record, options))?.message.ticket, 0);
});

describe("a submission claimed by a queue command", () => {
  const lease = (ms: number) => ({ owner: "c~me~boot", boot: 1, wall: Date.now(), ms });

  /** Saves and claims a record, with a virtual clock. `onSleep` is called after each sleep. */
  async function taken(note: Json, onSleep: (waited: number, renew: Renew) => Promise<void>) {
    const all = await setting();
    const { submissions, request, options, queue, state } = all;
    await submissions.record(newRecord(request, place, { submitter: "me", now: 1 }));
    const store = await openStore(submissionsDirectory(state));
    const [claim] = await store.claim("submissions", { owner: note });
    const renew: Renew = async (owner) => void await store.renew([claim!.receipt], owner);
    let waited = 0;
    const notes: string[] = [];
    const patient = {
      ...options,
      clock: {
        ...systemClock,
        monotonic: () => waited,
        sleep: async (ms: number) => {
          // The first note comes before the first pause.
          if (waited === 0) assert.equal(notes.length, 1);
          await onSleep(waited += ms, renew);
        },
      },
      onNote: (text: string) => notes.push(text),
    };
    return {
      candidate: request.candidate,
      notes,
      waited: () => waited,
      ways: [
        async () => await submit(queue, await readSnapshot(queue), request, place, patient),
        async () => await save(request, place, patient),
      ],
    };
  }
  type Renew = (owner: Json) => Promise<void>;
  const busy = (candidate: string, who: string) => (error: unknown) => {
    assert.ok(isAgentqError(error, "submission-busy"), String(error));
    assert.ok(
      error.message.startsWith(`${who} has claimed the submission of commit ${candidate} in`),
    );
    return true;
  };

  test("gives submission-busy at once if the lease outlasts the wait limit", async () => {
    for (const way of [0, 1]) {
      const { candidate, notes, ways, waited } = await taken(lease(60_000), async () => {});
      await assert.rejects(ways[way]!(), busy(candidate, "a command (queue dequeue)"));
      assert.equal(waited(), 0);
      assert.deepEqual(notes, []);
    }
  });

  test("is waited for, with a message, if the lease expires in time", async () => {
    for (const way of [0, 1]) {
      const { candidate, notes, ways, waited } = await taken(lease(20_000), async (at, renew) => {
        if (at === 5000) await renew({ ...lease(20_000), wall: Date.now() - 20_000 });
      });
      const { record, fresh } = await ways[way]!();
      assert.deepEqual([record.candidate, fresh, waited()], [candidate, way === 0, 5000]);
      assert.match(
        notes[0]!,
        new RegExp(`${candidate} .*; waiting until its lease expires in \\d+ s$`),
      );
      assert.equal(notes.length, 1);
    }
  });

  test("is waited for 30 s, with one message, if a worker holds it", async () => {
    for (const way of [0, 1]) {
      const worker = { ...lease(300_000), owner: "w~1~2~3~4~5" };
      const { candidate, notes, ways, waited } = await taken(worker, async () => {});
      await assert.rejects(ways[way]!(), busy(candidate, "a worker"));
      assert.ok(waited() >= 30_000);
      assert.deepEqual(notes.map((note) => note.replace(/^.*; /, "")), [
        "waiting 30 s for it to be released",
      ]);
      assert.ok(notes[0]!.includes(candidate));
    }
  });

  test("gives submission-busy as soon as the lease is extended beyond the wait limit", async () => {
    const { candidate, ways, waited } = await taken(lease(10_000), async (at, renew) => {
      if (at === 2000) await renew(lease(60_000));
    });
    await assert.rejects(ways[0]!(), busy(candidate, "a command (queue dequeue)"));
    assert.equal(waited(), 2000);
  });
});

test("saving for an unresolved HEAD reuses the record for the default branch", async () => {
  const all = await setting();
  const { submissions, request, options } = all;
  const known = { ...place, isDefault: true };
  await submissions.record(newRecord(request, known, { submitter: "me", now: 1, since: null }));
  const named = { ...place, branch: "other" };
  await submissions.record(newRecord(request, named, { submitter: "me", now: 1, since: null }));
  const { record, fresh } = await save(request, { ...known, branch: null }, options);
  assert.deepEqual([record.branch, record.kept, fresh], ["main", true, false]);
  assert.equal((await submissions.list()).length, 2);
});

for (const fault of ["lost-answer", "lost-request"] as const) {
  for (const again of [false, true]) {
    const how = `${fault}${again ? ", with --again" : ""}`;
    test(`saving a commit after a push with an unknown outcome makes one ticket: ${how}`, async () => {
      const { fake, queue, request, options: usual, submissions, tickets } = await setting();
      const options = { ...usual, again };
      const before = await readSnapshot(queue);
      fake.interference = {
        push: () => fault,
        step: (operation) => {
          if (operation === "refs") throw new AgentqError("origin-unreachable", "the cable is cut");
          return Promise.resolve();
        },
      };
      const error = await submit(queue, before, request, place, options).catch((thrown) => thrown);
      assert.ok(isAgentqError(error, "origin-unreachable"));
      const [recorded] = await submissions.list();
      assert.equal(error.details?.submission, recorded!.submission);
      assert.match(
        error.hint,
        /is recorded in the outbox\. .* submit the same commit .* agentq flush/,
      );
      assert.ok(error.hint.includes(`agentq flush --drop ${recorded!.submission}`));
      assert.deepEqual([recorded!.kept, recorded!.since], [undefined, before.queueHead]);
      const { record } = await save(request, place, options);
      fake.interference = {};
      const [kept, ...others] = await submissions.list();
      assert.deepEqual([kept!.submission, others.length], [recorded!.submission, 0]);
      assert.deepEqual([kept!.kept, kept!.since], [true, before.queueHead]);
      // Meanwhile another submitter adds a ticket.
      const theirs = { ...usual, me: "other", submissions: await createOutbox(tempDir()) };
      await submit(queue, await readSnapshot(queue), request, place, theirs);
      const ticket = await deliver(queue, await readSnapshot(queue), record, usual);
      assert.equal(ticket!.message.agentq?.submission, recorded!.submission);
      assert.equal(ticket!.message.ticket, fault === "lost-answer" ? 0 : 1);
      assert.equal(await tickets(), 1);
    });
  }
}

test("a commit that another process is delivering is not saved a second time", async () => {
  const { submissions, request, options } = await setting();
  const { record } = await save(request, place, options);
  let kept: ReturnType<typeof save> | undefined;
  await submissions.exclusively(record, async (_record, learn) => {
    // The listing shows the record as claimed, as it would for another process.
    const held = { ...submissions, exclusively: () => Promise.resolve(null) };
    kept = save(request, place, { ...options, submissions: held });
    await new Promise((resolve) => setTimeout(resolve, 150));
    await learn.ticket(7);
  });
  const after = await kept!;
  assert.deepEqual([after.record.submission, after.record.ticket], [record.submission, 7]);
  assert.equal((await submissions.list()).length, 1);
});
