/** Corrupt or non-UTF-8 refs and paths are reported, and never mistaken for others. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { appendFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { chainRef, makeOrigin, tipOf } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("a non-UTF-8 branch in HEAD is not confused with its lossy decoding", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  git(agent.dir, "branch", "caf\ufffd", agentCommit(agent, { other: "x" }));
  writeFileSync(join(agent.dir, ".git/HEAD"), Buffer.from("ref: refs/heads/caf\xe9\n", "latin1"));
  const { error } = await runJson(agent, ["submit", "--candidate", "HEAD"], 2);
  assert.match(error.message, /not UTF-8/);
  assert.equal(tipOf(origin), origin.initial);
  await runJson(agent, ["status"]);
});

scenario("submit --offline rejects an origin path that is not UTF-8", async () => {
  const agent = makeAgent(makeOrigin());
  agentCommit(agent, { a: "x" });
  const remote = Buffer.from('[remote "odd"]\n\turl = /caf\xe9.git\n', "latin1");
  appendFileSync(join(agent.dir, ".git/config"), remote);
  const { error } = await runJson(
    agent,
    ["submit", "--offline", "--no-wait", "--remote", "odd"],
    2,
  );
  assert.equal(error.code, "path-not-representable");
});

scenario("an empty queue ref file is an error, and an unrelated one is ignored", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  const server = await serveGit(dirname(origin.dir));
  try {
    writeFileSync(join(origin.dir, "refs/heads/main2"), "");
    agentCommit(agent, { a: "x" });
    await runJson(agent, ["submit"]);
    const done = chainRef(origin, "done");
    writeFileSync(join(origin.dir, done), "");
    for (const remote of [origin.dir, `${server.url}/origin.git`]) {
      const { error } = await runJson(agent, ["status", "--remote", remote], 2);
      assert.deepEqual([error.code, error.details.ref], ["repository-corrupt", done]);
    }
  } finally {
    await server.close();
  }
});
