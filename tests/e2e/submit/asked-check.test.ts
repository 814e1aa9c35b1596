/** A submit with --verify-cmd never exits 0 for an earlier ticket that lacks this check. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "./world.ts";

const story = (name, body) => scenario(name, () => withWorld(body));

async function stopOf(agent, flags) {
  const { code, details } = (await agent.json(`submit ${flags}`)).error;
  assert.equal(code, "check-not-run");
  return details.command;
}

for (const key of ["", "--key job"]) {
  story(`a waiting task gets the check through the hint ${key}`, async ({ ada, titles }) => {
    await ada(`save One one; agentq submit --no-wait ${key}`);
    const command = await stopOf(ada, `${key} --verify-cmd 'test ! -e one'`);
    assert.match(await ada(command, 1), /verify command failed/);
    assert.deepEqual(titles(), []);
  });
}

story("the hint lands the commit that was named, and no later one", async ({ ada, titles }) => {
  await ada("save One one; agentq submit --no-wait; save Unfinished two");
  await ada(await stopOf(ada, "--candidate HEAD~ --verify-cmd 'test -e one'"));
  assert.deepEqual(titles(), ["One"]);
});

story("a key that has landed stops only a check that it lacks", async ({ ada, ben, titles }) => {
  await ada("save One one; agentq submit --key job --verify-cmd 'test -e one'");
  await ben("save One one; agentq submit --key job --verify-cmd 'test -e one'");
  await ben(await stopOf(ben, "--key job --verify-cmd 'test -s one'"));
  await ben(await stopOf(ben, "--key job --verify-cmd 'test ! -e one'"), 1);
  assert.deepEqual(titles(), ["One"]);
});

story("another clone can give a waiting key its check", async ({ ada, ben, titles }) => {
  await ada("save One one; agentq submit --no-wait --key job");
  await ben("save One one");
  await ben(await stopOf(ben, "--key job --verify-cmd 'test ! -e one'"), 1);
  await ben("agentq land");
  assert.deepEqual(titles(), []);
});

story("the stop does not depend on the origin", async ({ ada, offline }) => {
  await ada("save One one; agentq submit --no-wait");
  await offline(() => stopOf(ada, "--offline --verify-cmd false"));
});
