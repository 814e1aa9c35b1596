/** `wait` delivers what a transient fault has kept from the origin, and nothing else. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { isPush, withWorld } from "../submit/world.ts";
import { BROKEN_STACK, FIX, hintAfter, SUBMIT } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));
const answer = (status, applies = isPush, headers = {}) => (request, response) =>
  applies(request) && Boolean(response.writeHead(status, headers).end());
const FOR_AN_HOUR = answer(429, isPush, { "Retry-After": "3600" });

for (
  const [name, intercept, second] of [
    ["429 for pushes", answer(429), 1],
    ["503 for every request", answer(503, () => true), 2],
    ["a cut connection", (request) => isPush(request) && Boolean(request.socket.destroy()), 1],
  ]
) {
  story(`wait delivers a stack in order after ${name}`, async ({ ada, server, titles }) => {
    server.intercept = intercept;
    await ada(`save One one; ${SUBMIT}`, 2);
    const text = await ada(`save Two two; ${SUBMIT}`, second);
    server.intercept = null;
    await ada(hintAfter("To deliver and land it", text));
    assert.deepEqual(titles(), ["One", "Two"]);
    assert.equal((await ada.json("show 2")).error.code, "ticket-unknown");
  });
}

story("wait sends nothing before Retry-After, and names flush", async ({ ada, server, titles }) => {
  server.intercept = FOR_AN_HOUR;
  await ada(`save One one; ${SUBMIT}`, 2);
  let requests = 0;
  server.intercept = () => void requests++;
  const text = await ada("agentq wait --wait-timeout 0", 3);
  assert.equal(requests, 0);
  assert.match(text, /429[^]*agentq flush/);
  await ada(`${hintAfter("To send it without waiting", text)}; agentq wait`);
  assert.deepEqual(titles(), ["One"]);
});

story("wait names a fault that outlasts it", async ({ ada, server, titles }) => {
  server.intercept = answer(500);
  await ada(`save One one; ${SUBMIT}`, 2);
  const text = await ada("agentq wait --wait-timeout 0", 1);
  assert.match(text, /never queued: .*500.*\nTo try again, run agentq flush/);
  server.intercept = null;
  await ada(`${hintAfter("To try again", text)}; agentq wait`);
  assert.deepEqual(titles(), ["One"]);
});

story("wait sends no task that was given up or amended", async ({ ada, server, files }) => {
  server.intercept = FOR_AN_HOUR;
  await ada(hintAfter("To give it up", await ada(`save One one; ${SUBMIT}`, 2)));
  await ada(`save Two two; ${SUBMIT}`, 2);
  server.intercept = null;
  const text = await ada("git mv two three; git commit -q --amend --no-edit; agentq wait", 1);
  await ada(`${hintAfter("To queue that", text)}; agentq wait; agentq flush; agentq land`);
  assert.deepEqual(files(), ["three"]);
});

const SECOND_THOUGHTS = {
  "a reset": "git reset -q --hard HEAD~",
  "a new commit in its place": "git reset -q HEAD~; rm one; save Two two",
  "an edit": "echo corrected > one",
  "an edit that only the index has": "echo corrected > one; git add one; echo One > one",
  "a deletion": "rm one",
  "a revert": "git revert --no-edit HEAD",
  "an amend, without origin/HEAD": "git remote set-head origin -d; git commit --amend -m Other",
  "a cancel": "agentq cancel t1 || true",
  "an abandon during the outage": "agentq abandon t1 || true",
  "a second submit with a failing check": `${SUBMIT} --verify-cmd false || true`,
};
for (const [name, script] of Object.entries(SECOND_THOUGHTS)) {
  story(`a failed submit does not land after ${name}`, async ({ ada, server, files }) => {
    server.intercept = answer(503, () => true);
    assert.match(await ada(`save One one; ${SUBMIT}`, 2), /To deliver and land it/);
    await ada(script);
    server.intercept = null;
    assert.match(await ada("agentq wait", 1), /never queued|verify command failed/);
    assert.deepEqual(files(), []);
  });
}

for (
  const [outage, intercept] of [["reads", answer(503, () => true)], ["pushes", answer(500)]]
) {
  for (
    const [choice, landed] of [["finish them and run", "corrected"], ["without them:", "One"]]
  ) {
    story(`after failed ${outage} and an edit, a hint lands "${landed}"`, async (world) => {
      const { ada, server, origin, titles } = world;
      server.intercept = intercept;
      await ada(`save One one; ${SUBMIT}`, 2);
      server.intercept = null;
      await ada("echo corrected > one");
      const { outcome, hint, command } = await ada.json("wait --wait-timeout 0");
      assert.deepEqual([outcome, command], ["refused", null]);
      assert.match(hint, /uncommitted edits in one\./);
      await ada(new RegExp(`${choice} (.*)`).exec(hint)[1]);
      await ada("agentq wait --leave-unsubmitted; agentq flush; agentq land");
      assert.deepEqual([titles(), git(origin, "show", "main:one")], [["One"], landed]);
    });
  }
}

story("edits to other files hold no task back", async ({ ada, server, files }) => {
  server.intercept = answer(503, () => true);
  await ada(`save One one; ${SUBMIT}`, 2);
  server.intercept = null;
  await ada("echo >> main.c; echo 2 > two; agentq wait --leave-unsubmitted");
  assert.deepEqual(files(), ["one"]);
});

for (const isSaved of [false, true]) {
  story(
    `wait gives up a ${isSaved ? "saved " : ""}push that hangs, and the next wait delivers it`,
    async ({ ada, server, offline, titles }) => {
      server.intercept = answer(503, () => true);
      if (isSaved) await offline(() => ada(`save One one; ${SUBMIT} --offline`));
      else await ada(`save One one; ${SUBMIT}`, 2);
      let pushes = 0;
      server.intercept = (request) => isPush(request) && ++pushes > 0;
      assert.match(await ada("agentq wait --wait-timeout 0", 1), /--wait-timeout passed before/);
      assert.equal(pushes, 1);
      server.intercept = null;
      await ada("agentq wait");
      assert.deepEqual(titles(), ["One"]);
      assert.equal((await ada.json("show 1")).error.code, "ticket-unknown");
    },
  );
}

story("cancel leads an unsent task to abandon", async ({ ada, server, files }) => {
  server.intercept = FOR_AN_HOUR;
  await ada(`save One one; ${SUBMIT}`, 2);
  server.intercept = null;
  await ada(`${hintAfter("To give it up", await ada("agentq cancel t1", 2))}; agentq wait`);
  assert.deepEqual(files(), []);
});

story("a pause does not hold back a known refusal", async ({ ada, server }) => {
  await ada(`save One one.c; ${SUBMIT}; agentq land; agentq start`);
  server.intercept = FOR_AN_HOUR;
  await ada(`save Two two; ${SUBMIT}`, 2);
  assert.match(await ada("agentq wait", 1), /agentq reopen 0/);
});

for (const isCancelled of [false, true]) {
  story(
    `a throttled repair ${isCancelled ? "stays cancelled" : "lands with its stack"}`,
    async ({ ada, ben, server, titles }) => {
      await ada(`${BROKEN_STACK}; agentq land; agentq reopen 0; ${FIX}`);
      server.intercept = answer(429);
      await ada(SUBMIT, 2);
      server.intercept = null;
      if (isCancelled) await ben("agentq cancel 0");
      const text = await ada("agentq wait", isCancelled ? 1 : 0);
      if (isCancelled) await ada(`${hintAfter("To go on without it", text)}; agentq wait`);
      assert.deepEqual(titles(), isCancelled ? ["Two"] : ["One", "Two"]);
    },
  );
}

for (const isSaved of [false, true]) {
  story(
    `wait does not repeat a rejected ${isSaved ? "saved " : ""}push`,
    async ({ ada, origin, offline, files }) => {
      const hook = join(origin, "hooks", "pre-receive");
      writeFileSync(hook, "#!/bin/sh\necho >>pushes; echo Push cannot contain secrets; exit 1", {
        mode: 0o755,
      });
      if (isSaved) await offline(() => ada(`save One one; ${SUBMIT} --offline`));
      await ada(isSaved ? "agentq wait" : `save One one; ${SUBMIT}`, isSaved ? 1 : 2);
      const text = await ada("agentq wait", 1);
      assert.equal(readFileSync(join(origin, "pushes"), "utf8"), "\n");
      assert.doesNotMatch(text, /agentq (submit|flush)/);
      writeFileSync(hook, "#!/bin/sh\n");
      const next = await ada(
        `mv one clean; ${hintAfter("When you have edited", text)}; agentq wait`,
        1,
      );
      await ada(`${hintAfter("To queue that", next)}; agentq wait`);
      assert.deepEqual(files(), ["clean"]);
    },
  );
}
