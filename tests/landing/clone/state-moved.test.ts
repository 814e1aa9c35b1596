/** A state directory that is moved while in use is not recreated at its old path. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { isAgentqError } from "../../../src/errors.ts";
import { hashObject } from "../../../src/git/objects/oid.ts";
import { openEntryCache } from "../../../src/landing/queue/chain/entry-cache.ts";
import { ticketNotes } from "../../../src/landing/clone/outbox/ticket-notes.ts";
import { tempDir } from "../../helpers/git.ts";

test("ticket notes do not recreate a state directory that was moved", () => {
  const state = join(tempDir(), "state");
  mkdirSync(state);
  const notes = ticketNotes(state);
  notes.write("one", 1);
  assert.deepEqual([...notes.read()], [["one", 1]]);
  renameSync(state, `${state}.away`);
  assert.throws(() => notes.write("two", 2), (error) => isAgentqError(error, "io-error"));
  notes.setReported("two", true);
  assert.equal(existsSync(state), false);
});

test("the entry cache creates a new state directory, but does not recreate a moved one", () => {
  const state = join(tempDir(), "state");
  const file = join(state, "entries", "one");
  const content = new TextEncoder().encode("content");
  const save = (cache: ReturnType<typeof openEntryCache>) => {
    cache.put(hashObject("commit", content), content);
    cache.save();
  };
  const first = openEntryCache(file);
  save(first);
  assert.deepEqual(readdirSync(join(state, "entries")), ["one"]);
  const second = openEntryCache(file);
  renameSync(state, `${state}.away`);
  save(second);
  assert.equal(existsSync(state), false);
  mkdirSync(state);
  const third = openEntryCache(file);
  save(third);
  assert.deepEqual(readdirSync(join(state, "entries")), ["one"]);
});
