/** After a submit that has queued nothing, `wait` suggests that submit again, for as long as its work is there. */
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

story("the hint keeps the check, the key and the branch", async ({ ada }) => {
  await ada("git push -q origin main:release");
  await stop(ada, "--key job --branch release --drop notes --verify-cmd '! grep bad f'");
  const hint = await hintOfWait(ada, "echo 1 > notes; git add -A; git commit -qm One");
  assert.equal(
    hint,
    "agentq submit --drop notes --verify-cmd '! grep bad f' --branch release --background --key job",
  );
  await ada(hint.replace("--background", "--no-wait"));
  assert.match(await ada("agentq wait --key job --branch release", 1), /grep bad f/);
});

story("the flags lapse with their work", async ({ ada }) => {
  await stop(ada, "--key job");
  assert.equal(await hintOfWait(ada, "true"), `${PLAIN} --key job`);
  assert.equal(await hintOfWait(ada, "rm f; echo 1 > other"), PLAIN);
  assert.equal(await hintOfWait(ada, "agentq start; echo new > f"), PLAIN);

  await stop(ada, "--key job");
  await ada(`${SUBMIT} -m One --key job`);
  assert.equal(await hintOfWait(ada, "echo more > f"), PLAIN);
});
