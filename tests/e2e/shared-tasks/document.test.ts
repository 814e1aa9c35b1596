/** One document says what became of a task, in every clone and without one. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { scenario, until } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { FIX, SUBMIT } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));
const documentsIn = (text) =>
  text.split("\n").filter((line) => /^\{.*\}$/.test(line)).map((line) => JSON.parse(line));
const statesIn = (text) => documentsIn(text).map(({ number, state }) => `${number} ${state}`);

story(
  "a task's document follows it through a repair and a revert",
  async ({ ada, ben, server, origin }) => {
    const url = `${server.url}/origin.git`;
    await ada("echo 1 > one.c; agentq submit -m 'One\n\nThe whole job.' --key job", 1);
    const failed = await ben.json("status --key job");
    assert.deepEqual([failed.state, failed.needs, failed.message], [
      "failed",
      "repair",
      "One\n\nThe whole job.",
    ]);
    // A list of tasks leaves the feedback out.
    const { feedback, ...listed } = failed;
    assert.match(feedback, /one\.c:1:1: error/);
    assert.deepEqual((await ada.json("status")).open, [listed]);
    for (const words of ["status 7", "status --key other", "wait --key other"]) {
      assert.equal((await ben.json(words)).error.code, "task-unknown");
    }

    await ben(`${failed.command}; ${FIX}; ${SUBMIT}`);
    assert.equal((await ada.json("wait --key job")).outcome, "landed");
    const landed = await ada.json("status 1");
    assert.deepEqual(
      [landed.number, landed.landed, landed.message, landed.tickets.map(({ state }) => state)],
      [0, git(origin, "rev-parse", "main"), failed.message, ["failed", "landed"]],
    );
    assert.deepEqual((await ben.json("show 0")).taskStatus, { ...landed, onBranch: null });

    await ben("agentq revert 0 -m 'Too slow'");
    const [reverted] = documentsIn(await ada(`cd; agentq status 0 --json --remote ${url}`));
    assert.deepEqual([reverted.state, reverted.ended.by, reverted.ended.reason], [
      "reverted",
      "ben",
      "Too slow",
    ]);
    const text = await ada(
      `cd; agentq clone ${url} new --depth 1; cd new; agentq wait --key job`,
      1,
    );
    await ada(`cd ~/new; ${/land it again, run (.*)/.exec(text)[1]}`);
    assert.deepEqual(statesIn(await ben("agentq log --tasks --json")), [
      "3 landed",
      "2 reverted",
      "0 landed",
    ]);
  },
);

story(
  "log --tasks --follow starts with the period, and prints each change once",
  async ({ ada, ben }) => {
    await ada("save Zero zero; agentq submit");
    const { child, done } = ben.start("exec agentq log --tasks --follow --since 1h --json");
    let text = "";
    child.stdout.on("data", (chunk) => text += chunk);
    const steps = [
      ["true", "0 landed"],
      [`save One one.c; ${SUBMIT}`, "1 queued"],
      ["agentq land", "1 failed"],
      ["agentq reopen 1", "1 reopened"],
      ["agentq cancel 1 --reason Obsolete", "1 cancelled"],
      ["agentq start; agentq revert 0 --no-wait", "2 queued"],
      ["agentq land", "0 reverted", "2 landed"],
    ];
    try {
      for (const [script, ...states] of steps) {
        await ada(script);
        await until(states.at(-1), () => statesIn(text).includes(states.at(-1)));
      }
    } finally {
      child.kill();
      await done;
    }
    assert.deepEqual(statesIn(text), steps.flatMap((step) => step.slice(1)));
    assert.equal(documentsIn(text)[4].ended.reason, "Obsolete");
    assert.deepEqual(statesIn(await ben("agentq log --tasks --since 0s --json")), []);
  },
);
