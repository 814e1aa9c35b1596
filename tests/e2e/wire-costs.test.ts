/** What crosses the wire follows the work, not the files, refs and tickets that the origin holds. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeLongQueue } from "../../bench/fixtures/long-queue.ts";
import { git } from "../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "./harness/agent.ts";
import { serveCounted } from "./harness/counted.ts";
import { makeOrigin } from "./harness/origin.ts";
import { scenario } from "./harness/scenario.ts";

const env = { AGENTQ_LEASE_TTL: "60" };

for (const wire of ["http", "git://"] as const) {
  scenario(
    `a changed line travels as a delta, and others' refs aren't listed [${wire}]`,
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

for (const wire of ["http", "http, protocol 0", "git://"] as const) {
  scenario(`a fresh clone finds an old ticket without reading the queue [${wire}]`, async () => {
    const origin = makeOrigin();
    rmSync(origin.dir, { recursive: true });
    mkdirSync(origin.dir);
    makeLongQueue(origin.dir, 1000, 995);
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
