import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import assert from "node:assert/strict";
import { openConfig } from "../../../src/git/config/config.ts";
import { createHttpClient } from "../../../src/git/transport/http/client.ts";
import { connector } from "../../../src/git/transport/http/connect.ts";

test("close ends the connections of simultaneous requests, and of one that finishes later", async () => {
  const ends: Promise<unknown>[] = [];
  const server = createServer((socket) => {
    ends.push(new Promise((resolve) => socket.on("error", resolve).on("close", resolve)));
    socket.on("data", () => socket.write("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nx"));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = new URL(`http://127.0.0.1:${server.address().port}/`);
  const env = { GIT_CONFIG_NOSYSTEM: "1" };
  const options = { config: openConfig({ repository: null, env }), env, base: "/" };
  const connect = connector(url, options, { connectMs: 30_000, idleMs: 3_600_000 });
  const client = createHttpClient({ connect, totalMs: 3_600_000 });
  const get = () => client.request({ method: "GET", url, headers: [], repeatable: true });
  const [late, ...early] = await Promise.all([get(), get(), get()]);
  for (const { body } of early) await Array.fromAsync(body);
  client.close();
  await Array.fromAsync(late.body);
  assert.equal((await Promise.all(ends)).length, 3);
  server.close();
});
