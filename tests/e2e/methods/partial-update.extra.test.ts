/** Recovery after an origin moved only some refs of a push that had rewritten or signed commits. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { LONG } from "../../helpers/size.ts";
import { agentCommit, runJson } from "../harness/agent.ts";
import { readChain, results } from "../harness/chains.ts";
import { chainRef, pushOutside, refOf, tipOf } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { agentWithKey, land, ruledOrigin } from "./rules.ts";

const SHORT = { env: { AGENTQ_LEASE_TTL: "0.5" } };

for (
  const settings of [
    { method: "squash" },
    { method: "merge", sign: true },
    { method: "rebase", sign: true, batch: 2 },
  ]
) {
  scenario(`a partial ref update is completed with ${JSON.stringify(settings)}`, async () => {
    const origin = ruledOrigin(["committer"], {
      ...settings,
      committer: { name: "Bot", email: "bot@example.com" },
    });
    const agents = Array.from({ length: settings.batch ?? 1 }, () => agentWithKey(origin));
    const start = pushOutside(origin, { other: "other\n" });
    for (const agent of agents) {
      agentCommit(agent, { [agent.name]: "one\n" });
      agentCommit(agent, { [agent.name]: "two\n" });
      await runJson(agent, ["submit", "--no-wait"]);
    }
    const lander = agentWithKey(origin, SHORT);
    await land(lander);

    const steps = () => results(origin).map(({ tip, landed, reason }) => [tip, landed, reason]);
    const [expected, tip] = [steps(), tipOf(origin)];
    const lock = readChain(origin, "lock");
    // The entry before the push announces what it will publish.
    const announced = lock.findIndex(({ message }) => message.agentq?.published?.landed === tip);
    const done = chainRef(origin, "done");
    const refs = [
      { name: "refs/heads/main", before: start, after: tip },
      { name: done, before: null, after: refOf(origin, done) },
      {
        name: chainRef(origin, "lock"),
        before: lock[announced]!.oid,
        after: lock[announced + 1]!.oid,
      },
    ];
    // Each bit says whether one of the refs moved. In all of these, the branch or `done` did.
    for (const moved of [0b001, 0b010, ...LONG ? [0b011, 0b101, 0b110] : []]) {
      refs.forEach(({ name, before, after }, bit) => {
        const value = moved & (1 << bit) ? after : before;
        git(origin.dir, "update-ref", ...(value === null ? ["-d", name] : [name, value]));
      });
      await land(lander);
      assert.deepEqual([steps(), tipOf(origin)], [expected, tip], `moved: ${moved.toString(2)}`);
    }

    agentCommit(agents[0]!, { [agents[0]!.name]: "three\n" });
    await runJson(agents[0]!, ["submit"], 0, SHORT);
    assert.equal(git(origin.dir, "show", `main:${agents[0]!.name}`), "three");
  });
}
