/** HTTP proxies, redirects, compression, large bodies and transient errors. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { startOn } from "../../helpers/git-servers.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin, pushOutside, tipOf } from "../harness/origin.ts";
import { type Fault, httpAnswer, startProxy } from "../harness/proxy.ts";
import { scenario } from "../harness/scenario.ts";
import { webServer } from "../harness/transports.ts";
import { makeHttpsOrigin } from "../harness/webserver.ts";

const env = { AGENTQ_LEASE_TTL: "60" };

for (const scheme of ["http", "https"] as const) {
  scenario(`${scheme} works through a proxy that requires a login`, async () => {
    const web = await webServer();
    const origin = makeHttpsOrigin(web);
    const config = join(tempDir(), "config");
    const proxy = await startOn((port) => {
      writeFileSync(config, `Listen 127.0.0.1\nPort ${port}\nTimeout 60\nBasicAuth me right\n`);
      return ["tinyproxy", ["-d", "-c", config]];
    });
    try {
      const agent = makeAgent({ ...origin, url: web.serve(origin)[scheme] }, { env });
      const candidate = agentCommit(agent, { a: "a\n" });
      agent.env[`${scheme}_proxy`] = `http://me:mistyped@127.0.0.1:${proxy.port}`;
      const { error } = await runJson(agent, ["status"], 2);
      assert.match(error.message, /^the proxy/i);
      assert.doesNotMatch(JSON.stringify(error), /mistyped/);
      git(agent.dir, "config", "http.proxy", `http://me:right@127.0.0.1:${proxy.port}`);
      await runJson(agent, ["submit"]);
      assert.equal(tipOf(origin), candidate);
    } finally {
      await proxy.stop();
    }
  });
}

scenario("a moved repository is followed, unless http.followRedirects forbids it", async () => {
  const origin = makeHttpsOrigin(await webServer());
  const agent = makeAgent({ ...origin, url: origin.url.replace("/git/", "/moved/") }, { env });
  const candidate = agentCommit(agent, { a: "a\n" });
  await runJson(agent, ["submit"]);
  assert.equal(tipOf(origin), candidate);
  git(agent.dir, "config", "http.followRedirects", "false");
  assert.match(JSON.stringify(await runJson(agent, ["status"], 2)), /redirect/i);
});

scenario("large bodies go in chunks without Expect, and gzip works both ways", async () => {
  const web = await webServer();
  const origin = makeHttpsOrigin(web);
  const agent = makeAgent({ ...origin, url: origin.url.replace("/git/", "/gzip/") }, { env });
  // Enough haves for a request to be compressed.
  for (let n = 0; n < 25; n++) {
    git(agent.dir, "branch", `b${n}`, git(agent.dir, "commit-tree", "-m", `${n}`, "HEAD^{tree}"));
  }
  pushOutside(origin, { theirs: randomBytes(3 << 20).toString("base64") });
  agentCommit(agent, { mine: randomBytes(3 << 20) });
  assert.equal((await runJson(agent, ["submit"])).outcome, "landed");
  assert.match(web.requests(), /git-receive-pack 200 in=-,chunked out=\S+ expect=-/);
  assert.match(web.requests(), /git-upload-pack 200 in=gzip,- out=gzip/);
});

scenario("a fetch is retried after a transient error", async () => {
  const web = await webServer();
  const origin = makeOrigin();
  const proxy = await startProxy(web.httpPort);
  try {
    origin.url = web.serve(origin).http.replace(`:${web.httpPort}/`, `:${proxy.port}/`);
    const agent = makeAgent(origin);
    for (const fault of [{ answer: httpAnswer("503 Busy") }, "cut-half"] satisfies Fault[]) {
      const left: Fault[] = [fault];
      proxy.decide = ({ service }) => service === "fetch" && left.pop() || "pass";
      await runJson(agent, ["status"]);
      assert.deepEqual(left, []);
    }
  } finally {
    proxy.stop();
  }
});
