/** A web server that forwards git's response headers while the request body is still arriving. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import net, { type AddressInfo } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { commit, git, makeRepo, tempDir } from "../../helpers/git.ts";
import { lighten } from "../transport-file/fixtures.ts";
import { serveGit } from "./server.ts";

const HEAD = "HTTP/1.1 200 OK\r\nContent-Type: application/x-git-receive-pack-result\r\n" +
  "Transfer-Encoding: chunked\r\n\r\n";

/** Sends HEAD as soon as a push begins, and drops the headers from the server at `port`. */
function hasty(client: net.Socket, port: number): void {
  const server = net.connect(port, "127.0.0.1");
  let own: Buffer | null = null;
  for (const [one, other] of [[client, server], [server, client]] as const) {
    one.on("error", () => {}).on("close", () => other.end());
  }
  client.on("data", (chunk: Buffer) => {
    if (/^POST \S+receive-pack /.test(chunk.toString("latin1", 0, 200))) {
      own = Buffer.alloc(0);
      client.write(HEAD);
    }
    server.write(chunk);
  });
  server.on("data", (chunk: Buffer) => {
    if (own === null) return void client.write(chunk);
    own = Buffer.concat([own, chunk]);
    const end = own.indexOf("\r\n\r\n");
    if (end < 0) return;
    client.write(own.subarray(end + 4));
    own = null;
  });
}

test("a large push completes after an early 200 response", { timeout: 120_000 }, async () => {
  const work = makeRepo();
  lighten(join(work, ".git"));
  const tip = commit(work, "large", { large: randomBytes(24 << 20) });
  const root = tempDir();
  git(root, "init", "-q", "--bare", "o.git");
  lighten(join(root, "o.git"));
  const server = await serveGit(root);
  const front = net.createServer((client) => hasty(client, server.port)).listen(0, "127.0.0.1");
  await once(front, "listening");
  const { port } = front.address() as AddressInfo;
  const origin = await openOrigin(`http://127.0.0.1:${port}/o.git`, {
    env: {},
    timeouts: { idle: 30_000 },
  });
  const repository = openRepository(work);
  try {
    const update = { ref: "refs/heads/main", old: null, new: tip };
    assert.deepEqual(await origin.push([update], repository.objects), { status: "won" });
    assert.equal(git(join(root, "o.git"), "rev-parse", "main"), tip);
  } finally {
    repository.close();
    origin.close();
    front.close();
    await server.close();
  }
});
