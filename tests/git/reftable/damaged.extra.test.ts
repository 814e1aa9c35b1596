/** A damaged or unknown table gets a clear error, and nothing is written. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { crc32, deflateSync } from "node:zlib";
import fc from "fast-check";
import { updateRef } from "../../../src/git/refs/ref-update.ts";
import {
  FormatError,
  LOG_BLOCK,
  newRecord,
  REF_BLOCK,
  varint,
} from "../../../src/git/refs/reftable/format.ts";
import { openTable, UnsupportedTable } from "../../../src/git/refs/reftable/table-reader.ts";
import { serializeTable } from "../../../src/git/refs/reftable/table-writer.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { git } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { reftableRepo, tablesOf, transact } from "./helpers.ts";

const { dir, commits, stack } = reftableRepo();
git(dir, "config", "reftable.blockSize", "256");
transact(dir, Array.from({ length: 120 }, (_, i) => `create refs/heads/b${i} ${commits[i % 3]}`));
git(dir, "pack-refs", "--all");
const [name] = tablesOf(stack);
const sound = readFileSync(join(stack, name));

/** Opens a table that may read a bounded amount, and only within the file. A loop therefore fails the test. */
function open(data) {
  let total = 0;
  return openTable({
    size: data.length,
    read(at, length) {
      assert.ok(at >= 0 && length >= 0 && at + length <= data.length, "it reads outside the file");
      assert.ok((total += length + 1) < 50 * data.length + 100, "it reads too much");
      return data.subarray(at, at + length);
    },
  });
}

function withChecksum(data) {
  if (data.length >= 68) data.writeUInt32BE(crc32(data.subarray(-68, -4)), data.length - 4);
  return data;
}

test("a fuzzed table is read or refused, with bounded work", () => {
  const position = fc.oneof(
    fc.nat(sound.length - 1),
    fc.nat(40),
    fc.nat(67).map((n) => sound.length - 1 - n),
  );
  const edit = fc.tuple(
    position,
    fc.oneof(fc.nat(255), fc.constantFrom(0, 0x67, 0x69, 0x72, 255)),
    fc.constantFrom(1, 1, 3, 12),
  );
  const cut = fc.option(fc.tuple(position, position), { freq: 2 });
  let refused = 0;
  fc.assert(
    fc.property(
      fc.array(edit, { minLength: 1, maxLength: 3 }),
      cut,
      fc.nat(3),
      (edits, cut, mode) => {
        let data = Buffer.from(sound);
        for (const [at, byte, count] of edits) {
          data.fill(
            byte,
            at,
            Math.min(at + count, data.length),
          );
        }
        if (cut && mode === 0) {
          data = Buffer.concat([
            data.subarray(0, cut[0]),
            data.subarray(cut[1]),
          ]);
        }
        if (mode === 1) data.copy(data, data.length - 68, 0, 24);
        try {
          const table = open(withChecksum(data));
          table.find(REF_BLOCK, "refs/heads/b77");
          table.list(LOG_BLOCK, "refs/heads/b5");
          const records = [...table.list(REF_BLOCK, ""), ...table.list(LOG_BLOCK, "")];
          assert.ok(records.length < 1000);
        } catch (error) {
          if (!(error instanceof FormatError || error instanceof UnsupportedTable)) throw error;
          refused++;
        }
      },
    ),
    { numRuns: size(600, 100_000) },
  );
  assert.ok(refused > 100);
});

/** A table with one block of this type, stated length and content. */
function tableWith(type, length, content) {
  const empty = serializeTable({ idBytes: 20, blockSize: 4096, minIndex: 1, maxIndex: 1 }, {
    [REF_BLOCK]: [],
    [LOG_BLOCK]: [],
  });
  const head = Buffer.from([type, length >> 16, length >> 8, length]);
  return Buffer.concat([empty.subarray(0, 24), head, content, empty.subarray(24)]);
}

test("a small table cannot fill the memory", () => {
  const zeros = deflateSync(Buffer.alloc(20 << 20));
  assert.throws(() => open(tableWith(LOG_BLOCK, 1000, zeros)), /cannot be inflated/);
  // Each record repeats the whole key before it.
  const first = 100_000;
  const records = [
    Buffer.from([0, ...varint(first * 8)]),
    Buffer.alloc(first, "a"),
    Buffer.from([0]),
  ];
  for (let i = 0; i < 5000; i++) records.push(Buffer.from([...varint(first + i), 8, 97, 0]));
  const body = Buffer.concat([...records, Buffer.from([0, 0, 28, 0, 1])]);
  const table = open(tableWith(REF_BLOCK, 28 + body.length, body));
  assert.throws(() => table.list(REF_BLOCK, ""), /more than 256 MiB/);
});

test("a block of zeros is not taken for padding", () => {
  const records = Array.from(
    { length: 100 },
    (_, i) => newRecord(`refs/heads/${100 + i}`, 1, 1, Buffer.alloc(20, 1)),
  );
  const data = serializeTable({ idBytes: 20, blockSize: 512, minIndex: 1, maxIndex: 1 }, {
    [REF_BLOCK]: records,
    [LOG_BLOCK]: [],
  });
  assert.equal(open(data).list(REF_BLOCK, "").length, 100);
  assert.throws(() => open(data.fill(0, 512, 1024)).list(REF_BLOCK, ""), FormatError);
});

const changed = (at, byte) => Buffer.from(sound).fill(byte, at, at + 1);
const [table, list] = [join(stack, name), join(stack, "tables.list")];
const FAULTS = [
  [
    "a newer version",
    () => writeFileSync(table, changed(4, 3)),
    "repository-unsupported",
    /version 3/,
  ],
  ["an empty table", () => writeFileSync(table, ""), "repository-corrupt", /no reftable header/],
  [
    "a cut table",
    () => writeFileSync(table, sound.subarray(0, -1)),
    "repository-corrupt",
    /footer/,
  ],
  [
    "a wrong checksum",
    () => writeFileSync(table, changed(sound.length - 9, 1)),
    "repository-corrupt",
    /checksum/,
  ],
  [
    "a huge block",
    () => writeFileSync(table, changed(25, 255)),
    "repository-corrupt",
    /impossible length/,
  ],
  ["a missing table", () => rmSync(table), "repository-corrupt", /listed, but missing/],
  ["a missing list", () => rmSync(list), "repository-corrupt", /tables.list is damaged/],
  [
    "a path in the list",
    () => writeFileSync(list, "../config\n"),
    "repository-corrupt",
    /not the name/,
  ],
  [
    "a FIFO",
    () => (rmSync(table), execFileSync("mkfifo", [table])),
    "repository-corrupt",
    /regular file/,
  ],
];

for (const [fault, damage, code, message] of FAULTS) {
  test(`${fault} stops an update, also in a process that read the sound table`, () => {
    const repository = openRepository(dir);
    assert.equal(repository.head().oid, commits[2]);
    damage();
    const before = readdirSync(stack);
    try {
      assert.throws(() => updateRef(repository, { ref: "HEAD", new: commits[0] }), {
        code,
        message,
      });
      assert.deepEqual(readdirSync(stack), before);
    } finally {
      rmSync(table, { force: true });
      writeFileSync(table, sound);
      writeFileSync(list, `${name}\n`);
    }
  });
}
