/** A key is enough to repair a job or to end it, in a container that has never seen it. */
import assert from "node:assert/strict";
import { openClient } from "../../../mod.ts";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { container, FIX, hintAfter, SUBMIT } from "./steps.ts";

const REFUSED = "save One one.c; agentq submit --key job";

/** `box(name)` runs scripts in a shallow clone without git. */
const story = (name, body) =>
  scenario(name, () =>
    withWorld(async (world) => {
      const { ben, server } = world;
      const url = `${server.url}/origin.git`;
      await ben("mkdir ~/no-git; ln -s /bin/false ~/no-git/git");
      const box = (name) => (script, status?) =>
        ben(`PATH=~/no-git:$PATH; ${container(name, url)}; ${script}`, status);
      await body({ ...world, box, url });
    }));

const errorOf = async (agent, command) =>
  JSON.parse(await agent(`agentq ${command} --json 2>/dev/null || true`)).error;

for (const isFirst of [true, false]) {
  story(
    `an agent that was taken for dead is refused ${
      isFirst ? "before" : "after"
    } its replacement submits`,
    async ({ ada, box, files }) => {
      const [old, next] = [box("old"), box("next")];
      await ada(REFUSED, 1);
      await old(`agentq reopen --key job; ${FIX}; touch olds`);
      const { code, details } = await errorOf(next, "reopen --key job");
      assert.equal(code, "task-taken");
      await next(`${isFirst ? details.takeOver : "agentq reopen --key job --take-over"}; ${FIX}`);
      if (!isFirst) await next(SUBMIT);
      const refused = await old("agentq submit --key job", 1);
      assert.match(refused, /Your work is still in this worktree/);
      const [backup] = /refs\/agentq-discarded\/\S*\w/.exec(
        await old(hintAfter("hint:", refused)),
      )!;
      await old(`test ! -e olds; /usr/bin/git cat-file -e ${backup}:olds`);
      await next(`${isFirst ? SUBMIT : "true"}; agentq wait --key job`);
      assert.deepEqual(files(), ["one.c"]);
    },
  );
}

story("a job that runs again takes over by its submit's hint", async ({ ada, box, files }) => {
  const next = box("next");
  await ada(`${REFUSED} || agentq reopen --key job`);
  await next(FIX);
  const { details } = await errorOf(next, "submit --key job -m One");
  await next(`${details.takeOver}; ${FIX}; agentq submit; agentq wait`);
  assert.deepEqual(files(), ["one.c"]);
});

story("a take-over leaves a cancelled task alone", async ({ ada, ben, box, url, files }) => {
  const next = box("next");
  await ada(`${REFUSED} || agentq reopen --key job`);
  await ben(`cd ~; agentq cancel --key job --remote ${url} --reason Unwanted`);
  const vetoed = await errorOf(next, "reopen --key job --take-over");
  assert.equal(vetoed.code, "task-cancelled");
  assert.match(vetoed.message, /Unwanted/);
  const taken = await next(vetoed.details.revive, 1);
  await next(`${hintAfter("Only if", taken)}; ${FIX}; agentq submit`);
  assert.deepEqual(files(), ["one.c"]);
});

story("a take-over leaves the repair of a task below alone", async ({ ada, box }) => {
  await ada(`save One one.c; ${SUBMIT}; save Two two; ${SUBMIT} --key job
    agentq land; agentq reopen 0`);
  for (const task of ["--key job", "1"]) {
    const { message } = await errorOf(box("next"), `reopen ${task} --take-over`);
    assert.match(message, /is repairing task 0/);
  }
});

story("abandon --key lands the work above without the job", async ({ ada, box, files }) => {
  await ada(`save One one; ${SUBMIT} --key job; save Two two; ${SUBMIT} --key above`);
  const { details } = await errorOf(box("next"), "abandon --key job");
  await box("next")(`${details.keepAbove}; agentq wait --key above`);
  assert.deepEqual(files(), ["two"]);
  assert.match(await box("late")("agentq abandon --key above", 1), /too late/);
});

story("a key names a task of the worktree's branch, and nothing else", async ({ ada }) => {
  await ada(`git push -q origin main:release; save One one; ${SUBMIT} --key job
    agentq start --branch release`);
  for (const command of ["reopen", "cancel", "abandon"]) {
    const codes = { "--key job": "task-unknown", "0 --key job": "usage", "": "usage" };
    for (const [words, expected] of Object.entries(codes)) {
      const { code, hint } = await errorOf(ada, `${command} ${words}`);
      assert.equal(code, expected);
      assert.match(hint, /run agentq/);
    }
  }
  assert.equal((await ada.json("cancel --key job --branch main")).cancelled, true);
});

story("the library takes a key", async ({ ada, ben }) => {
  await ada(`save One one; ${SUBMIT} --key job; agentq cancel --key job`);
  const client = await openClient({ repo: ben.dir, state: `${ben.dir}.state` });
  try {
    await assert.rejects(client.status({ key: "job" } as object), { hint: /task\(\{ key \}\)/ });
    await assert.rejects(client.reopen({ key: "job" }), { code: "task-cancelled" });
    await assert.rejects(client.cancel({ key: "other" }), { code: "task-unknown" });
    assert.equal((await client.abandon({ key: "job" })).outcome, "abandoned");
  } finally {
    await client.close();
  }
});
