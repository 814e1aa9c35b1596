/** Dropping the check of an offline submission causes a warning. */
import assert from "node:assert/strict";
import { runJson } from "../harness/agent.ts";
import { keeping, submitAway } from "../harness/keeping.ts";
import { scenario } from "../harness/scenario.ts";

for (const how of ["online", "offline", "joined"]) {
  scenario(`submitting again without the saved --verify-cmd warns: ${how}`, async () => {
    const { agent, origin } = await keeping();
    for (const command of ["true", "false"]) {
      assert.equal(
        (await submitAway(agent, origin, ["--verify-cmd", command])).warnings,
        undefined,
      );
    }
    if (how === "joined") await submitAway(agent, origin, ["--branch", "main"]);
    const { warnings } = how === "offline"
      ? await submitAway(agent, origin)
      : await runJson(agent, how === "joined" ? ["flush"] : ["submit", "--no-wait"]);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], /--verify-cmd "false" .* that check is dropped/);
  });
}
