/** HTTP origins behind read replicas, compression and redirects. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { type GitServer, serveGit } from "../../git/transport-http/server.ts";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { logLines, makeOrigin, type TestOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

const env = { AGENTQ_LEASE_TTL: "60" };

async function served(work: (origin: TestOrigin, server: GitServer) => Promise<void>) {
  const origin = makeOrigin();
  const server = await serveGit(dirname(origin.dir));
  origin.url = `${server.url}/origin.git`;
  await work(origin, server).finally(server.close);
}

scenario(
  "a lander waits for a lagging replica and runs the check once",
  () =>
    served(async (origin, server) => {
      const a = makeAgent(origin, { env });
      agentCommit(a, { f: "1\n" });
      await runJson(a, ["submit"]);
      const runs = join(a.state, "check-runs.log");
      agentCommit(a, { f: "2\n" });
      await runJson(a, ["submit", "--no-wait", "--verify-cmd", `echo run >> ${runs}`]);
      // After each push, the next two ref listings are stale.
      let shown: Buffer;
      let late = 0;
      server.tamper = (request, body) => {
        if (request.url.endsWith("/git-receive-pack")) late = 2;
        if (!request.body.includes("command=ls-refs")) return { body };
        if (late-- <= 0) shown = body;
        return { body: shown };
      };
      const { status, stderr } = await run(a, ["land"]);
      assert.equal(status, 0, stderr);
      assert.doesNotMatch(stderr, /somebody else|another lander/);
      assert.deepEqual(logLines(runs), ["run"]);
    }),
);

scenario(
  "a large gzip response is read without a warning",
  () =>
    served(async (origin, server) => {
      const a = makeAgent(origin, { env });
      const other = makeAgent(origin);
      // Random bytes do not shrink, so git need not try.
      for (const { dir } of [origin, other]) git(dir, "config", "core.compression", "0");
      agentCommit(other, { large: randomBytes(12_000_000) });
      git(other.dir, "push", "-q", origin.dir, "HEAD");
      server.tamper = (_, body) => ({
        body: gzipSync(body),
        headers: { "Content-Encoding": "gzip" },
      });
      agentCommit(a, { f: "1\n" });
      const { status, stderr } = await run(a, ["submit", "--quiet"]);
      assert.deepEqual([status, stderr], [0, ""]);
    }),
);

scenario("agentq does not wait for a credential helper's background process", async () => {
  const origin = makeOrigin();
  const server = await serveGit(dirname(origin.dir), { basic: "bob:secret" });
  origin.url = `${server.url}/origin.git`;
  const a = makeAgent(origin);
  const [end, ended] = [join(a.dir, "end"), join(a.dir, "ended")];
  const child = `(for i in ${"x ".repeat(60)}; do test -e ${end} || sleep 1; done; touch ${ended})`;
  git(
    a.dir,
    "config",
    "credential.helper",
    `!f() { ${child} & printf 'username=bob\\npassword=secret\\n\\n'; }; f`,
  );
  try {
    await runJson(a, ["status"]);
    assert.ok(!existsSync(ended));
  } finally {
    writeFileSync(end, "");
    await server.close();
  }
});

scenario(
  "land --watch follows two repository moves and survives a maintenance page",
  () =>
    served(async (origin, server) => {
      const a = makeAgent(origin, { env });
      const submitter = makeAgent({ ...origin, url: origin.dir });
      let place = "origin.git";
      let answered = 0;
      server.intercept = ({ url }, response) => {
        answered++;
        if (url.startsWith(`/${place}/`)) return false;
        const location = place === "" ? "/maintenance.html" : url.replace("origin.git", place);
        const isConfigured = url.startsWith("/origin.git/");
        response.writeHead(isConfigured ? 302 : 404, isConfigured ? { location } : {}).end();
        return true;
      };
      const watcher = start(a, ["land", "--watch", "--max", "3"]);
      for (const next of ["origin.git", "", "second.git", "third.git"]) {
        if (next !== "" && next !== place) symlinkSync(origin.dir, join(dirname(origin.dir), next));
        [place, answered] = [next, 0];
        await until("it has asked", () => answered > 3);
        if (next === "") continue;
        const before = logLines(origin.movesLog).length;
        agentCommit(submitter, { f: next });
        await runJson(submitter, ["submit", "--no-wait"]);
        await until(`it has landed at ${next}`, () => logLines(origin.movesLog).length > before);
        // The next move comes between two landings.
        answered = 0;
        if (before < 2) await until("it is idle", () => answered > 10);
      }
      const { status, stderr } = await watcher.done;
      assert.equal(status, 0, stderr);
    }),
);
