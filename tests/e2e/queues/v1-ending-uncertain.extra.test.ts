/** The error of a v1 ack or fail tells whether the message is still claimed. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { messageLocked } from "../../../src/store/v1/lock.ts";
import { tempDir } from "../../helpers/git.ts";
import { makeAgent, runJson } from "../harness/agent.ts";
import { faultAt } from "../harness/faults.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

for (const verb of ["ack", "fail"]) {
  scenario(`v1 ${verb} is commit-uncertain once the message has left processing`, async () => {
    const agent = makeAgent(makeOrigin());
    const root = join(tempDir(), "v1");
    const queue = (...words: string[]) => ["queue", ...words, "--backend", `v1:${root}`];
    await runJson(agent, queue("create", "q"));
    await runJson(agent, queue("enqueue", "q", "1", "--id", "a"));
    await runJson(agent, queue("dequeue", "q"));
    const claim = join(root, "q/a.processing");
    const failing = async (path: string, calls: string) => {
      const { error } = await runJson(
        agent,
        queue(verb, "q", "a"),
        2,
        faultAt(path, `${calls}:error=EIO`),
      );
      return [error.code, existsSync(claim)];
    };
    assert.deepEqual(await failing(claim, "/^(rename|link)"), ["io-error", true]);
    const lock = messageLocked(join(root, "q/a.json")).details!.path as string;
    assert.deepEqual(await failing(lock, "/^unlink"), ["commit-uncertain", false]);
  });
}
