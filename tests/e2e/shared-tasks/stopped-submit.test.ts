/** After a submit that has queued nothing, `wait` suggests its check again, for as long as its work is there. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { hintAfter, SUBMIT } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));
const HOOK = ".git/hooks/pre-commit";
/** The commit hook stops the submit, and is then removed. */
const stop = (agent, flags) =>
  agent(`echo bad > f; printf '#!/bin/sh\\nexit 1\\n' > ${HOOK}; chmod +x ${HOOK}
    if agentq submit -m One ${flags}; then exit 1; fi; rm ${HOOK}`);
const hintOfWait = async (agent, before) =>
  hintAfter("should land", await agent(`${before}; agentq wait`, 1));
const PLAIN = "agentq submit -m MSG --background";

const CHECK = "--verify-cmd '! grep bad f'";
const CHECKED = `agentq submit -m MSG ${CHECK} --background`;

story(
  "the hint keeps the check and names the key, but gives other work no override",
  async ({ ada }) => {
    await ada("git push -q origin main:release");
    await stop(ada, `--key job --branch release --allow-protected ${CHECK}`);
    const told = await ada("agentq wait", 1);
    assert.equal(hintAfter("should land", told), CHECKED);
    assert.match(told, /the submit that stopped, add its --key job$/m);
    await ada(`${CHECKED.replace("--background", "--no-wait")} --key job`);
    assert.match(await ada("agentq wait --key job", 1), /grep bad f/);
  },
);

story("the check lapses with its work", async ({ ada }) => {
  await stop(ada, CHECK);
  assert.equal(await hintOfWait(ada, "true"), CHECKED);
  assert.equal(await hintOfWait(ada, "rm f; echo 1 > other"), PLAIN);
  assert.equal(await hintOfWait(ada, "agentq start; echo new > f"), PLAIN);

  await stop(ada, CHECK);
  await ada(`${SUBMIT} -m One`);
  assert.equal(await hintOfWait(ada, "echo more > f"), PLAIN);
});
