/** Controls, time limits and restarts, with real runs. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { tempDir } from "../../helpers/git.ts";
import { scenario, until } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { SUBMIT } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));
const PUSH = "save Settings; git push -q";

function configure({ dir }, settings) {
  const path = join(dir, "agentq.json");
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, "utf8")), ...settings }));
}

for (
  const [kind, more] of [["a ticket", ":"], ["the tip", `agentq start; save Two two; ${SUBMIT}`]]
) {
  story(`the control of ${kind} builds before it tests`, async ({ ada }) => {
    configure(ada, { verify: [{ run: "cc -o app *.c" }, { run: "test -x app && ./app" }] });
    await ada(`${PUSH}; sed -i 's/return 0/return 1/' main.c; ${SUBMIT} -m Bad; ${more}`);
    assert.equal((await ada.json("wait 0")).blame, "ticket");
  });
}

const SLOW = "sleep 1.5; make test";
for (
  const [setting, limitedTo] of Object.entries({
    verifyTimeout: (verifyTimeout) => ({ verifyTimeout, setup: { run: SLOW } }),
    timeout: (timeout) => ({ verify: [{ run: SLOW, timeout }] }),
  })
) {
  story(`an outgrown ${setting} can be raised through the queue`, async ({ ada, titles }) => {
    configure(ada, limitedTo(1));
    const refusal = await ada(`${PUSH}; save One one; agentq submit`, 1);
    assert.match(refusal, new RegExp(`"${setting}".*is checked under the new limit`));
    await ada("agentq start");
    configure(ada, limitedTo(600));
    await ada("agentq submit -m Raise --urgent; agentq wait");
    assert.deepEqual(titles(), ["Settings", "Raise", "One"]);
  });
}

story("below 0.9, the old limit holds", async ({ ada }) => {
  configure(ada, { requires: "0.8", retries: 0, verify: [{ run: SLOW }], verifyTimeout: 1 });
  await ada(PUSH);
  configure(ada, { verifyTimeout: 600 });
  assert.match(await ada("agentq submit -m Raise", 1), /has to be pushed directly/);
});

story("a run restarts for a new ticket, but not during its setup", async ({ ada, titles }) => {
  const dir = tempDir();
  const step = (name) =>
    `echo ${name} $(ls one two 2>/dev/null) >> ${dir}/log; while test -e ${dir}/hold-${name}; do sleep 0.1; done`;
  // The first landing records the usual length of a run, which must leave a busy machine enough time.
  const check = `${step("check")}; test -e one || sleep 90; make test`;
  configure(ada, { setup: { run: step("setup") }, verify: [{ run: check }] });
  await ada(`${PUSH}; save First first; AGENTQ_POLL=2 AGENTQ_LEASE_TTL=120 agentq submit`);
  await ada(`: > ${dir}/log; touch ${dir}/hold-setup ${dir}/hold-check; save One one; ${SUBMIT}`);
  const log = () => readFileSync(`${dir}/log`, "utf8");
  const lander = ada.start("agentq land");
  await until("the setup", () => log() !== "");
  await ada(`save Two two; agentq submit --wait-timeout 2`, 3);
  assert.equal(log(), "setup one\n");
  await ada(`rm ${dir}/hold-setup`);
  await until("the restart", () => log().includes("check one two"));
  await ada(`rm ${dir}/hold-check; agentq wait`);
  await lander.done;
  assert.deepEqual(titles().slice(2), ["One", "Two"]);
});
