/** Landing on a branch that requires linear history, signatures or known committers. */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { git } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { logLines, tipOf, verifyCommand } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import {
  agentWithKey,
  branchLog,
  COMMITTER,
  land,
  type Rule,
  ruledOrigin,
  SIGNING,
} from "./rules.ts";

const MODES = { "serially": {}, "in a train": { parallel: 3, batch: 3 } };
/** The last column lists the modes of the quick size, which tries each rule in both modes. */
const CASES: [Rule[], object, (keyof typeof MODES)[]][] = [
  [["linear"], { method: "rebase" }, ["in a train"]],
  [["signed"], { sign: true }, []],
  [["committer"], { committer: COMMITTER }, []],
  [["signed", "committer"], { sign: true, committer: COMMITTER }, ["in a train"]],
  [
    ["linear", "signed", "committer"],
    { method: "squash", sign: true, committer: COMMITTER },
    ["serially"],
  ],
];

for (const [rules, settings, quick] of CASES) {
  for (const how of size(quick, ["serially", "in a train"])) {
    scenario(`three concurrent agents land ${how} under the rules: ${rules}`, async () => {
      const origin = ruledOrigin(rules, { ...settings, ...MODES[how] });
      const agents = [0, 1, 2].map(() => agentWithKey(origin, { env: { AGENTQ_LEASE_TTL: "30" } }));
      const submit = ["submit", "--verify-cmd", verifyCommand(origin)];
      for (const agent of agents) {
        git(agent.dir, "config", "commit.gpgSign", "true");
        agentCommit(agent, { [agent.name]: "one\n" });
        agentCommit(agent, { [agent.name]: "two\n" });
      }
      // A train forms only if the tickets wait together.
      if (how === "in a train") {
        await Promise.all(agents.map((agent) => runJson(agent, [...submit, "--no-wait"])));
      }
      await Promise.all(agents.map((agent) => runJson(agent, submit)));

      for (const { name } of agents) assert.equal(git(origin.dir, "show", `main:${name}`), "two");
      const done = results(origin);
      assert.deepEqual(
        [...done.map(({ tip }) => tip), tipOf(origin)],
        [origin.initial, ...done.map(({ landed }) => landed)],
      );
      assert.equal(done.length, 3);
      const verified = logLines(origin.verifyLog).filter((line) => line.startsWith("ok ")).join();
      const checked = how === "serially" ? done : done.slice(-1);
      for (const { landed } of checked) {
        assert.ok(verified.includes(git(origin.dir, "rev-parse", `${landed}^{tree}`)));
      }
      git(origin.dir, "fsck", "--strict", "--no-dangling");
    });
  }
}

for (
  const [rule, setting] of [
    ["linear", /"method": "rebase"/],
    ["signed", /"sign": true/],
    ["committer", /"committer": \{/],
  ] as const
) {
  scenario(`a push that is refused for the rule "${rule}" names the setting`, async () => {
    const origin = ruledOrigin([rule], {});
    const agents = [agentWithKey(origin), agentWithKey(origin)];
    for (const agent of agents) {
      git(agent.dir, "config", "commit.gpgSign", "true");
      agentCommit(agent, { [agent.name]: "x\n" });
    }
    await runJson(agents[0]!, ["submit"]);
    const { error } = await runJson(agents[1]!, ["submit"], 2);
    assert.equal(error.code, "push-refused");
    assert.match(error.hint, setting);
  });
}

scenario(
  "a machine without a key leaves the ticket to a lander that has a key and no clone",
  async () => {
    const origin = ruledOrigin(["signed"], { method: "squash", sign: true });
    const agent = makeAgent(origin);
    agentCommit(agent, { a: "a\n" });
    const waited = await run(agent, ["submit", "--wait-timeout", "1"]);
    assert.equal(waited.status, 3, waited.stderr);
    assert.match(waited.stderr, /cannot sign/);
    assert.deepEqual(results(origin), []);

    const lander = makeAgent(origin);
    for (const [key, value] of Object.entries(SIGNING)) {
      git("/", "config", "--file", join(lander.env.HOME!, ".gitconfig"), key, value);
    }
    await runJson(lander, ["land", "--remote", origin.url], 0, { cwd: dirname(lander.dir) });
    assert.equal((await runJson(agent, ["wait", "0"])).landed, tipOf(origin));
    assert.deepEqual(branchLog(origin, "%G?"), ["G"]);
  },
);

scenario(
  "in a train, a waiter without a key runs checks and lets another machine publish",
  async () => {
    const origin = ruledOrigin(["signed"], { method: "squash", sign: true, parallel: 2 });
    const agent = makeAgent(origin);
    agentCommit(agent, { a: "a\n" });
    const waiter = start(agent, ["submit", "--verify-cmd", verifyCommand(origin)]);
    await until("the check", () => logLines(origin.verifyLog).length === 2);
    await land(agentWithKey(origin));
    assert.equal((await waiter.done).status, 0);
    assert.deepEqual(branchLog(origin, "%G?"), ["G"]);
  },
);

scenario(
  "a machine without a key does not land the change that turns signing on",
  async () => {
    const settings = { method: "squash", batch: 4 };
    const origin = ruledOrigin(["linear"], settings);
    // After one ttl without a machine that can sign, the ticket would be given up.
    const agent = makeAgent(origin, { env: { AGENTQ_LEASE_TTL: "600" } });
    for (
      const files of [{ "agentq.json": JSON.stringify({ ...settings, sign: true }) }, { a: "a" }]
    ) {
      agentCommit(agent, files);
      await runJson(agent, ["submit", "--no-wait"]);
    }
    const { stderr } = await run(agent, ["land"]);
    assert.match(stderr, /cannot sign/);
    assert.equal(results(origin).length, 0, stderr);
    await land(agentWithKey(origin));
    assert.deepEqual(branchLog(origin, "%G?"), ["N", "G"]);
  },
);
