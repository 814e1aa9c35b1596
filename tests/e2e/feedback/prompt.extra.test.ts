/** What needs no check is answered before the ticket's turn. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "../submit/world.ts";

const PROTECT = `sed -i '0,/{/s//{ "protect": ["rules"],/' agentq.json; agentq submit -m Protect`;

test("submit answers a conflict and then the gate, while another ticket waits", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ben("save Login list; agentq submit; save Slow slow; agentq submit --no-wait");
    const conflict = await ada("save Visits list; agentq submit --no-wait", 1);
    assert.match(conflict, /merge refused/);
    assert.equal(await ada("git status --short"), "AA list\n");

    await ada("echo Visits > list; agentq commit");
    const { ticket, reason, files } = await ada.json("submit");
    assert.deepEqual([ticket, reason, files], [3, "a merge on the branch was refused", ["list"]]);
    assert.deepEqual(titles(), ["Login"]);

    await ada("echo Login >> list; agentq submit -m Visits");
    assert.deepEqual(titles(), ["Login", "Slow", "Visits"]);
  }));

test("a protected path is refused at once, but not in a ticket that only builds on an allowed change", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ben(PROTECT);
    await ada("save Forbidden rules");
    assert.equal((await ada.json("submit --no-wait")).reason, "protected path changed");
    await ben("save Allowed rules; agentq submit --no-wait --allow-protected");
    await ben("save Next next; agentq submit --no-wait; agentq land");
    assert.deepEqual(titles(), ["Protect", "Allowed", "Next"]);
  }));

test("wait answers a ticket that a direct push has doomed", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ben("save Slow slow; agentq submit --no-wait");
    await ada("save Visits list; agentq submit --no-wait");
    await ben("git checkout -qb other origin/main; save Login list; git push origin HEAD:main");
    assert.match(await ada("agentq wait 1", 1), /merge refused/);
    assert.deepEqual(titles(), ["Login"]);
  }));

test("a conflict with a landing that is about to be reverted is no refusal", () =>
  withWorld(async ({ ada, ben }) => {
    await ben("save Login list; agentq submit; agentq revert 0 --no-wait");
    await ada("save Visits list; agentq submit --no-wait; agentq wait 2");
  }));
