/** A large write over a slow link must not time out: each chunk resets the idle timer. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { Duplex } from "node:stream";
import { test } from "node:test";
import { openPipe } from "../../src/git/transport/pipe.ts";

const limits = { connectMs: 60_000, idleMs: 60_000, totalMs: 60_000 };

test("over ssh and git://, a large write is sent in chunks, and each resets the idle timeout", async () => {
  const taken: Buffer[] = [];
  let timers = 0;
  const link: Duplex = new Duplex({
    read() {},
    write(chunk, _encoding, done) {
      taken.push(chunk);
      setImmediate(done);
    },
  });
  const data = randomBytes(4 << 20);
  const real = globalThis.setTimeout;
  globalThis.setTimeout = ((work: () => void, ms: number) => {
    if (ms === limits.idleMs) timers++;
    return real(work, ms);
  }) as typeof setTimeout;
  try {
    await openPipe({ readable: link, writable: link }, "there", {
      ...limits,
      firstMs: limits.idleMs,
    }).write(
      data,
    );
  } finally {
    globalThis.setTimeout = real;
  }
  assert.ok(Buffer.concat(taken).equals(data));
  assert.equal(taken.length, 64);
  assert.ok(timers >= 64, `${timers} times`);
});
