/** Fetches apply a partial clone's filter, and a landing still gets the objects it needs. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import process from "node:process";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { git } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { type Agent, agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { serveCounted } from "../harness/counted.ts";
import { makeOrigin, pushOutside, SHARED_FILE, type TestOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { webServer } from "../harness/transports.ts";
import { makeHttpsOrigin } from "../harness/webserver.ts";

async function setUp(filter = "blob:none") {
  const origin = makeHttpsOrigin(await webServer(), {
    files: { "shared.txt": SHARED_FILE, "assets/x": "first\n" },
    config: { "uploadpack.allowFilter": "true" },
  });
  return { origin, a: makeAgent(origin, { clone: [`--filter=${filter}`, "--sparse"] }) };
}

/** Whether the clone has the object. Asking git would fetch it. */
function holds(agent: Agent, origin: TestOrigin, name: string): boolean {
  const repository = openRepository(join(agent.dir, ".git"));
  try {
    return repository.objects.has(git(origin.dir, "rev-parse", name));
  } finally {
    repository.close();
  }
}

const edited = (line: number, text: string) => SHARED_FILE.replace(`line ${line}\n`, `${text}\n`);

for (const filter of size(["blob:limit=1k", "tree:0"], ["blob:none", "blob:limit=1k", "tree:0"])) {
  scenario(`${filter}: blobs that nothing reads stay on the server`, async () => {
    const { origin, a } = await setUp(filter);
    pushOutside(origin, { "assets/x": "x".repeat(2000), "shared.txt": edited(40, "theirs") });
    agentCommit(a, { "shared.txt": edited(4, "mine") });
    await run(a, ["doctor", "--read-only"]);
    assert.equal((await runJson(a, ["submit", "--verify-cmd", "true"])).outcome, "landed");
    assert.equal(holds(a, origin, "main:assets/x"), false);
    for (const command of ["fsck", "gc", "fsck"]) git(a.dir, command);
  });
}

scenario("a fetch is retried without the filter when the server rejects it", async () => {
  const { origin, a } = await setUp();
  git(origin.dir, "config", "uploadpackfilter.blob:none.allow", "false");
  pushOutside(origin, { "assets/x": "second\n" });
  agentCommit(a, { mine: "mine\n" });
  assert.equal((await runJson(a, ["submit"])).outcome, "landed");
});

scenario("a fetch from a remote that is not a promisor uses no filter", async () => {
  const { origin, a } = await setUp();
  pushOutside(origin, { "assets/x": "second\n" });
  agentCommit(a, { mine: "mine\n" });
  git(a.dir, "config", "remote.origin.pushUrl", origin.url);
  git(a.dir, "config", "remote.origin.url", `file://${origin.dir}`);
  assert.equal((await runJson(a, ["submit"])).outcome, "landed");
  assert.ok(holds(a, origin, "main:assets/x"));
});

scenario(
  "a partial clone lands a resolved merge and fetches the blobs of its diff against the tip",
  async () => {
    const { origin, a } = await setUp();
    const b = makeAgent(origin);
    agentCommit(b, { "shared.txt": edited(4, "mine") });
    pushOutside(origin, { "shared.txt": edited(4, "theirs") });
    await runJson(b, ["submit"], 1);
    agentCommit(b, { "shared.txt": edited(4, "mine\ntheirs") });
    agentCommit(b, { "assets/x": "second\n" });
    const tip = git(origin.dir, "rev-parse", "main");
    await runJson(b, ["submit", "--no-wait", "--verify-cmd", "true"]);
    await run(a, ["land"]);
    assert.equal(results(origin)[1]!.reason, "landed");
    assert.ok(holds(a, origin, `${tip}:assets/x`));
  },
);

scenario("a conflict outside the sparse checkout is resolved as advised", async () => {
  const { origin, a } = await setUp();
  agentCommit(a, { "shared.txt": edited(4, "mine") });
  const b = makeAgent(origin);
  git(b.dir, "rm", "-q", "shared.txt");
  agentCommit(b, {
    "out/shared.txt": edited(4, "theirs"),
    "out/.gitattributes": "*.txt text\n",
  });
  await runJson(b, ["submit"]);
  assert.match((await run(a, ["submit"])).stderr, /is left in progress/);
  assert.match((await run(a, ["submit"])).stderr, /Resolve.*agentq commit/);
  writeFileSync(join(a.dir, "out/shared.txt"), edited(4, "both"));
  git(a.dir, "config", "user.name", "A");
  git(a.dir, "config", "user.email", "a@example.com");
  await runJson(a, ["commit"]);
  assert.equal(git(a.dir, "show", "HEAD:out/shared.txt"), edited(4, "both").trim());
});

scenario("a shallow partial clone fetches the history without its blobs", async () => {
  const origin = makeOrigin({
    files: { "shared.txt": SHARED_FILE, asset: randomBytes(300_000).toString("hex") },
  });
  git(origin.dir, "config", "uploadpack.allowFilter", "true");
  pushOutside(origin, { asset: "small\n" });
  const server = await serveCounted(origin, "git://");
  try {
    origin.url = server.url;
    const a = makeAgent(origin, {
      env: { AGENTQ_LEASE_TTL: "60", PATH: process.env.PATH! },
      clone: ["--no-local", "--filter=blob:none", "--depth=1"],
    });
    pushOutside(origin, { "shared.txt": edited(40, "theirs") });
    agentCommit(a, { "shared.txt": edited(4, "mine") });
    const check = "grep -q theirs shared.txt && git diff $AGENTQ_TIP && git fsck && git gc";
    const { received } = await server.during(() => runJson(a, ["submit", "--verify-cmd", check]));
    assert.ok(received < 100_000, String(received));
    agentCommit(a, { more: "more\n" });
    await runJson(a, ["submit", "--verify-cmd", `git cat-file -s ${origin.initial}:asset`]);
    agentCommit(a, { "shared.txt": edited(40, "against") });
    assert.deepEqual((await runJson(a, ["submit"], 1)).files, ["shared.txt"]);
  } finally {
    await server.stop();
  }
});
