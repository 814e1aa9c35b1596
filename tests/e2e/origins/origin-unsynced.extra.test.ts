/** A failed fsync in an origin on disk is never reported as success. */
import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { runJson } from "../harness/agent.ts";
import { faultAt } from "../harness/faults.ts";
import { keeping, keptRefs } from "../harness/keeping.ts";
import { scenario } from "../harness/scenario.ts";

scenario(
  "flush fails while fsync of the queue ref fails, and creates only one ticket",
  async () => {
    const { agent, origin } = await keeping();
    const broken = faultAt(join(origin.dir, "refs/weave/main"), "fsync:error=EIO");
    for (let i = 0; i < 2; i++) {
      assert.equal(
        (await runJson(agent, ["flush"], 2, broken)).kept[0].error.code,
        "commit-uncertain",
      );
      assert.equal(keptRefs(agent).length, 1);
    }
    await runJson(agent, ["flush"]);
    assert.equal((await runJson(agent, ["status"])).pending, 1);
  },
);

for (const directory of ["refs/heads", "refs/weave/main"]) {
  scenario(`land fails and releases the lock when fsync of ${directory} fails`, async () => {
    const { agent, origin } = await keeping();
    await runJson(agent, ["flush"]);
    const broken = faultAt(join(origin.dir, directory), "fsync:error=EIO");
    assert.equal((await runJson(agent, ["land"], 2, broken)).error.code, "commit-uncertain");
    assert.equal((await runJson(agent, ["status"])).lock.holder, null);
    assert.equal((await runJson(agent, ["wait", "0"])).outcome, "landed");
  });
}

for (const errno of ["EINVAL", "EOPNOTSUPP"]) {
  scenario(`submit ignores ${errno} from fsync of a refs directory`, async () => {
    const { agent, origin } = await keeping();
    const unable = faultAt(join(origin.dir, "refs/weave/main"), `fsync:error=${errno}`);
    assert.equal((await runJson(agent, ["submit"], 0, unable)).outcome, "landed");
  });
}

scenario("failing to remove an empty directory at a ref's path is an io-error", async () => {
  const { agent, origin } = await keeping();
  const path = join(origin.dir, "refs/weave/main/queue");
  mkdirSync(path, { recursive: true });
  const { kept } = await runJson(agent, ["flush"], 2, {
    wrapper: ["/usr/bin/strace", "-f", "-qq", "-o", "/dev/null", "-einject=rmdir:error=EIO"],
  });
  assert.equal(kept[0].error.code, "io-error");
});
