/** A command sees an offline submission that another process delivers while it starts. */
import assert from "node:assert/strict";
import process from "node:process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { tempDir } from "../../helpers/git.ts";
import { runJson, start } from "../harness/agent.ts";
import { faultAt } from "../harness/faults.ts";
import { keeping } from "../harness/keeping.ts";
import { scenario, until } from "../harness/scenario.ts";

for (const args of [["land"], ["wait", "0"], ["submit"], ["status"]]) {
  scenario(`${args[0]} sees a submission that flush delivers during its start-up`, async () => {
    const { agent } = await keeping();
    const log = join(tempDir(), "log");
    const format = join(agent.state, "submissions/.fs-safe-queue-v2/format.json");
    const slow = start(
      agent,
      [...args, "--json"],
      faultAt(format, "openat:signal=STOP:when=1", log),
    );
    const stopped = () =>
      existsSync(log) && /^(\d+) +--- stopped/m.exec(readFileSync(log, "utf8"))?.[1];
    await until("it to stop", () => Boolean(stopped()));
    await runJson(agent, ["flush"]).finally(() => process.kill(Number(stopped()), "SIGCONT"));
    const { json } = await slow.done;
    if (args[0] === "status") {
      assert.deepEqual([json.pending, json.submissions[0].state], [1, "queued"]);
    } else assert.deepEqual([json.outcome, json.ticket], ["landed", 0]);
  });
}
