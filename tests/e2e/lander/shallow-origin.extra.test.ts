/** Landing works when the origin itself is a shallow repository. */
import assert from "node:assert/strict";
import { basename, dirname } from "node:path";
import { git, tryGit, write } from "../../helpers/git.ts";
import { startDaemon } from "../../helpers/git-servers.ts";
import { agentCommit, makeAgent, run } from "../harness/agent.ts";
import { makeOrigin, pushOutside, type TestOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { overBoth } from "../harness/transports.ts";

async function landsOn(origin: TestOrigin): Promise<void> {
  const early = makeAgent(origin);
  const gone = pushOutside(origin, { one: "1\n" });
  const end = pushOutside(origin, { two: "2\n" });
  write(origin.dir, "shallow", `${end}\n`);
  git(origin.dir, "reflog", "expire", "--expire=all", "--all");
  git(origin.dir, "gc", "-q", "--prune=now");
  assert.notEqual(tryGit(origin.dir, ["cat-file", "-e", gone]).status, 0);

  const agents = [makeAgent(origin), makeAgent(origin), makeAgent(origin)];
  for (const [i, agent] of agents.entries()) {
    agentCommit(agent, { [`new${i}`]: "new\n" });
    const leave = i === 2 ? ["--no-wait"] : [];
    const submitted = await run(agent, ["submit", "--verify-cmd", "/usr/bin/git log", ...leave]);
    assert.equal(submitted.status, 0, submitted.stdout + submitted.stderr);
  }
  // A full clone, whose history doesn't meet the origin's.
  await run(early, ["try"]);
  await run(early, ["land"]);
  assert.equal(git(origin.dir, "diff", "--name-only", end, "main"), "new0\nnew1\nnew2");
  git(origin.dir, "fsck");

  // Detecting a rewind walks the whole history.
  git(origin.dir, "update-ref", "refs/heads/main", "main~2");
  const { stdout } = await run(makeAgent(origin), ["doctor"]);
  assert.match(stdout, /FAIL +rewound/);
  assert.doesNotMatch(stdout, /fsck/);
}

overBoth("tickets are merged and verified on a shallow origin", (make) => landsOn(make()));

scenario("tickets are merged and verified on a shallow origin [git]", async () => {
  const origin = makeOrigin();
  const daemon = await startDaemon(dirname(origin.dir));
  origin.url = `git://127.0.0.1:${daemon.port}/${basename(origin.dir)}`;
  await landsOn(origin).finally(() => daemon.stop());
});
