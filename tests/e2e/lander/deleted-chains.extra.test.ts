/** When a chain's ref is deleted or rewound, agentq stops or warns about what was lost. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { allRefs, chainRef, makeOrigin, tipOf } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

/** An origin whose first ticket was cancelled, and whose second and third landed. */
async function landedTwo() {
  const origin = makeOrigin();
  const [bad, good] = [makeAgent(origin), makeAgent(origin)];
  agentCommit(bad, { "bad.txt": "secret\n" });
  await runJson(bad, ["submit", "--no-wait"]);
  await runJson(bad, ["cancel", "0"]);
  for (const n of [1, 2]) {
    agentCommit(good, { [`good${n}.txt`]: `${n}\n` });
    assert.equal((await runJson(good, ["submit"])).outcome, "landed");
  }
  return { origin, good };
}

scenario(
  "a deleted or rewound done chain fails with corrupt-chain and a hint to restore it",
  async () => {
    const { origin, good } = await landedTwo();
    const done = chainRef(origin, "done");
    const head = git(origin.dir, "rev-parse", done);
    agentCommit(good, { "more.txt": "3\n" });
    for (const back of [null, git(origin.dir, "rev-parse", `${done}^`)]) {
      if (back === null) git(origin.dir, "update-ref", "-d", done);
      else git(origin.dir, "update-ref", done, `${back}^`);
      const before = allRefs(origin);
      for (const args of [["submit"], ["land"], ["status"], ["wait", "1"], ["resume"]]) {
        const { error } = await runJson(good, args, 2);
        assert.equal(error.code, "corrupt-chain", args.join(" "));
        assert.match(
          error.message,
          /done (?:is missing|ends at ticket 0), but the lock chain records/,
        );
        assert.match(error.hint, /Restore the ref .* --delete refs\/weave\/main\/queue /);
      }
      assert.equal(allRefs(origin), before);
      const doctor = await run(good, ["doctor", "--json"]);
      assert.notEqual(doctor.status, 0);
      assert.match(doctor.stdout, /"corrupt-chain"|but the lock chain records/);
      git(origin.dir, "update-ref", done, head);
    }
    assert.equal((await runJson(good, ["submit"])).outcome, "landed");
  },
);

scenario(
  "status, doctor and submit warn that a deleted lock chain lost pauses and cancellations",
  async () => {
    const { origin, good } = await landedTwo();
    await runJson(good, ["pause", "--reason", "release"]);
    git(origin.dir, "update-ref", "-d", chainRef(origin, "lock"));
    const FORGOTTEN = /main\/lock was deleted, so any pause or cancellation was lost/;
    const status = await run(good, ["status", "--json"]);
    assert.match(status.json.warnings.join("\n"), FORGOTTEN);
    assert.match(status.stderr, FORGOTTEN);
    const doctor = await run(good, ["doctor", "--json", "--read-only"]);
    assert.match(doctor.stdout, FORGOTTEN);
    const candidate = agentCommit(good, { "more.txt": "3\n" });
    const landed = await run(good, ["submit", "--json"]);
    assert.equal(landed.json.outcome, "landed");
    assert.match(landed.stderr, FORGOTTEN);
    assert.equal(tipOf(origin), candidate);
    assert.equal((await runJson(good, ["status"])).warnings, undefined);
  },
);

scenario("deleting all three chains restarts the queue at ticket 0", async () => {
  const { origin, good } = await landedTwo();
  for (const chain of ["queue", "done", "lock"] as const) {
    git(origin.dir, "update-ref", "-d", chainRef(origin, chain));
  }
  const candidate = agentCommit(good, { "more.txt": "3\n" });
  const result = await runJson(good, ["submit"]);
  assert.equal(result.ticket, 0);
  assert.equal(tipOf(origin), candidate);
});
