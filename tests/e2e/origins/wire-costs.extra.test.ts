/** Network traffic depends on the size of the change, not on the size of the origin. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { makeLongQueue } from "../../../bench/fixtures/long-queue.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { inTurn, size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { serveCounted } from "../harness/counted.ts";
import { makeOrigin, type TestOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const env = { AGENTQ_LEASE_TTL: "60" };

/** Pushes `count` commits that change `path` directly to the branch. */
function pushCommits(origin: TestOrigin, path: string, count: number): void {
  const outsider = makeAgent(origin);
  for (let n = 0; n < count; n++) agentCommit(outsider, { [path]: `${n}\n` });
  git(outsider.dir, "push", "-q", origin.dir, "HEAD");
}

for (const wire of inTurn(0, ["http", "git://"] as const)) {
  scenario(
    `a changed line is sent as a delta, and unrelated refs are not listed [${wire}]`,
    async () => {
      const big = randomBytes(300_000).toString("hex").replace(/.{60}/g, "$&\n");
      const origin = makeOrigin({ files: { big } });
      const server = await serveCounted(origin, wire);
      try {
        origin.url = server.url;
        const [author, lander] = [makeAgent(origin, { env }), makeAgent(origin, { env })];
        agentCommit(author, { big: `one more\n${big}` });
        const push = await server.during(() => runJson(author, ["submit", "--no-wait"]));
        const fetch = await server.during(() => runJson(lander, ["land"]));
        const own = git(origin.dir, "for-each-ref", "--format=%(objectname) %(refname)");
        const others = Array.from(
          { length: 10_000 },
          (_, n) => `${origin.initial} refs/pull/${n}\n`,
        );
        writeFileSync(join(origin.dir, "packed-refs"), `${own}\n${others.join("")}`);
        const list = await server.during(() => runJson(author, ["status"]));
        const bytes = [push, fetch, list].map(({ sent, received }) => sent + received);
        assert.ok(bytes.every((count) => count < 40_000), bytes.join(", "));
      } finally {
        await server.stop();
      }
    },
  );
}

let longQueue: string | undefined;

for (
  const wire of size(["http", "http, protocol 0"], ["http", "http, protocol 0", "git://"] as const)
) {
  scenario(`a fresh clone finds an old ticket without reading the queue [${wire}]`, async () => {
    const origin = makeOrigin();
    rmSync(origin.dir, { recursive: true });
    if (longQueue === undefined) makeLongQueue(longQueue = tempDir(), 1000, 995);
    cpSync(longQueue, origin.dir, { recursive: true });
    const server = await serveCounted(origin, wire);
    try {
      const agent = makeAgent({ ...origin, url: server.url }, { env, clone: ["--no-local"] });
      for (const args of [["show", "2"], ["wait", "300"], ["land", "--max", "1"]]) {
        const { received } = await server.during(() => runJson(agent, args));
        assert.ok(received < 100_000, `${args}: ${received}`);
      }
    } finally {
      await server.stop();
    }
  });
}

scenario("moved, copied, similar and large files are pushed as deltas", async () => {
  const noise = (bytes: number) => randomBytes(bytes).toString("base64");
  const [one, two, fresh] = [noise(200_000), noise(100_000), noise(50_000)];
  // Zeros are much cheaper to compress. Sent whole, the file exceeds the limit either way.
  const large = size(one.padEnd(40 * one.length, "0"), one.repeat(40));
  const origin = makeOrigin({ files: { "d/one": one, "d/two": two, large } });
  const server = await serveCounted(origin, "git://");
  try {
    origin.url = server.url;
    const agent = makeAgent(origin, { env });
    const costs = async (files: Record<string, string>, limit: number) => {
      agentCommit(agent, files);
      const { sent } = await server.during(() => runJson(agent, ["submit"]));
      assert.ok(sent < limit, `${Object.keys(files)}: ${sent}`);
    };
    git(agent.dir, "mv", "d", "e");
    await costs({ copy: one }, 20_000);
    git(agent.dir, "rm", "e/two");
    await costs({ renamed: `edited\n${two}` }, 20_000);
    await costs({ large: `${large}more\n` }, 20_000);
    await costs({ a: `a${fresh}`, b: `b${fresh}`, c: `c${fresh}` }, 70_000);
    git(origin.dir, "fsck", "--strict");
    assert.equal(git(origin.dir, "rev-parse", "main"), git(agent.dir, "rev-parse", "HEAD"));
  } finally {
    await server.stop();
  }
});

scenario("status and doctor in a shallow clone fetch no history after a direct push", async () => {
  const origin = makeOrigin({ files: { asset: randomBytes(300_000).toString("hex") } });
  git(origin.dir, "config", "uploadpack.allowFilter", "true");
  const server = await serveCounted(origin, "http");
  try {
    origin.url = server.url;
    const author = makeAgent(origin, { env });
    agentCommit(author, { asset: "small\n" });
    await runJson(author, ["submit"]);
    pushCommits(origin, "direct", 10);
    const reader = makeAgent(origin, { env, clone: ["--no-local", "--depth=1"] });
    for (const args of [["status"], ["doctor", "--read-only"]]) {
      const { received } = await server.during(() => runJson(reader, args));
      assert.ok(received < 40_000, `${args}: ${received}`);
    }
  } finally {
    await server.stop();
  }
});

for (const wire of inTurn(1, ["http", "git://"] as const)) {
  scenario(`a push reads neither old history nor unchanged files [${wire}]`, async () => {
    const origin = makeOrigin({ files: { "same/file": "same\n", "d/file": "old\n" } });
    pushCommits(origin, "d/file", 20);
    // A history walk reads every commit that was made in the same second as the candidate.
    await sleep(1100);
    const server = await serveCounted(origin, wire);
    try {
      origin.url = server.url;
      const agent = makeAgent(origin, { env });
      const candidate = agentCommit(agent, { "d/file": "new\n" });
      const names = [origin.initial, "@~4^{tree}", "@~4:d", "@~4:d/file", "@:same/file"];
      for (const oid of git(agent.dir, "rev-parse", ...names).split("\n")) {
        // Damaged, not removed: a missing object might be skipped.
        const file = join(agent.dir, ".git/objects", oid.slice(0, 2), oid.slice(2));
        rmSync(file);
        writeFileSync(file, "unreadable");
        assert.throws(() => git(agent.dir, "cat-file", "-p", oid));
      }
      await runJson(agent, ["submit", "--no-wait"]);
      assert.equal(git(origin.dir, "show", `${candidate}:d/file`), "new");
      git(origin.dir, "fsck", "--strict");
    } finally {
      await server.stop();
    }
  });
}

scenario("submit does not resend a commit that is on one of 1,100 other branches", async () => {
  const origin = makeOrigin();
  const branches = Array.from(
    { length: 1100 },
    (_, n) =>
      `commit refs/heads/a${n}\ncommitter A <a@b> ${n} +0000\ndata 0\nfrom ${origin.initial}\n\n`,
  );
  execFileSync("git", ["-C", origin.dir, "fast-import", "--quiet"], { input: branches.join("") });
  const server = await serveCounted(origin, "http");
  try {
    origin.url = server.url;
    const author = makeAgent(origin, { env });
    agentCommit(author, { big: randomBytes(300_000) });
    git(author.dir, "push", "-q", origin.dir, "HEAD:refs/heads/feat/x");
    const { sent } = await server.during(() => runJson(author, ["submit", "--no-wait"]));
    assert.ok(sent < 40_000, `${sent} bytes`);
  } finally {
    await server.stop();
  }
});
