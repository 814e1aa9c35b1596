/** The origin's refs, not the clone's tracking branches, decide which LFS content to upload. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { agentCommit, runJson, toolPath } from "../harness/agent.ts";
import { holds, lfsAgent, lfsOrigin, withServer } from "../harness/lfs.ts";
import { pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("a tracking branch from an earlier url doesn't prevent the upload", async () => {
  const origin = lfsOrigin();
  const a = lfsAgent(origin);
  git(a.dir, "update-ref", "refs/remotes/origin/feature", agentCommit(a, { "x.bin": "x" }));
  await runJson(a, ["submit"]);
  assert.ok(holds(origin, "x"));
});

scenario("a clone that is behind doesn't upload landed content again", async () => {
  const origin = lfsOrigin();
  const a = lfsAgent(origin);
  agentCommit(a, { "x.bin": "x" });
  await runJson(a, ["submit"]);
  pushOutside(origin, { newer: "than the clone\n" });
  await withServer(origin, async (url) => {
    for (const remote of [origin.dir, url]) {
      agentCommit(a, { plain: remote });
      await runJson(a, ["submit", "--no-wait", "--remote", remote], 0, {
        env: { PATH: toolPath() },
      });
    }
  });
});

for (const over of ["file", "http"]) {
  scenario(`a shallow clone that is behind uploads only its own content (${over})`, async () => {
    const origin = lfsOrigin();
    const a = lfsAgent(origin);
    agentCommit(a, { "x.bin": "x" });
    await runJson(a, ["submit"]);
    git(a.dir, "fetch", "--depth=1");
    agentCommit(a, { "y.bin": "y" });
    await runJson(a, ["submit"]);
    git(a.dir, "fetch");
    pushOutside(origin, { newer: "than the clone\n" });
    await withServer(origin, async (url) => {
      if (over !== "file") {
        git(a.dir, "remote", "set-url", "origin", url);
      }
      const submit = (exit: number) =>
        runJson(a, ["submit", "--no-wait"], exit, { env: { PATH: toolPath() } });
      agentCommit(a, { plain: "plain" });
      await submit(0);
      git(a.dir, "update-ref", "refs/remotes/origin/stale", agentCommit(a, { "z.bin": "z" }));
      assert.match((await submit(2)).error.message, /^1 Git LFS object /);
    });
  });
}
