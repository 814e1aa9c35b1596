import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { agentCommit, runJson } from "../harness/agent.ts";
import { lfsAgent, lfsOrigin, withServer } from "../harness/lfs.ts";
import { scenario } from "../harness/scenario.ts";

const read = (agent, path) => readFileSync(join(agent.dir, path), "utf8");

scenario("sync downloads LFS files, and changes nothing if it cannot", async () => {
  const origin = lfsOrigin();
  await withServer(origin, async (url, stored) => {
    const [a, b] = [lfsAgent(origin), lfsAgent(origin)];
    for (const { dir } of [a, b]) git(dir, "remote", "set-url", "origin", url);
    async function land(files) {
      agentCommit(a, files);
      await runJson(a, ["submit"]);
    }
    await land({ "it's.bin": "one\n" });
    assert.deepEqual((await runJson(b, ["sync"])).warnings, []);
    assert.equal(read(b, "it's.bin"), "one\n");
    assert.equal(git(b.dir, "status", "--short"), "");

    await land({ "it's.bin": "two\n", text: "theirs\n" });
    agentCommit(b, { text: "ours\n" });
    await runJson(b, ["sync"], 1);
    assert.equal(read(b, "it's.bin"), "two\n");
    await runJson(b, ["sync", "--abort"]);
    assert.equal(read(b, "it's.bin"), "one\n");
    await runJson(b, ["sync", "--discard"]);
    assert.equal(read(b, "it's.bin"), "two\n");

    await land({ "a.txt": "", "it's.bin": "three\n" });
    stored.clear();
    git(b.dir, "config", "lfs.transfer.maxretries", "1");
    const { error } = await runJson(b, ["sync"], 2);
    assert.equal(error.code, "filter-unavailable");
    assert.deepEqual([read(b, "it's.bin"), git(b.dir, "status", "--short")], ["two\n", ""]);
    assert.match(error.hint, /GIT_LFS_SKIP_SMUDGE=1 agentq sync/);
    b.env.GIT_LFS_SKIP_SMUDGE = "1";
    await runJson(b, ["sync"]);
    assert.match(read(b, "it's.bin"), /^version https:/);
  });
});
