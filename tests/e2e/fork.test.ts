/** A fork's clone submits upstream, which has none of what the clone left out. */
import assert from "node:assert/strict";
import { git, tempDir } from "../helpers/git.ts";
import { agentCommit, makeAgent, run } from "./harness/agent.ts";
import { lfsAgent, lfsOrigin, WITH_GIT } from "./harness/lfs.ts";
import { type TestOrigin, tipOf } from "./harness/origin.ts";
import { scenario } from "./harness/scenario.ts";
import { overBoth } from "./harness/transports.ts";

function cloneOfFork(upstream: TestOrigin, flag: string) {
  const author = makeAgent(upstream);
  for (const text of ["1\n", "2\n", "3\n"]) agentCommit(author, { "in/fork": text });
  const dir = tempDir();
  git(dir, "clone", "-q", "--bare", author.dir, ".");
  git(dir, "config", "uploadpack.allowFilter", "true");
  const agent = makeAgent({ ...upstream, dir, url: `file://${dir}` }, { clone: [flag] });
  git(agent.dir, "remote", "add", "upstream", upstream.url);
  git(agent.dir, "config", "remote.origin.pushurl", "/nowhere");
  agentCommit(agent, { own: "own\n" });
  return agent;
}
const SUBMIT = ["submit", "--remote", "upstream"];

for (const filter of ["blob:none", "tree:0"]) {
  overBoth(`what ${filter} left out comes from the fork`, async (make) => {
    const upstream = make();
    const agent = cloneOfFork(upstream, `--filter=${filter}`);
    const url = git(agent.dir, "config", "remote.origin.url");
    git(agent.dir, "config", "remote.origin.url", "/away");
    assert.match((await run(agent, SUBMIT)).stderr, /partial clone can't fetch from "origin"/);
    git(agent.dir, "config", "remote.origin.url", url);
    const { status, stderr } = await run(agent, SUBMIT);
    assert.equal(status, 0, stderr);
    assert.equal(git(upstream.dir, "show", "main~3:in/fork"), "1");
    for (const { dir } of [upstream, agent]) git(dir, "fsck");
  });
}

overBoth("a shallow clone of a fork is told to deepen, which helps", async (make) => {
  const agent = cloneOfFork(make(), "--depth=1");
  assert.match((await run(agent, SUBMIT)).stderr, /is shallow.*git fetch --unshallow/s);
  git(agent.dir, "fetch", "-q", "--unshallow");
  assert.equal((await run(agent, SUBMIT)).status, 0);
});

for (const filter of ["blob:none", "tree:0"]) {
  scenario(`an LFS pointer that ${filter} left out doesn't land without its content`, async () => {
    const upstream = lfsOrigin();
    const author = lfsAgent(upstream);
    agentCommit(author, { "old.bin": "content\n" });
    git(author.dir, "rm", "-q", "old.bin");
    git(author.dir, "commit", "-qm", "gone");
    git(author.dir, "config", "uploadpack.allowFilter", "true");
    const agent = lfsAgent({ ...upstream, dir: author.dir, url: `file://${author.dir}` }, [
      `--filter=${filter}`,
    ]);
    git(agent.dir, "remote", "add", "upstream", `file://${upstream.dir}`);
    agentCommit(agent, { "own.bin": "own\n" });
    const { status, stderr } = await run(agent, SUBMIT, { env: WITH_GIT });
    assert.deepEqual([status, tipOf(upstream)], [2, upstream.initial], stderr);
    assert.match(stderr, /old\.bin/);
  });
}
