/** When a FIFO or symlink replaces one of agentq's files, reads must not block or follow it. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { openEntryCache } from "../../src/landing/queue/chain/entry-cache.ts";
import { ticketNotes } from "../../src/landing/clone/outbox/ticket-notes.ts";
import { nodeFiles } from "../../src/platform/fs/files.ts";
import { readInputs } from "../../src/platform/fs/inputs.ts";
import { readPlainFile } from "../../src/platform/fs/plain-file.ts";
import { emptyMetrics } from "../../src/queuefs/metrics.ts";
import { openMetricsFile, readAllMetrics } from "../../src/queuefs/metrics-files.ts";
import { workerOwner } from "../../src/queuefs/owner.ts";
import { tempDir } from "../helpers/git.ts";

function fifo(path: string): string {
  assert.equal(spawnSync("mkfifo", ["-m", "600", path]).status, 0);
  return path;
}

describe("readPlainFile()", () => {
  test("reads a regular file, and returns null for other types, oversized files and hard links", () => {
    const directory = tempDir();
    const at = (name: string) => join(directory, name);
    const limit = 4;
    writeFileSync(at("file"), "four");
    assert.equal(new TextDecoder().decode(readPlainFile(at("file"), { limit })!), "four");
    writeFileSync(at("long"), "five!");
    mkdirSync(at("directory"));
    symlinkSync("file", at("link"));
    symlinkSync("nothing", at("dangling"));
    for (const name of ["long", "directory", "link", "dangling", "missing", "file/below"]) {
      assert.equal(readPlainFile(at(name), { limit }), null, name);
    }
    assert.equal(readPlainFile(fifo(at("fifo")), { limit }), null);
    linkSync(at("file"), at("second"));
    assert.equal(readPlainFile(at("file"), { limit }), null);
    assert.equal(readPlainFile(at("file"), { limit, aliases: [at("long")] }), null);
    assert.ok(readPlainFile(at("file"), { limit, aliases: [at("second")] }));
    linkSync(at("file"), at("third"));
    assert.equal(readPlainFile(at("file"), { limit, aliases: [at("second")] }), null);
  });

  test("throws io-error for an unreadable file instead of returning null", () => {
    const path = join(tempDir(), "file");
    writeFileSync(path, "x");
    chmodSync(path, 0);
    const reads = () => readPlainFile(path, { limit: 1 });
    if (process.geteuid!() === 0) assert.ok(reads());
    else assert.throws(reads, { code: "io-error" });
  });
});

describe("a FIFO in place of a file does not block", () => {
  test("nodeFiles.openRead()", () => {
    const fd = nodeFiles.openRead(fifo(join(tempDir(), "fifo")));
    assert.equal(nodeFiles.fstat(fd).kind, "other");
    nodeFiles.close(fd);
  });

  test("worker metrics, which also do not write through a symlink", () => {
    const directory = tempDir();
    const counted = { ...emptyMetrics(), processed: 3 };
    const owner = workerOwner();
    const elsewhere = join(directory, "elsewhere");
    writeFileSync(elsewhere, "mine");
    const file = openMetricsFile(directory, owner);
    for (const put of [fifo, (path: string) => symlinkSync(elsewhere, path)]) {
      put(join(directory, `${owner}.json.tmp`));
      file.save(counted);
      assert.equal(readAllMetrics(directory).processed, 3);
    }
    assert.equal(readFileSync(elsewhere, "utf8"), "mine");
    fifo(join(directory, `${workerOwner()}.json`));
    assert.equal(readAllMetrics(directory).processed, 3);
  });

  test("ticket notes and the entry cache", () => {
    const state = tempDir();
    const notes = ticketNotes(state);
    notes.write("a", 1);
    const [name] = readdirSync(join(state, "tickets"));
    rmSync(join(state, "tickets", name!));
    fifo(join(state, "tickets", name!));
    assert.throws(() => notes.write("a", 1), { code: "io-error" });
    assert.equal(openEntryCache(fifo(join(state, "entries"))).get("0".repeat(40)), undefined);
  });

  test("readInputs()", () => {
    const [value] = readInputs([["text", fifo(join(tempDir(), "fifo"))]]);
    assert.match(value!, /^=$|^!EAGAIN$/);
  });
});
