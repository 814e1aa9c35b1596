/** What 0.5 noted in the state directory still counts, as tasks. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { releasedBinary } from "../../helpers/released.ts";
import { withWorld } from "../submit/world.ts";

const old = releasedBinary("0.5.0");
const SETTINGS =
  `echo '{"requires": "0.5", "method": "squash"}' > agentq.json; save Settings list; git push`;

test("a refused task is asked about, and one that was discarded does not come back", () =>
  withWorld(async ({ ada }) => {
    await ada(
      `${SETTINGS}; save Gone gone; ${old} submit --verify-cmd false || ${old} sync --discard`,
    );
    await ada(`save Refused refused; ${old} submit --verify-cmd false`, 1);
    assert.match(
      await ada("save Next next; agentq submit", 1),
      /task 1 "Refused" was refused/,
    );
    assert.equal(
      await ada("git for-each-ref --format='%(subject)' refs/agentq-tasks"),
      "Refused\n",
    );
  }));

test("the gate judges the rebase of a conflict", () =>
  withWorld(async ({ ada, ben }) => {
    await ada(`${SETTINGS}; echo ours >> list; save Ours`);
    await ben("git pull; echo theirs >> list; save Theirs; git push");
    await ada(`${old} submit || git merge --abort; git rebase -X theirs origin/main`);
    assert.match(await ada("agentq submit", 1), /theirs[^]*--accept/);
  }));

test("a rebased stack of waiting tickets is queued again, with its flags", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ada(
      `${SETTINGS}; save One one; ${old} submit --no-wait --title First; save Two two; ${old} submit --no-wait`,
    );
    await ben("git pull; save Theirs theirs; git push");
    await ada("git pull --rebase");
    assert.equal((await ada.json("submit")).ticket, 3);
    assert.deepEqual(titles().slice(2), ["First", "Two"]);
  }));
