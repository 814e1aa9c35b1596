/** `git gc --prune=now` in a lander's clone removes the pack that is being fetched into it. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, rmSync, watch } from "node:fs";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, run } from "../harness/agent.ts";
import { makeOrigin, tipOf } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("a lander fetches again when its temporary pack is pruned", async () => {
  const origin = makeOrigin();
  const [author, lander] = [makeAgent(origin), makeAgent(origin)];
  // The watcher needs time to delete the pack: it is large, or in the quick suite slow to fsync.
  const slow = ["/usr/bin/strace", "-fqq", "-o/dev/null", "-einject=fsync:delay_enter=500000"];
  const options = size({ wrapper: slow, env: { AGENTQ_LEASE_TTL: "60" } }, {});
  agentCommit(author, { noise: randomBytes(size(1, 24) << 20).toString("base64") });
  await run(author, ["submit", "--no-wait", "--verify-cmd", "test -f noise"]);
  const packs = join(lander.dir, ".git/objects/pack");
  const watcher = watch(packs, () => {
    for (const name of readdirSync(packs).filter((one) => one.startsWith("tmp_pack_"))) {
      rmSync(join(packs, name), { force: true });
      watcher.close();
    }
  });
  const { status, stderr } = await run(lander, ["land"], options).finally(() => watcher.close());
  assert.equal(status, 0, stderr);
  assert.match(stderr, /was removed meanwhile; trying again/);
  assert.equal(tipOf(origin), git(author.dir, "rev-parse", "HEAD"));
});
