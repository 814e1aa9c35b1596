/** Trains over HTTP, with agents that are killed, and tickets that are cancelled. */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import fc from "fast-check";
import { agentCommit, makeAgent, run, runJson, start } from "../e2e/harness/agent.ts";
import { results } from "../e2e/harness/chains.ts";
import { checkLaws } from "../e2e/harness/laws.ts";
import { logLines, makeOrigin } from "../e2e/harness/origin.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { serveGit } from "../git/transport-http/server.ts";
import { git, tempDir } from "../helpers/git.ts";
import { size } from "../helpers/size.ts";

async function withOrigin(verify: string, body): Promise<void> {
  const settings = JSON.stringify({ verify, parallel: 4, batch: 8 });
  const origin = makeOrigin({ files: { "agentq.json": settings } });
  const server = await serveGit(dirname(origin.dir), { cachesListings: true });
  origin.url = `${server.url}/origin.git`;
  await body(origin, server).finally(server.close);
}

const FATES = ["good", "good", "bad", "cancelled", "killed", "killed"];
const AGENTS = 4;

/** Every plan has each fate. A killed agent dies when its request number `requests` reaches the origin. */
function seededPlan(length: number) {
  const fates = Array.from({ length }, (_, i) => FATES[i % FATES.length]);
  const [shuffled] = fc.sample(fc.shuffledSubarray(fates, { minLength: length }), 1);
  const requests = fc.sample(fc.noBias(fc.integer({ min: 2, max: 14 })), length);
  // A waiter may finish before a late request, so one kill comes early.
  requests[shuffled.indexOf("killed")] = 2;
  return shuffled.map((fate, i) => ({ fate, requests: requests[i], file: `change-${i}` }));
}

scenario("a fleet with kills and cancels lands exactly the good tickets", () => {
  const passes = join(tempDir(), "passes");
  const verify = `sleep 0.3; ! grep -qs bad change-* && /usr/bin/git rev-parse HEAD: >> ${passes}`;
  return withOrigin(verify, async (origin, server) => {
    const plan = seededPlan(size(FATES.length, 120));
    const onRequest = new Map();
    server.intercept = ({ headers }) => void onRequest.get(headers["x-agent"])?.();
    const expected = [];
    let kills = 0;

    async function waitUntilKilled(agent, ticket: number, requests: number): Promise<void> {
      const waiter = start(agent, ["wait", `${ticket}`]);
      onRequest.set(agent.name, () => --requests === 0 && waiter.kill("SIGKILL"));
      if ((await waiter.done).signal) kills++;
      onRequest.delete(agent.name);
    }

    async function work(agent, { fate, requests, file }): Promise<void> {
      git(agent.dir, "checkout", "-q", "-b", file, origin.initial);
      agentCommit(agent, { [file]: `${fate} ${file}\n` }, file);
      const { ticket } = await runJson(agent, ["submit", "--no-wait"]);
      if (fate === "killed") await waitUntilKilled(agent, ticket, requests);
      // A cancellation may come too late, and then says so.
      const isCancelled = fate === "cancelled" &&
        (await run(agent, ["cancel", `${ticket}`])).status === 0;
      const reason = isCancelled
        ? "cancelled"
        : fate === "bad"
        ? "verify command failed"
        : "landed";
      expected[ticket] = { file, reason };
      await runJson(agent, ["wait", `${ticket}`], reason === "landed" ? 0 : 1);
    }

    await Promise.all(Array.from({ length: AGENTS }, async (_, n) => {
      const agent = makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "4", AGENTQ_POLL: "0.3" } });
      git(agent.dir, "config", "http.extraHeader", `X-Agent: ${agent.name}`);
      for (const step of plan.filter((_, i) => i % AGENTS === n)) await work(agent, step);
    }));

    assert.ok(kills > 0);
    assert.deepEqual(
      results(origin).map(({ reason }) => reason),
      expected.map(({ reason }) => reason),
    );
    assert.deepEqual(
      git(origin.dir, "ls-tree", "--name-only", "main").match(/change-\d+/g),
      expected.filter(({ reason }) => reason === "landed").map(({ file }) => file).sort(),
    );
    for (const move of logLines(origin.movesLog)) {
      const tree = git(origin.dir, "rev-parse", `${move.split(" ")[1]}:`);
      assert.ok(logLines(passes).includes(tree), `the branch moved ${move} without a pass`);
    }
    assert.match(git(origin.dir, "for-each-ref"), /main\/spec\//);
    checkLaws(origin, { killed: true, lockHeld: true });
  });
});
