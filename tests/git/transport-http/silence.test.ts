/** A caller's limit on silence ends reads, over HTTP and over a stream, and never a push. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { createHttpClient } from "../../../src/git/transport/http/client.ts";
import { connectTcp } from "../../../src/git/transport/http/socket.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { watchSilence } from "../../../src/git/transport/silence.ts";

async function served(answer, work) {
  const sockets = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on("error", () => {}).once("data", () => answer(socket));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  try {
    await work(server.address().port, sockets);
  } finally {
    server.close();
    for (const socket of sockets) socket.destroy();
  }
}

for (const scheme of ["http", "git"]) {
  test(`a silent ${scheme} origin is given up, and is not asked again`, () =>
    served(() => {}, async (port, sockets) => {
      const origin = await openOrigin(`${scheme}://127.0.0.1:${port}/repo.git`, {
        env: {},
        silenceLimit: (ms) => ms >= 1000,
      });
      const silent = { code: "origin-timeout", message: /silent for 1 s/ };
      await assert.rejects(origin.refs(["refs/"]), silent);
      await assert.rejects(origin.refs(["refs/"]), silent);
      assert.equal(sockets.length, 1);
      origin.close();
    }));
}

test("a transfer that makes progress is not silent", async () => {
  let bytes = 0;
  const transfer = { bytes: () => bytes < 3 ? ++bytes : bytes, isWaiting: () => true };
  const { promise, resolve } = Promise.withResolvers();
  const stop = watchSilence("It", () => true).during(transfer, resolve);
  await promise;
  stop();
  assert.equal(bytes, 3);
});

test("a push gets its answer, whatever the limit", () =>
  served(
    (socket) => pause(800).then(() => socket.end("HTTP/1.1 204 Done\r\n\r\n")),
    async (port) => {
      const limits = { connectMs: 30_000, idleMs: 60_000 };
      const socket = await connectTcp("127.0.0.1", port, "It", limits);
      const client = createHttpClient({
        connect: () => Promise.resolve({ socket, limits, proxied: null }),
        totalMs: 60_000,
        silence: watchSilence("It", () => true),
      });
      const url = new URL(`http://127.0.0.1:${port}/`);
      const push = { method: "POST", url, headers: [], repeatable: false };
      const { status, body } = await client.request(push);
      await Array.fromAsync(body);
      assert.equal(status, 204);
      client.close();
    },
  ));
