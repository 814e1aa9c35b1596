/** A push can't create a ticket whose candidate is missing, but editing the origin's files can. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { git } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { chainRef, makeOrigin, type TestOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { chainCommit } from "../harness/weave.ts";

interface Served {
  readonly url: string;
  stop(): Promise<void>;
}

async function serve(way: string, dir: string): Promise<Served> {
  if (way === "path") return { url: dir, stop: () => Promise.resolve() };
  const server = await serveGit(dirname(dir));
  server.oldProtocol = way.endsWith("0");
  return { url: `${server.url}/origin.git`, stop: server.close };
}

function breakQueue(origin: TestOrigin): void {
  const candidate = chainCommit(origin.dir, [origin.initial], "absent");
  const genesis = chainCommit(origin.dir, [], { kind: "genesis", chain: "queue" });
  const ticket = chainCommit(origin.dir, [genesis, candidate], {
    kind: "ticket",
    ticket: 0,
    candidate,
    submitter: "host-1-hand",
    verify_cmd: null,
    verify_timeout: 60,
    check: null,
    checkers: null,
  });
  git(origin.dir, "update-ref", chainRef(origin, "queue"), ticket);
  rmSync(join(origin.dir, "objects", candidate.slice(0, 2), candidate.slice(2)));
}

for (const way of size(["path", "http"], ["path", "http", "http, protocol 0"])) {
  scenario(`a ticket whose candidate the origin lacks is refused [${way}]`, async () => {
    const origin = makeOrigin();
    rmSync(join(origin.dir, "hooks"), { recursive: true });
    const server = await serve(way, origin.dir);
    try {
      const author = makeAgent(origin);
      origin.url = server.url;
      const lander = makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "60" } });
      breakQueue(origin);
      agentCommit(author, { x: "x" });
      await runJson(author, ["submit", "--no-wait"]);

      let said = "";
      for (let attempt = 0; attempt < 3 && results(origin).length < 2; attempt++) {
        said = (await run(lander, ["land", "--json"])).stdout;
      }
      const reasons = results(origin).map(({ reason }) => reason);
      assert.deepEqual(reasons, ["land failed", "landed"], said);
    } finally {
      await server.stop();
    }
  });
}
