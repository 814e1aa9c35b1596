/** A landing that the origin rejects for a while. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { rejectPush } from "../../git/transport-http/rejection.ts";
import { serveGit } from "../../git/transport-http/server.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { makeOrigin, setHook } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

scenario(
  "a push is repeated after the host's own failure, but not if a hook only quotes one",
  async () => {
    const origin = makeOrigin();
    const server = await serveGit(dirname(origin.dir));
    const agent = makeAgent({ ...origin, url: `${server.url}/origin.git` });
    try {
      await runJson(agent, ["init", "--verify-cmd", "true"]);
      for (
        const [ref, reason, output, exit, unpack = "ok"] of [
          ["refs/heads/main", "Internal Server Error", "", 0],
          [
            "refs/weave/main/queue",
            "pre-receive hook declined",
            "GitLab: Internal API unreachable",
            0,
          ],
          ["refs/heads/main", "failed", "", 0],
          ["refs/heads/main", "pre-receive hook declined", "Read-only. Please try again later.", 0],
          ["refs/heads/main", "unpacker error", "fatal: write error", 0, "index-pack failed"],
          ["refs/heads/main", "pre-receive hook declined", "Internal Server Error", 2],
        ]
      ) {
        server.intercept = (exchange, response) => {
          const { url, body } = exchange;
          if (!url.endsWith("/git-receive-pack") || !body.includes(` ${ref}`)) return false;
          server.intercept = null;
          return rejectPush(exchange, response, reason, output, unpack);
        };
        agentCommit(agent, { note: output });
        await runJson(agent, ["submit"], exit);
        assert.equal(server.intercept, null);
      }
    } finally {
      await server.close();
    }
  },
);

scenario(
  "only a ticket's own waiter is told how to cancel it, and the first hint lands it",
  async () => {
    const origin = makeOrigin();
    const [ada, ben] = [makeAgent(origin), makeAgent(origin)];
    setHook(origin, "pre-receive", "! grep -q refs/heads/main");
    agentCommit(ada, { a: "a\n" });
    assert.match((await runJson(ada, ["submit"], 2)).error.hint, /agentq wait 0.*agentq cancel 0/);
    agentCommit(ben, { b: "b\n" });
    const { hint } = (await runJson(ben, ["submit"], 2)).error;
    for (
      const text of [hint, (await run(ben, ["status"])).stdout, (await run(ben, ["doctor"])).stdout]
    ) {
      assert.match(text, /submitter/);
      assert.doesNotMatch(text, /agentq cancel/);
    }
    setHook(origin, "pre-receive", ":");
    await runJson(ben, /agentq ([^.]+)/.exec(hint)[1].split(" "));
    assert.equal((await runJson(ada, ["wait", "0"])).outcome, "landed");
  },
);

scenario("land --watch outlasts a gap between tokens, but not a first failed login", async () => {
  const origin = makeOrigin({ config: { "http.receivepack": "true" } });
  const server = await serveGit(dirname(origin.dir));
  const [ada, ben] = [makeAgent(origin), makeAgent({ ...origin, url: `${server.url}/origin.git` })];
  const refuseLogin = (_exchange, response) => {
    response.writeHead(401, { "WWW-Authenticate": "Basic" }).end();
    return true;
  };
  try {
    server.intercept = refuseLogin;
    assert.equal((await runJson(ben, ["land", "--watch"], 2)).error.code, "auth-required");

    server.intercept = null;
    const lander = start(ben, ["land", "--watch", "--max", "2"]);
    const submit = (name) => {
      agentCommit(ada, { [name]: "text\n" });
      return runJson(ada, ["submit", "--no-wait"]);
    };
    await submit("a");
    await until("the first landing", () => results(origin).length > 0);
    server.intercept = refuseLogin;
    await until("a retry", () => lander.stderr().includes("trying again for up to 10 minutes"));
    server.intercept = null;
    await submit("b");
    assert.equal((await lander.done).status, 0, lander.stderr());
  } finally {
    await server.close();
  }
});
