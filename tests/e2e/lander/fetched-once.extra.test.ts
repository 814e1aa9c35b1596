/** A lander's private repository gets the history once, however many processes use it. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { dirname } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const FILE_BYTES = size(400_000, 1_000_000);

for (const protocol of [0, 2]) {
  for (const clone of size([protocol === 0 ? "a shallow" : "no"], ["no", "a shallow"])) {
    scenario(`history is fetched once with ${clone} clone in protocol ${protocol}`, async () => {
      const origin = makeOrigin();
      const grow = () => pushOutside(origin, { big: randomBytes(FILE_BYTES).toString("base64") });
      const server = await serveGit(dirname(origin.dir));
      try {
        server.oldProtocol = protocol === 0;
        const url = `${server.url}/origin.git`;
        const env = { AGENTQ_LEASE_TTL: "60", AGENTQ_REMOTE: url };
        const shallow = makeAgent({ ...origin, url }, { clone: ["--depth=1"], env });
        const lander = clone === "no" ? { ...shallow, dir: tempDir() } : shallow;
        for (let n = 0; n < 3; n++) grow();
        const author = makeAgent(origin);
        const bytes: number[] = [];
        for (const [round, flags] of [[], ["--verify-cmd", "true"], []].entries()) {
          git(author.dir, "fetch", "-q");
          git(author.dir, "reset", "-q", "--hard", "origin/main");
          for (const name of ["a", "b"]) {
            agentCommit(author, { [name]: `${round}\n` });
            await runJson(author, ["submit", "--no-wait", ...flags]);
          }
          pushOutside(origin, { outside: `${round}\n` });
          server.log.length = 0;
          const { status, stderr } = await run(lander, ["land"]);
          assert.equal(status, 0, stderr);
          bytes.push(server.log.reduce((sum, { answered }) => sum + answered, 0));
        }
        assert.deepEqual(results(origin).map(({ reason }) => reason), Array(6).fill("landed"));
        const [first, ...later] = bytes;
        assert.ok(
          first! > 3 * FILE_BYTES && later.every((count) => count < FILE_BYTES / 10),
          bytes.join(", "),
        );
      } finally {
        await server.close();
      }
    });
  }
}
