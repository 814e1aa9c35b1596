/** What a job costs on the wire, against real git. Each call uses a new client, as the command line does. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openBackend } from "../../src/queuefs/open.ts";
import { workerOwner } from "../../src/queuefs/owner.ts";
import { serveGit } from "../git/transport-http/server.ts";
import { git, tempDir } from "../helpers/git.ts";
import { bytes } from "./helpers/redis.ts";

const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b, 0);

async function overHttp(root: string, oldProtocol = false) {
  const server = Object.assign(await serveGit(root), { oldProtocol });
  const traffic = () => ({
    up: sum(server.log.map(({ body }) => body.length)),
    down: sum(server.log.map(({ answered }) => answered)),
  });
  return { url: server.url, env: {}, traffic, stop: server.close, server };
}

/** In place of ssh, a script runs git's command here and copies what passes. */
function overSsh(root: string) {
  const [up, down, program] = ["up", "down", "ssh"].map((name) => join(root, name));
  const script = `#!/bin/sh\nfor last; do :; done\ntee -a ${up} | sh -c "$last" | tee -a ${down}\n`;
  fs.writeFileSync(program, script, { mode: 0o755 });
  return {
    url: `ssh://host${root}`,
    env: { GIT_SSH_COMMAND: program, GIT_SSH_VARIANT: "simple" },
    traffic: () => ({ up: fs.statSync(up).size, down: fs.statSync(down).size }),
    stop() {},
  };
}

async function withQueue(connect, waiting: number, work, settings = {}) {
  const root = tempDir();
  const directory = join(root, "o.git");
  git(root, "init", "--bare", "o.git");
  for (const [key, value] of Object.entries({ "receive.fsckObjects": "true", ...settings })) {
    git(directory, "config", key, value);
  }
  const wire = await connect(root);
  const state = join(root, "state");
  async function call(use, stateDirectory = state) {
    const env = { HOME: root, PATH: process.env.PATH, ...wire.env };
    const options = { repository: null, env, stateDirectory };
    const backend = await openBackend(`origin:${wire.url}/o.git`, options);
    try {
      return await use(backend);
    } finally {
      await backend.close();
    }
  }
  /** Takes and acknowledges the next job. Returns its text, and the bytes that were sent and received. */
  async function job(stateDirectory = state) {
    const before = wire.traffic();
    const claim = { owner: workerOwner(), leaseMs: 60_000 };
    const held = await call((backend) => backend.dequeue("q", claim), stateDirectory);
    assert.deepEqual(await call((backend) => backend.ack("q", held), stateDirectory), ["done"]);
    const { up, down } = wire.traffic();
    return { text: String(held[0].data), up: up - before.up, down: down - before.down };
  }
  try {
    await call(async (backend) => {
      await backend.create("q");
      const jobs = Array.from({ length: waiting }, (_, n) => ({ data: bytes(`job ${n}`) }));
      await backend.enqueue("q", jobs);
    });
    const result = await work({ job, call, wire, state, directory });
    git(directory, "fsck", "--strict");
    return result;
  } finally {
    await wire.stop();
  }
}

const TRANSPORTS = {
  "HTTP": overHttp,
  "HTTP with protocol 0": (root: string) => overHttp(root, true),
  "ssh": overSsh,
};

for (const [name, connect] of Object.entries(TRANSPORTS)) {
  test(`over ${name}, a job moves as many bytes behind 1,000 others as behind 100`, async () => {
    const short = await withQueue(connect, 100, ({ job }) => job());
    const long = await withQueue(connect, 1000, ({ job }) => job());
    const figures = JSON.stringify({ short, long });
    assert.ok(long.up < 1.2 * short.up && long.down < 1.2 * short.down, figures);
  });
}

test("a server that says no-thin gets whole snapshots", () =>
  withQueue(overHttp, 200, async ({ job, wire }) => {
    const thin = await job();
    // The replacement has the same length, so the packet stays valid.
    wire.server.tamper = ({ url }, body) => ({
      body: url.endsWith("service=git-receive-pack")
        ? Buffer.from(body.toString("latin1").replace(" ofs-delta", " no-thin x"), "latin1")
        : body,
    });
    const whole = await job();
    const { body } = wire.server.log.findLast(({ url }) => url.endsWith("/git-receive-pack"));
    const pack = join(tempDir(), "sent.pack");
    fs.writeFileSync(pack, body.subarray(body.indexOf("PACK")));
    // Without --fix-thin, git refuses a pack that lacks a base.
    git(tempDir(), "index-pack", pack);
    assert.ok(whole.up > 5 * thin.up);
  }));

test("a server that keeps each pack completes it, and a purge copies no old snapshot", () =>
  withQueue(overHttp, 3, async ({ job, call, directory }) => {
    await job();
    // Long names make the purged snapshot resemble the old one.
    for (let n = 0; n < 8; n++) await call((backend) => backend.create(`${n}`.padEnd(100, "q")));
    const old = git(directory, "rev-parse", "refs/weave/HEAD/jobs");
    assert.equal(await call((backend) => backend.purge({ apply: true })), 1);
    const indexes = fs.readdirSync(join(directory, "objects/pack")).filter((name) =>
      name.endsWith(".idx")
    );
    const copies = indexes.filter((name) =>
      fs.readFileSync(join(directory, "objects/pack", name)).includes(Buffer.from(old, "hex"))
    );
    assert.equal(copies.length, 1);
    assert.equal((await job()).text, "job 1");
  }, { "receive.unpackLimit": "1" }));

test("an outdated, damaged or unwritable copy of the snapshot costs only a download", () =>
  withQueue(overHttp, 5, async ({ job, state }) => {
    assert.equal((await job(tempDir())).text, "job 0");
    assert.equal((await job()).text, "job 1");
    const folder = join(state, "entries/jobs");
    const path = join(folder, fs.readdirSync(folder)[0]);
    const changed = fs.readFileSync(path, "utf8").replace('"name":"q"', '"name":"r"');
    fs.writeFileSync(path, changed);
    assert.equal((await job()).text, "job 2");
    assert.equal((await job(join(path, "below-a-file"))).text, "job 3");
  }));
