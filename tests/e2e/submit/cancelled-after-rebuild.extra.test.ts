/** A rebuild gives the commits of a waiting ticket new ids. If that ticket is cancelled later, they still do not land. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { inTurn } from "../../helpers/size.ts";
import { withWorld } from "./world.ts";

/** Ticket 1 waits with "Release". Ada has rebuilt it and her next task, which `hasConflict` makes one commit. */
async function rebuild({ ada, ben }, hasConflict) {
  await ada(`save Old old; agentq submit
    save Draft draft; git tag draft
    save Release version notes; agentq submit --no-wait
    save Grammar docs`);
  await ben(`git pull; save Theirs ${hasConflict ? "version" : "other"}; git push`);
  await ada("agentq sync --set-aside draft", Number(hasConflict));
  if (hasConflict) await ada("printf 'Theirs\\nRelease\\n' > version; agentq commit");
}

/** Cancels ticket 1, and returns the commands in the refusal of ticket 2. */
async function cancelAndLand({ ada, ben, files }) {
  await ada("agentq cancel 1");
  await ben("agentq land");
  const { reason, report } = await ada.json("wait 2");
  assert.equal(reason, "contains a cancelled ticket");
  // A lander that lacks the commit knows only the title of its task.
  assert.match(report, /"Release" of cancelled ticket 1 \(|\w{12} of cancelled ticket 1 "Draft"/);
  assert.ok(!files().includes("notes"));
  const [reopen, setAside, include] = [...report.matchAll(/run: (.*)/g)].map(([, command]) =>
    command
  );
  return { reopen, setAside, include };
}

const releaseFiles = (ada) => ada("git grep -l Release origin/main || true");

const KINDS = ["combined", "rebuilt"];

for (const kind of inTurn(0, KINDS)) {
  test(`a ${kind} copy of a ticket that is cancelled later can be set aside`, () =>
    withWorld(async (world) => {
      const { ada, titles } = world;
      await rebuild(world, kind === "combined");
      await ada("agentq submit --no-wait");
      const { setAside } = await cancelAndLand(world);
      assert.equal((await ada.json("submit")).error.code, "earlier-work");
      await ada(setAside);
      assert.deepEqual([titles().at(-1), await releaseFiles(ada)], ["Grammar", ""]);
    }));
}

for (const kind of inTurn(1, KINDS)) {
  test(`the task above a ${kind} copy can be reopened without it`, () =>
    withWorld(async (world) => {
      const { ada, titles } = world;
      await rebuild(world, kind === "combined");
      await ada("agentq submit --no-wait");
      await ada(`${(await cancelAndLand(world)).reopen}; agentq submit`);
      assert.deepEqual([titles().at(-1), await releaseFiles(ada)], ["Grammar", ""]);
    }));
}

for (const kind of inTurn(2, KINDS)) {
  test(`a ${kind} copy is recognized after an amend and a flush, and can be included`, () =>
    withWorld(async (world) => {
      const { ada, files, offline } = world;
      await rebuild(world, kind === "combined");
      await ada("echo More > more; git add more; git commit --amend --no-edit");
      await offline(() => ada("agentq submit --offline --no-wait"));
      await ada("agentq flush");
      await ada((await cancelAndLand(world)).include);
      assert.deepEqual(
        files().filter((file) => file !== "other"),
        ["docs", "more", "notes", "old", "version"],
      );
    }));
}

test("an urgent change that leaves the rebuilt ticket behind does not depend on it", () =>
  withWorld(async (world) => {
    const { ada, files } = world;
    await rebuild(world, false);
    await ada("agentq submit --urgent --no-wait; agentq cancel 1; agentq wait 2");
    assert.deepEqual(files(), ["docs", "old", "other"]);
  }));
