/** Which credentials flush uses, and which servers see them. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { git } from "../../helpers/git.ts";
import { type Agent, agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { lfsAgent, lfsOrigin } from "../harness/lfs.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const TOKEN = { env: { AGENTQ_TOKEN: "SECRET" } };
const OFFLINE = ["submit", "--no-wait", "--offline"];
const outside = (agent: Agent) => ({ ...agent, dir: agent.env.HOME! });
const withLogin = (url: string) => url.replace("//", "//u:SECRET@");

/** `a` keeps a commit for `url`, which wants a login (`lfs`: only for LFS); `b` shares the state and has another server. */
function kept(
  name: string,
  work: (world: { a: Agent; b: Agent; url: string; seen: string[] }) => Promise<unknown>,
  lfs = false,
) {
  scenario(name, async () => {
    const origin = lfsOrigin();
    const server = await serveGit(dirname(origin.dir), { env: { REMOTE_USER: "u" } });
    try {
      const url = `${server.url}/origin.git`;
      const [a, b] = [lfsAgent(origin), makeAgent(makeOrigin())];
      b.env.AGENTQ_STATE = a.state;
      agentCommit(a, { [lfs ? "x.bin" : "x"]: "x" });
      git(a.dir, "remote", "set-url", "origin", url);
      git(b.dir, "remote", "set-url", "origin", "http://127.0.0.1:1/b.git");
      await runJson(a, [...OFFLINE, ...lfs ? [] : ["--remote", withLogin(url)]], 0, {
        env: { http_proxy: "http://127.0.0.1:1", no_proxy: "" },
      });
      const seen: string[] = [];
      server.intercept = ({ url, headers: { authorization } }, response) => {
        if (authorization) seen.push(authorization);
        if (authorization || (lfs && !url.includes("/lfs/"))) return false;
        response.writeHead(401, { "WWW-Authenticate": "Basic" }).end();
        return true;
      };
      await work({ a, b, url, seen });
    } finally {
      await server.close();
    }
  });
}

async function delivers(agent: Agent, flags: string[] = [], options = {}) {
  assert.equal((await runJson(agent, ["flush", ...flags], 0, options)).delivered.length, 1);
}

for (const lfs of [false, true]) {
  kept(`another clone's ${lfs ? "LFS" : "git"} server sees no token`, async ({ b, url, seen }) => {
    const [{ error, submission }] = (await runJson(b, ["flush"], 2, TOKEN)).kept;
    await runJson(b, ["flush", "--drop", submission, "--force"], 0, TOKEN);
    assert.deepEqual(seen, []);
    assert.ok(error.hint.includes(`flush --remote '${url}'`), error.hint);
  }, lfs);
}

kept("of two servers only the named one gets the token", async ({ b, url, seen }) => {
  agentCommit(b, { y: "y" });
  await runJson(b, OFFLINE);
  await runJson(outside(b), ["flush"], 2, TOKEN);
  assert.deepEqual(seen, []);
  await delivers(outside(b), ["--remote", url], TOKEN);
});

kept(
  "flush outside a clone sends the token to the only server",
  ({ b }) => delivers(outside(b), [], TOKEN),
);

kept("flush sends the token for a record of the current clone", ({ a }) => {
  git(a.dir, "remote", "remove", "origin");
  return delivers(a, [], TOKEN);
});

kept("the login in --remote is used", ({ a, url }) => delivers(a, ["--remote", withLogin(url)]));

kept("the login in the clone's remote is used", ({ a, url }) => {
  git(a.dir, "remote", "set-url", "origin", withLogin(url));
  return delivers(a);
});

kept("flush from another clone uses the credentials of the record's clone", ({ a, b, url }) => {
  git(a.dir, "config", "http.extraHeader", "Authorization: Bearer x");
  git(b.dir, "remote", "set-url", "origin", url);
  return delivers(b);
});
