/** Exit 0 means that the work has landed, and not only that nothing is open. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { FIX, hintAfter, needsIn, SUBMIT } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));
const codeOf = async (agent, words) => (await agent.json(words)).error?.code;

story("a submit without a change reports only a task since start", async ({ ada, titles }) => {
  assert.equal(await codeOf(ada, "submit -m Start --no-wait"), "nothing-to-commit");
  await ada(`git commit -q --allow-empty -m Empty; ${SUBMIT}`, 1);
  await ada("agentq start; echo 1 > one; agentq submit -m --help");
  const text = await ada(`${SUBMIT} -m Job --key late`);
  assert.match(text, /key "late" was not recorded[^]*no new change[^]*ticket 0: landed/);
  await ada("agentq submit -m Other", 1);
  await ada(`agentq start; ${SUBMIT} -m --help`, 1);
  assert.deepEqual([titles(), await codeOf(ada, "show 1")], [["--help"], "ticket-unknown"]);
});

story("work above an unseen refusal is a task of its own", async ({ ada, ben, titles }) => {
  await ada(`save One one.c; ${SUBMIT}`);
  await ben("agentq land");
  const text = await ada("agentq sync; save Two two; agentq submit", 1);
  assert.deepEqual(await needsIn(ben), ["0 repair", "1 parent"]);
  await ada(
    `${hintAfter("To repair", text)}; ${FIX}; ${SUBMIT}; save Three three; ${SUBMIT}; agentq wait`,
  );
  assert.deepEqual(titles(), ["One", "Two", "Three"]);
});

story(
  "a failure that show has printed is repaired under its title",
  async ({ ada, ben, titles }) => {
    await ada(`save One one.c; ${SUBMIT}`);
    await ben("agentq land");
    await ada(`agentq show 0; ${FIX}; agentq submit -m One; agentq wait`);
    assert.deepEqual(titles(), ["One"]);
  },
);

story("a cancel holds until the agent gives the task up", async ({ ada, ben, files }) => {
  await ada(`save One one; ${SUBMIT}; git push -q origin HEAD:topic`);
  await ben("agentq cancel 0");
  await ada("agentq wait", 1);
  await ada("agentq wait --all", 1);
  await ada("agentq reopen 0 --revive; agentq reopen --abort; git reset -q --hard origin/topic");
  assert.equal(await codeOf(ada, "submit"), "task-cancelled");
  await ada("save Two two");
  assert.equal(await codeOf(ada, "submit --include HEAD~"), "task-cancelled");
  await ben("git fetch -q");
  assert.equal(await codeOf(ben, "submit --candidate origin/topic"), "task-cancelled");

  await ada(`agentq abandon 0; agentq submit; save Three three; ${SUBMIT}`);
  await ben("agentq cancel 2");
  await ada("agentq start; agentq wait", 1);
  await ada(`${hintAfter("To go on without it", await ada("agentq wait", 1))}; agentq wait`);
  assert.deepEqual(files(), ["two"]);
});

story("a task above a cancelled one is offered its way", async ({ ada, ben, files }) => {
  await ada(`save One one; ${SUBMIT}; save Two two; ${SUBMIT}`);
  const offer = hintAfter("should land without", await ben("agentq cancel 0"));
  await ben(`${offer}; agentq submit`);
  await ada(
    `agentq abandon 0; agentq start; save Three three; ${SUBMIT}; save Four four; ${SUBMIT}`,
  );
  await ben("agentq cancel 3");
  assert.match(await ben("agentq wait --all", 1), /without task 3, run agentq reopen 4/);
  await ada(`${hintAfter("To land task 4", await ada("agentq wait 4", 1))}; agentq wait`);
  assert.deepEqual(files(), ["four", "two"]);
});

story("another branch counts for wait --all and for cancel", async ({ ada, ben }) => {
  await ben(`git push -q origin main:release; save One one; ${SUBMIT}`);
  await ada(`agentq start --branch release; save Hot hot.c; ${SUBMIT}; agentq start`);
  assert.match(await ada("agentq cancel 0", 64), /--branch release or --branch main/);
  const choices = await ada(hintAfter("other choices", await ada("agentq wait --all", 1)));
  await ada(hintAfter("To give this task up", choices));
  assert.match(await ada("save Forgotten two; agentq wait --all", 1), /"Forgotten"/);
  await ada("agentq wait --all --leave-unsubmitted");
});

story("a key has one task, and a task has one key", async ({ ada, ben, titles }) => {
  await ada("save One one.c; agentq submit --key job", 1);
  await ada("agentq start; save Two two");
  assert.equal(await codeOf(ada, "submit --key job"), "key-conflict");
  await ada(`${SUBMIT} --key two; echo 3 > two; git commit -qa --amend --no-edit`);
  await ada(hintAfter("If you mean that task", await ada(`${SUBMIT} --key other`, 1)));
  await ben("agentq reopen 0");
  await ada(`agentq start; ${FIX}`);
  assert.equal(await codeOf(ada, "submit -m One --key job"), "task-taken");
  await ben("agentq reopen --abort");
  await ada("agentq submit --key job; agentq wait");
  assert.deepEqual(titles(), ["Two", "One"]);
});

story("a repair does not take another task's key", async ({ ada, titles }) => {
  await ada("save Job job; agentq submit --key job; save One one.c; agentq submit", 1);
  const text = await ada(`agentq reopen 1; ${FIX}; AGENTQ_KEY=job agentq submit`, 1);
  await ada(`export AGENTQ_KEY=job; ${/without a key, run (.*)/.exec(text)[1]}`);
  assert.deepEqual(titles(), ["Job", "One"]);
});

story("an author learns what a stranger's repair has dropped", async ({ ada, ben }) => {
  await ada(`save One one.c docs; ${SUBMIT}`);
  await ben("agentq land; agentq reopen 0; rm one.c; agentq submit");
  assert.deepEqual((await ada.json("wait")).results[0].dropped, ["one.c"]);
});

story(
  "reopen --abort restores a carried draft and a request for approval",
  async ({ ada, ben, files }) => {
    await ada(`sed -i 's/"requires"/"review": ["one"], &/' agentq.json; save Review; git push -q`);
    await ada("save One one; agentq submit", 1);
    await ada(
      "echo 2 > two; agentq reopen 0; agentq reopen d1 --carry; agentq reopen --abort; test -e two",
    );
    await ben(`agentq land`);
    await ben(`${(await ben.json("status")).open[0].command} --yes`);
    assert.deepEqual(files(), ["agentq.json", "one"]);
  },
);
