/** A task is not asked again about what its parent has settled. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "../submit/world.ts";

const SUBMIT = "agentq submit --no-wait";
const acceptIn = (text: string): string => /run: (agentq submit .*--accept .*)/.exec(text)[1];

test("a line that the parent drops on purpose does not stop the task above", () =>
  withWorld(async ({ ada, titles }) => {
    await ada(`save Pear list; ${SUBMIT}; echo Plum >> list; ${SUBMIT} -m Plum`);
    await ada(`save Quince other; ${SUBMIT}; agentq reopen t1; echo extra >> list; ${SUBMIT}`);
    const refused = await ada(`agentq reopen t2; printf 'Pear\\nPlum\\n' > list; ${SUBMIT}`, 1);
    await ada(`${acceptIn(refused)}; agentq wait`);
    assert.deepEqual(titles(), ["Pear", "Plum", "Quince"]);
  }));

test("a file that the parent publishes on purpose does not stop the task above", () =>
  withWorld(async ({ ada, titles }) => {
    const refused = await ada(
      `mkdir -p node_modules/a; save Patch node_modules/a/index.js; ${SUBMIT}`,
      1,
    );
    await ada(`${acceptIn(refused)}; save Next next; ${SUBMIT}; agentq wait`);
    assert.deepEqual(titles(), ["Patch", "Next"]);
  }));
