/** A failed fetch is no reason to refuse a ticket. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { pktLine } from "../../../src/git/transport/pkt-line.ts";
import { serveGit } from "../../git/transport-http/server.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("a ticket stays queued while the origin withholds its objects", async () => {
  const origin = makeOrigin({ config: { "http.receivepack": "true" } });
  const server = await serveGit(dirname(origin.dir));
  try {
    origin.url = `${server.url}/origin.git`;
    const [author, lander] = [makeAgent(origin), makeAgent(origin)];
    const candidate = agentCommit(author, { x: "x" });
    await runJson(author, ["submit", "--no-wait"]);
    for (const status of [200, 400, 401, 403, 404]) {
      server.intercept = ({ body }, response) => {
        if (!body.includes("want ") || body.includes("deepen ")) return false;
        response.writeHead(status, { "Content-Type": "application/x-git-upload-pack-result" });
        response.end(pktLine("ERR not today"));
        return true;
      };
      const ended = await run(lander, ["land"]);
      assert.deepEqual([ended.status, results(origin)], [2, []], ended.stderr);
    }
    // In protocol 0 this error doesn't prove that the origin lacks the commit.
    server.oldProtocol = true;
    server.intercept = ({ body }, response) => {
      if (!body.includes("done\n") || body.includes("deepen ")) return false;
      response.writeHead(200, { "Content-Type": "application/x-git-upload-pack-result" });
      response.end(pktLine(`ERR upload-pack: not our ref ${candidate}`));
      return true;
    };
    for (let attempt = 0; attempt < 3; attempt++) await run(lander, ["land"]);
    assert.deepEqual(results(origin), []);
    server.intercept = null;
    await run(lander, ["land"]);
    assert.equal(results(origin)[0]?.reason, "landed");
  } finally {
    await server.close();
  }
});
