/** When two tasks collide, the agent hears with whom. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { container, hintAfter, SUBMIT } from "../shared-tasks/steps.ts";
import { withWorld } from "../submit/world.ts";

const story = (name, body) => scenario(name, () => withWorld(body));

story("a refusal names the task that removed a function", async ({ ada, ben, server, titles }) => {
  const enter = container("job", `${server.url}/origin.git`);
  await ada("echo 'int strip(void) { return 0; }' > lib.c; agentq submit -m Library");
  await ben(enter);
  await ada("sed -i s/strip/trim/ lib.c; agentq submit -m Rename; save Other other; agentq submit");
  const use = "echo 'int strip(void); int use(void) { return strip(); }' > use.c";
  const text = await ben(`${enter}; ${use}; agentq submit -m Use`, 1);
  assert.match(text, /Meanwhile task 1 "Rename" removed strip from lib\.c\.\n/);
  const { results: [result] } = JSON.parse(await ben(`${enter}; agentq wait --json --quiet`, 1));
  const names = [{ name: "strip", how: "removed" }];
  assert.deepEqual(result.changedMeanwhile, [
    { path: "lib.c", how: "changed", task: 1, ticket: 1, title: "Rename", hasLanded: true, names },
  ]);
  await ben(`${enter}; ${result.command}; sed -i s/strip/trim/g use.c; agentq submit`);
  assert.equal(titles().at(-1), "Use");
});

story("a task that wait queues again is not reported as refused", async (world) => {
  const { ada, ben, titles } = world;
  await ada(`save First one; ${SUBMIT}`);
  const offer = await ben(`save Second one; ${SUBMIT}`);
  await ben(`save Above two; ${SUBMIT}`);
  await ben(`${hintAfter("To resolve", offer)}; sed -i '/^[<=>]/d' one`);
  // A resolution from the outbox leaves the task above it where it is, so that task is blocked.
  await world.offline(() => ben("agentq submit --offline --no-wait || true"));
  await ben("agentq flush");
  await ada("agentq land --max 4");
  const reminder = await ben("agentq sync");
  assert.doesNotMatch(reminder, /did not land/);
  const text = await ben(hintAfter('"Above" can be queued again', reminder));
  assert.match(text, /queued task 2 "Above" again/);
  assert.deepEqual(titles(), ["First", "Second", "Above"]);
});

for (const landed of [0, 2]) {
  story(
    `a stack above a resolution hears of its conflict, with ${landed} results`,
    async (world) => {
      const { ada, ben } = world;
      await ada("save Files one two; git push -q");
      await ben("git pull -q");
      await ada(`save First one; ${SUBMIT}; agentq start`);
      const offer = await ben(`save Second one; ${SUBMIT}`);
      await ada(`save Rival two; ${SUBMIT}`);
      await ben(`${hintAfter("To resolve", offer)}; echo both > one; ${SUBMIT}`);
      if (landed > 0) await ada(`agentq land --max ${landed}`);
      const text = await ben(`save Lower two; ${SUBMIT}`);
      assert.match(text, /conflicts in two with task 2 "Rival"/);
      await ben(`save Upper three; ${SUBMIT}`);
      assert.equal((await ada.json("status 5")).state, "queued");
      await ben(`${hintAfter("To resolve", text)}; echo both > two; ${SUBMIT}; agentq wait`);
      assert.equal(
        await ada("git fetch -q; git show origin/main:one origin/main:two"),
        "both\nboth\n",
      );
      assert.equal(world.titles().at(-1), "Upper");
    },
  );
}

story("a conflict above a resolution is refused only once that has landed", async (world) => {
  const { ada, ben, titles } = world;
  await ada("save Files one two; git push -q");
  await ben("git pull -q");
  await ada(`save First one; ${SUBMIT}; agentq start`);
  const offer = await ben(`save Second one; ${SUBMIT}`);
  await ada(`save Rival two; ${SUBMIT}`);
  await ben(`${hintAfter("To resolve", offer)}; echo both > one; ${SUBMIT}`);
  await ada("agentq land --max 3");
  assert.deepEqual(titles().slice(-2), ["First", "Rival"]);
  await ben(`save Above two; ${SUBMIT}`);
  assert.equal((await ada.json("status 4")).state, "queued");

  const refusal = await ben("agentq wait", 1);
  assert.equal(titles().at(-1), "Second");
  await ben(hintAfter("Before you repair", refusal));
  assert.equal(await ben("git diff --name-only --diff-filter=U"), "two\n");
  await ben("echo both > two; agentq submit");
  assert.equal(await ada("git fetch -q; git show origin/main:one origin/main:two"), "both\nboth\n");
});

story("the gate's findings in a lower task are accepted by the printed steps", async (world) => {
  const { ada, ben, titles } = world;
  await ada("save Files one; git push -q");
  await ben("git pull -q");
  await ada("save First one; agentq submit; agentq pause");
  await ben(`save Lower one; ${SUBMIT}; save Upper two; ${SUBMIT}; agentq resume`);
  await ben("agentq wait", 1);
  await ben(`agentq reopen 1; echo Lower > one; ${SUBMIT}`, 1);
  const refusal = await ben("agentq wait", 1);
  await ben(
    `${hintAfter("or use --accept", refusal)}; ${hintAfter("If this is intended", refusal)}`,
  );
  await ben("agentq wait");
  assert.deepEqual(titles().slice(-2), ["Lower", "Upper"]);
});

story("a change that undoes a landing by hand is asked to confirm that", async ({ ada, files }) => {
  await ada("echo 'int bug;' > bug.c; agentq submit -m Bug");
  const text = await ada("rm bug.c; echo note > note; agentq submit -m Tidy", 1);
  assert.match(text, /This change undoes the work of ticket 0/);
  await ada(hintAfter("If this is intended", text));
  assert.deepEqual(files(), ["note"]);
});

story("reopen names the generated files among the conflicts", async ({ ada, ben }) => {
  const rule = '"regenerate": [{"paths": ["/copy"], "run": "cp one copy"}]';
  await ada(`sed -i '1s|{|{${rule},|' agentq.json; save Files one copy; git push -q`);
  await ben("git pull -q");
  await ada("save First one copy; agentq submit");
  await ben("save Second one copy; agentq submit", 1);
  const text = await ben("agentq reopen 1");
  assert.match(text, /Do not edit copy: `agentq commit` regenerates it with `cp one copy`/);
  await ben("sed -i '/^[<=>]/d' one; agentq commit; cmp one copy");
  await ben(`${hintAfter("Then run", text)}; agentq wait`);
});
