/** `git fetch --depth=1`, a common line in checks, makes the lander's repository shallow under it. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { serveCounted } from "../harness/counted.ts";
import { results } from "../harness/chains.ts";
import { WITH_GIT } from "../harness/lfs.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const env = { ...WITH_GIT, AGENTQ_LEASE_TTL: "60" };

for (const [kind, clone] of Object.entries({ full: [], shallow: ["--depth=1"] })) {
  scenario(`a shallow fetch in a check changes no merge base in a ${kind} clone`, async () => {
    const origin = makeOrigin({ files: { conf: "safe\n" } });
    const reverted = pushOutside(origin, { conf: "dangerous\n" });
    pushOutside(origin, { conf: "safe\n" });
    const server = await serveCounted(origin, "http");
    try {
      origin.url = server.url;
      const [author, lander] = [makeAgent(origin, { env }), makeAgent(origin, { env, clone })];
      const whole = kind === "shallow"
        ? "git rev-parse --is-shallow-repository | grep false"
        : "true";
      const tickets = [[origin.initial, "git fetch --depth=1 origin main"], [reverted, whole]];
      for (const [i, [base, check]] of tickets.entries()) {
        git(author.dir, "checkout", "-q", base!);
        agentCommit(author, { [`file${i}`]: "new\n" });
        await runJson(author, ["submit", "--no-wait", "--verify-cmd", check!]);
      }
      const { status, stderr } = await run(lander, ["land"]);
      assert.equal(status, 0, stderr);
      assert.deepEqual(results(origin).map(({ reason }) => reason), ["landed", "landed"]);
      assert.equal(git(origin.dir, "show", "main:conf"), "safe");
    } finally {
      await server.stop();
    }
  });
}
