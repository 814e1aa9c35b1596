/** The requests of an ordinary submit. The checks of admission add none. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { releasedBinary } from "../../helpers/released.ts";
import { withWorld } from "./world.ts";

async function requestsOf({ ada, ben, server }) {
  async function count(script) {
    const before = server.log.length;
    // With these, no poll or renewal falls into the submit.
    await ada(`${script} --poll 100 --lease-ttl 1000`);
    return server.log.length - before;
  }
  await ben("save One one; agentq submit; save Two two; agentq submit");
  return {
    behind: await count("echo x > a; agentq submit -m A"),
    current: await count("echo x > b; agentq submit -m B"),
    twoCommits: await count("save C c; save D d; agentq submit"),
    noWait: await count("save E e; save F f; agentq submit --no-wait"),
    stacked: await count("save G g; agentq submit --no-wait"),
  };
}

/** The queue has had a conflict, so it may have an early result that Ada has not read. */
async function requestsToEmptyQueue({ ada, ben, server }) {
  async function count(script) {
    const before = server.log.length;
    await ada(`${script} --poll 100 --lease-ttl 1000`);
    const requests = server.log.length - before;
    await ada("agentq land; agentq sync");
    return requests;
  }
  await ben("save One one; agentq submit; save Two two; agentq submit --no-wait");
  await ben(
    "git checkout -qb other origin/main~; save Clash one; agentq submit --no-wait || agentq sync --abort",
  );
  await ben("agentq land || true; git checkout -q main; agentq sync");
  const behind = await count("save A a; agentq submit");
  await ben("save Three three; agentq submit");
  return {
    behind,
    behindWithoutWaiting: await count("save B b; agentq submit --no-wait"),
    current: await count("save C c; agentq submit"),
    sameFileWithoutWaiting: await count("save D c; save E e; agentq submit --no-wait"),
  };
}

test("a submit to an empty queue makes no more requests than in the last release", async () => {
  const before = await withWorld(requestsToEmptyQueue, releasedBinary());
  const now = await withWorld(requestsToEmptyQueue);
  const worse = Object.keys(now).filter((kind) => now[kind] > before[kind]);
  assert.deepEqual(worse, [], JSON.stringify({ before, now }));
});

test("an ordinary submit makes no more requests than in the last release", async () => {
  const before = await withWorld(requestsOf, releasedBinary());
  const now = await withWorld(requestsOf);
  assert.deepEqual(Object.keys(now).filter((kind) => now[kind] > before[kind]), []);
});

function nameOf({ method, url, body }) {
  if (method === "GET") return url.endsWith("git-receive-pack") ? "open push" : "open read";
  if (url.endsWith("git-receive-pack")) return "push";
  return body.includes("refs/tags/") ? "tags" : /command=([\w-]+)/.exec(body.toString())[1];
}

test("a lone landing fetches nothing that its clone wrote, and lists the tags with its first refs", () =>
  withWorld(async ({ ada, server }) => {
    await ada("save A a; agentq submit; save B b; agentq submit");
    server.log.length = 0;
    await ada("save C c; agentq submit --poll 100 --lease-ttl 1000");
    const names = server.log.map(nameOf);
    assert.deepEqual(names.slice(0, 3).sort(), ["open push", "open read", "tags"]);
    // A run that is slow to begin lists the tags again. The last read goes out beside the lock's release.
    const landing = /^(push|push,tags|tags,push),(ls-refs,){0,2}push,(ls-refs,push|push,ls-refs)$/;
    assert.match(names.slice(3).join(), landing);
  }));

test("a submit with nothing new opens no push", () =>
  withWorld(async ({ ada, server }) => {
    await ada("save A a; agentq submit");
    server.log.length = 0;
    await ada("agentq submit --idempotent");
    assert.ok(!server.log.map(nameOf).includes("open push"));
  }));

test("a push opens while the refs are being listed", () =>
  withWorld(async ({ ada, server }) => {
    let onOpen;
    const opened = new Promise((resolve) => onOpen = resolve);
    server.intercept = async (exchange) => {
      if (nameOf(exchange) === "open push") onOpen();
      if (nameOf(exchange) === "ls-refs") await opened;
      return false;
    };
    await ada("save A a; timeout 60 agentq submit");
  }));

test("the server is asked once whether it is GitLab, while the refs are being listed", () =>
  withWorld(async ({ ada, server, origin }) => {
    // A host's repositories have an owner.
    await ada(
      `ln -s . ${dirname(origin)}/team; git remote set-url origin ${server.url}/team/origin.git`,
    );
    const isProbe = ({ url }) => url === "/api/v4/version";
    let onProbe;
    const probed = new Promise((resolve) => onProbe = resolve);
    server.intercept = async (exchange) => {
      if (isProbe(exchange)) onProbe();
      else if (nameOf(exchange) === "ls-refs") await probed;
      return false;
    };
    await ada("save A a; timeout 60 agentq submit");
    assert.equal(server.log.filter(isProbe).length, 1);
  }));

/** Ben pushes to the branch after Ada has read it, and before her ticket arrives. */
async function submitAfterMove({ ada, ben, server }, script, status) {
  await ada("save A a; agentq submit");
  server.intercept = async (exchange) => {
    if (nameOf(exchange) !== "push") return false;
    server.intercept = null;
    await ben(`git pull -q; ${script}; git push -q --no-verify`);
    return false;
  };
  return await ada("echo 'int f(void) { return 0; }' > f.c; save B b; agentq submit", status);
}

test("a ticket is checked on a branch that moved during its push", () =>
  withWorld(async (world) => {
    await submitAfterMove(world, "echo 'int f(void) { return 1; }' > g.c; save G g", 1);
    assert.deepEqual(world.files(), ["a", "g", "g.c"]);
  }));

test("a ticket lands on a branch that moved during its push", () =>
  withWorld(async (world) => {
    await submitAfterMove(world, "save G g", 0);
    assert.deepEqual(world.files(), ["a", "b", "f.c", "g"]);
  }));
