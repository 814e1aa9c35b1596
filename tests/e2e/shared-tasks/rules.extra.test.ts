/** Who may do what to a task that the origin knows. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { isPush, withWorld } from "../submit/world.ts";
import { BROKEN_STACK, FIX, hintAfter, needsIn, SUBMIT } from "./steps.ts";

scenario(
  "a cancel that crosses the push of a repair still holds",
  () =>
    withWorld(async ({ ada, ben, server, titles }) => {
      await ada("save One one.c; agentq submit", 1);
      await ada(`agentq reopen 0; ${FIX}`);
      server.intercept = async (exchange) => {
        if (!isPush(exchange)) return false;
        server.intercept = null;
        await ben("agentq cancel 0 --reason 'Not needed'");
        return false;
      };
      assert.match(await ada(SUBMIT, 1), /Not needed/);
      await ben("agentq wait --all");
      assert.deepEqual(titles(), []);
    }),
);

for (const moment of ["before", "during"]) {
  scenario(
    `a cancel ${moment} the push of a repair holds for a task that has a resolution`,
    () =>
      withWorld(async ({ ada, ben, server, titles }) => {
        await ben(`save Ahead list; ${SUBMIT}`);
        await ada(`save Below below; ${SUBMIT}; save Above list; ${SUBMIT}`);
        await ada(`agentq reopen 2 --with 0; printf 'Ahead\\nAbove\\n' > list; ${SUBMIT}`);
        await ben("agentq land --max 1; agentq cancel 1; agentq land");
        await ada("agentq wait 1 || agentq reopen 2");
        const cancel = () => ben("agentq cancel 2 --reason 'Not needed'");
        if (moment === "before") await cancel();
        server.intercept = async (exchange) => {
          if (!isPush(exchange)) return false;
          server.intercept = null;
          if (moment === "during") await cancel();
          return false;
        };
        assert.match(await ada(SUBMIT, 1), /Not needed/);
        await ben("agentq wait --all");
        assert.deepEqual(titles(), ["Ahead"]);
      }),
  );
}

scenario(
  "a saved repair is not delivered after another clone's",
  () =>
    withWorld(async ({ ada, ben, offline, files }) => {
      await ada("save One one.c; agentq submit", 1);
      await offline(() => ada(`${FIX}; touch adas; ${SUBMIT} -m One --offline`));
      await ben(`agentq reopen 0; ${FIX}; agentq submit`);
      const kept = await ada("agentq flush", 2);
      await ada(`${hintAfter("First withdraw", kept)}; agentq wait`);
      assert.deepEqual(files(), ["one.c"]);
    }),
);

scenario(
  "an author has the first turn, a waiting ticket stays, and three take-overs call for a person",
  () =>
    withWorld(async ({ ada, ben }) => {
      await ada("save One one.c; agentq submit --background --no-detach");
      assert.match(await ben("agentq reopen 0", 1), /can still land/);
      await ben("agentq land; agentq reopen --next", 3);
      await ben("agentq wait --all --wait-timeout 0", 3);
      await ben(
        "for task in 0 0 0; do agentq reopen $task; agentq reopen --abort; done; agentq wait",
      );
      assert.deepEqual(await needsIn(ada), ["0 person"]);
      await ben("agentq reopen --next", 1);
    }),
);

scenario(
  "approve and land queue the tasks that need no replay",
  () =>
    withWorld(async ({ ada, ben, titles }) => {
      await ada(
        `sed -i 's|"method"|"review": ["/schema"], &|' agentq.json; git commit -qam Review; git push -q`,
      );
      await ada(
        `agentq pause; for name in schema two three; do save $name $name; ${SUBMIT}; done; agentq resume`,
      );
      await ben("agentq land");
      assert.deepEqual(await needsIn(ben), ["0 approval", "1 parent", "2 parent"]);
      assert.match(await ben("agentq approve 0 --yes"), /queued task 1 "two" again/);
      await ben("agentq land");
      assert.deepEqual(titles(), ["Review", "schema", "two", "three"]);
      await ada("agentq wait");
    }),
);

scenario(
  "a renamed remote, a new URL and damaged records change no answer",
  () =>
    withWorld(async ({ ada, origin, server, titles }) => {
      await ada(`${BROKEN_STACK}; agentq land`);
      const { tasks } = await ada.json("status");
      await ada(
        `ln -s ${origin} ${origin}2; git remote rename origin up; git config agentq.remote up`,
      );
      await ada(`git remote set-url up ${server.url}/origin.git2`);
      assert.deepEqual((await ada.json("status")).tasks, tasks);
      assert.match(await ada("agentq wait", 1), /verify command failed/);
      await ada("truncate -s 50 .git/agentq-tasks/t1.json; rm .git/agentq-tasks/t2.json");
      assert.deepEqual((await ada.json("status")).tasks, tasks);
      await ada(`agentq reopen 0; ${FIX}; agentq submit`);
      assert.deepEqual(titles(), ["One", "Two"]);
    }),
);

scenario(
  "a task stays with its worktree, and not with that worktree's name",
  () =>
    withWorld(async ({ ada }) => {
      const ADD = "git worktree add -q --detach ~/x origin/main; cd ~/x";
      await ada(`${ADD}; save One one.c; agentq submit`, 1);
      await ada("agentq reopen 0; cd ~/x; agentq wait --wait-timeout 0", 3);
      await ada("agentq reopen --abort; agentq wait");
      await ada("cd ~/x; agentq wait", 1);
      await ada(`git worktree remove ~/x; ${ADD}; agentq wait; save Two two; ${SUBMIT}`);
      assert.match(await ada("git worktree remove ~/x; agentq wait"), /landed/);
    }),
);

scenario("MCP takes a task over", () =>
  withWorld(async ({ ada, ben }) => {
    await ada(`${BROKEN_STACK}; agentq land`);
    const { child, done } = ben.start("agentq mcp");
    const send = (id, method, params) =>
      child.stdin.write(`${JSON.stringify({ jsonrpc: "2.0", id, method, params })}\n`);
    child.stdout.on("data", (chunk) => String(chunk).includes('"id":2') && child.stdin.end());
    send(1, "initialize", {
      protocolVersion: "2025-06-18",
      capabilities: {},
      clientInfo: { name: "test", version: "1" },
    });
    send(2, "tools/call", { name: "reopen", arguments: { next: true } });
    const { result } = JSON.parse((await done).stdout.trimEnd().split("\n").at(-1));
    const { outcome, number, refusal } = JSON.parse(result.content[0].text);
    assert.deepEqual([outcome, number, refusal.reason], ["reopened", 0, "verify command failed"]);
  }));

scenario(
  "wait --all offers a repair when its time is up",
  () =>
    withWorld(async ({ ada, ben }) => {
      await ada(`save One one.c; ${SUBMIT}; agentq land; agentq pause`);
      await ben(`save Two two; ${SUBMIT}`);
      const output = await ben("agentq wait --all --wait-timeout 0", 3);
      assert.match(await ben(hintAfter("To repair a task meanwhile", output)), /reopened task 0/);
    }),
);
