/** An HTTP response can be lost after the server applied the request. Nothing may happen twice. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { type Agent, agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { checkLaws } from "../harness/laws.ts";
import { logLines, makeOrigin, type TestOrigin, tipOf, verifyCommand } from "../harness/origin.ts";
import {
  type Fault,
  type FaultProxy,
  httpAnswer,
  type ProxiedRequest,
  startProxy,
} from "../harness/proxy.ts";
import { scenario } from "../harness/scenario.ts";
import { WITH_INIT } from "../harness/settings.ts";
import { webServer } from "../harness/transports.ts";

/** An origin whose url leads through a fault proxy, and the url that bypasses it. */
async function proxied(): Promise<{ origin: TestOrigin; direct: string; proxy: FaultProxy }> {
  const web = await webServer();
  const origin = makeOrigin();
  const direct = web.serve(origin).http;
  const proxy = await startProxy(web.httpPort);
  const url = new URL(direct);
  url.port = String(proxy.port);
  origin.url = url.href;
  return { origin, direct, proxy };
}

/** Applies `fault` to the n-th request that `is` selects, and passes everything else. */
function nth(
  n: number,
  fault: Fault,
  is: (request: ProxiedRequest) => boolean,
): FaultProxy["decide"] {
  let seen = 0;
  return (request) => is(request) && seen++ === n ? fault : "pass";
}

const pushes = (request: ProxiedRequest) => request.service === "push";

/** Lands one commit and returns an agent whose commit needs a merge. */
async function prepared(origin: TestOrigin): Promise<Agent> {
  const [a, b] = [makeAgent({ ...origin, url: origin.dir }), makeAgent(origin)];
  agentCommit(a, { "a.txt": "a\n" });
  agentCommit(b, { "b.txt": "b\n" });
  assert.equal((await runJson(a, ["submit"])).outcome, "landed");
  return b;
}

let undisturbed: Promise<ProxiedRequest[]> | undefined;

/** How many requests of an undisturbed submit `is` selects. The submit runs once for all tests. */
async function countRequests(is: (request: ProxiedRequest) => boolean): Promise<number> {
  undisturbed ??= (async () => {
    const { origin, proxy } = await proxied();
    const agent = await prepared(origin);
    const result = await runJson(agent, ["submit", "--verify-cmd", verifyCommand(origin)]);
    assert.equal(result.outcome, "landed");
    checkLaws(origin);
    proxy.stop();
    return proxy.requests;
  })();
  return (await undisturbed).filter(is).length;
}

for (const [turn, fault] of (["cut-half", "cut-before", "cut-after"] as const).entries()) {
  scenario(`a submit makes one ticket and lands once when a push fails (${fault})`, async () => {
    const total = await countRequests(pushes);
    assert.ok(total >= 3, `enqueue, lock, landing: ${total}`);
    // A lost response matters most, so every push gets it. The other two faults take turns.
    const [from, step] = fault === "cut-after" ? [0, 1] : size([turn, 2], [0, 1]);
    for (let n = from; n < total; n += step) {
      const { origin, proxy } = await proxied();
      const agent = await prepared(origin);
      proxy.decide = nth(n, fault, pushes);
      const result = await runJson(agent, ["submit", "--verify-cmd", verifyCommand(origin)]);
      assert.deepEqual([result.ticket, result.outcome], [1, "landed"], `push ${n} was ${fault}`);
      proxy.stop();
      checkLaws(origin);
      assert.equal(results(origin).length, 2);
    }
  });
}

scenario("three waiting tickets land once when the answer to a landing is lost", async () => {
  for (const isKilled of [false, true]) {
    const { origin, proxy } = await proxied();
    for (const name of ["a", "b", "c"]) {
      const author = makeAgent({ ...origin, url: origin.dir });
      agentCommit(author, { [name]: `${name}\n` });
      await runJson(author, ["submit", "--no-wait"]);
    }
    const landing = start(makeAgent(origin), ["land"]);
    const fault = isKilled ? { after: () => landing.kill("SIGKILL") } : "cut-after";
    proxy.decide = nth(0, fault, (one) => pushes(one) && one.body.includes("refs/heads/main"));
    assert.equal((await landing.done).status, isKilled ? null : 0);
    await runJson(makeAgent(origin), ["wait", "2"]);
    proxy.stop();
    assert.deepEqual(results(origin).map(({ reason }) => reason), Array(3).fill("landed"));
    assert.equal(logLines(origin.movesLog).length, WITH_INIT ? 1 : 3);
    checkLaws(origin, { lockHeld: isKilled });
  }
});

const busy = httpAnswer("503 busy", "later", ["Retry-After: 0"]);
const FAULTY: readonly (readonly [string, Fault])[] = [
  ["cut in half", "cut-half"],
  ["cut off", "cut-after"],
  ["answered with 503", { answer: busy }],
];
for (const [turn, [how, fault]] of FAULTY.entries()) {
  scenario(`a submit lands when one of its reads is ${how}`, async () => {
    const reads = (request: ProxiedRequest) => !pushes(request);
    const total = await countRequests(reads);
    assert.ok(total >= 5, `refs, chains, push capabilities: ${total}`);
    // In the quick suite each fault meets one read. In the long suite it meets all of them.
    for (
      let n = size(Math.floor(total * turn / FAULTY.length), 0);
      n < total;
      n += size(total, 1)
    ) {
      const { origin, proxy } = await proxied();
      const agent = await prepared(origin);
      proxy.decide = nth(n, fault, reads);
      const result = await runJson(agent, ["submit", "--verify-cmd", verifyCommand(origin)]);
      assert.deepEqual([result.ticket, result.outcome], [1, "landed"], `read ${n} was ${how}`);
      proxy.stop();
      checkLaws(origin);
      assert.equal(results(origin).length, 2);
    }
  });
}

for (const [status, told] of [[500, "server-error"], [503, "push-unknown"]] as const) {
  scenario(
    `submit and doctor show the server's message when a push gets HTTP ${status}`,
    async () => {
      const { origin, proxy } = await proxied();
      const words = new RegExp(`HTTP ${status}[^]*closed until noon`);
      const agent = await prepared(origin);
      const answer = httpAnswer(`${status} down`, "closed until noon", [
        "Content-Type: text/plain",
      ]);
      proxy.decide = (request) => pushes(request) ? { answer } : "pass";
      const turned = await run(agent, ["submit", "--json"]);
      assert.equal(turned.status, 2);
      const { code, message, details } = turned.json.error;
      assert.deepEqual([code, details.status], [told, status]);
      assert.match(message, words);
      const doctor = await run(agent, ["doctor", "--json"]);
      assert.equal(doctor.status, 1);
      const push = doctor.json.checks.find(({ name }: { name: string }) => name === "push");
      assert.equal(push.status, "fail");
      assert.match(push.message, words);
      proxy.decide = () => "pass";
      const result = await runJson(agent, ["submit"]);
      assert.deepEqual([result.ticket, result.outcome], [1, "landed"]);
      proxy.stop();
      checkLaws(origin);
    },
  );
}

scenario(
  "a rerun makes no second ticket after the enqueue response and the follow-up read were lost",
  async () => {
    const { origin, proxy } = await proxied();
    const agent = await prepared(origin);
    let pushed = false;
    proxy.decide = (request) => {
      if (pushed) return "cut-before";
      pushed = pushes(request);
      return pushed ? "cut-after" : "pass";
    };
    const lost = await run(agent, ["submit", "--no-wait", "--json"]);
    assert.equal(lost.status, 2, lost.stdout);
    assert.equal(lost.json.schema, "agentq.error/1");
    assert.notEqual(lost.json.error.code, "internal");
    proxy.decide = () => "pass";
    const result = await runJson(agent, ["submit"]);
    assert.deepEqual([result.ticket, result.outcome], [1, "landed"]);
    proxy.stop();
    checkLaws(origin);
  },
);

scenario(
  "a delayed landing push that arrives after a takeover is rejected atomically",
  async () => {
    const { origin, direct, proxy } = await proxied();
    const agent = await prepared(origin);
    const other = makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "1" } });
    git(other.dir, "config", "remote.origin.url", direct);
    agentCommit(other, { "o.txt": "o\n" });
    let release = () => {};
    const held = new Promise<void>((resolve) => release = resolve);
    let reached = () => {};
    const arrived = new Promise<void>((resolve) => reached = resolve);
    proxy.decide = (request) => {
      if (!pushes(request) || !request.body.includes("refs/heads/main")) return "pass";
      proxy.decide = () => "pass";
      reached();
      return { hold: held };
    };
    const slow = start(agent, ["submit", "--json", "--verify-cmd", verifyCommand(origin)], {
      env: { AGENTQ_LEASE_TTL: "1" },
    });
    await arrived;
    const landed = await runJson(other, ["submit", "--verify-cmd", verifyCommand(origin)]);
    assert.equal(landed.outcome, "landed");
    const tip = tipOf(origin);
    release();
    const late = await slow.done;
    assert.equal(late.status, 0, late.stdout + late.stderr);
    assert.equal(tipOf(origin), tip);
    proxy.stop();
    checkLaws(origin);
  },
);
