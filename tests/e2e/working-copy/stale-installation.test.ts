/** A command that brings another lock file into a worktree with an installation says to install again. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "../submit/world.ts";

const LOCK = "web/package-lock.json";
const WARNING =
  `${LOCK} changed. Install the dependencies again before you build or test in this worktree.`;
const count = (text) => text.split(WARNING).length - 1;

/** Only Ada has an installation. `changeLock` is Ben's push of a new lock file. */
const withInstallation = (body) =>
  withWorld(async (world) => {
    const { ada, ben } = world;
    await ben(`mkdir web; echo node_modules >> .gitignore; save Lock ${LOCK}; git push -q`);
    await ada("git pull -q; mkdir web/node_modules; touch web/node_modules/installed");
    let version = 0;
    const changeLock = () => ben(`git pull -q; save v${++version} ${LOCK}; git push -q`);
    await body({ ...world, changeLock });
  });

test("each command that brings a lock file warns once, also in its document", () =>
  withInstallation(async ({ ada, changeLock }) => {
    let files = 0;
    const commit = () => ada(`save Work file${++files}`);
    const commands = {
      sync: async () => {},
      start: async () => {},
      submit: commit,
      wait: () => commit().then(() => ada("agentq submit --no-wait")),
    };
    for (const [command, prepare] of Object.entries(commands)) {
      await prepare().then(changeLock);
      assert.equal(count(await ada(`agentq ${command}`)), 1, command);
      await prepare().then(changeLock);
      assert.deepEqual((await ada.json(command)).warnings, [WARNING], command);
    }
  }));

test("the result of a ticket that another machine has landed has the warning", () =>
  withInstallation(async ({ ada, ben, changeLock }) => {
    await ada("save Work file; agentq submit --no-wait");
    await changeLock();
    await ben("agentq land");
    assert.deepEqual((await ada.json("wait 0")).warnings, [WARNING]);
  }));

test("reopen and abandon warn when they replace the lock file", () =>
  withInstallation(async ({ ada, changeLock }) => {
    await ada("save Broken main.c; agentq submit", 1);
    await changeLock();
    assert.deepEqual((await ada.json("reopen 0")).warnings, [WARNING]);
    await ada(`save Mine ${LOCK}`);
    assert.ok((await ada.json("abandon 0")).warnings.includes(WARNING));
  }));

test("an agent's own lock file, other files and a clone without an installation get no warning", () =>
  withInstallation(async ({ ada, ben }) => {
    await ben("save Other other; git push -q");
    assert.equal(count(await ada(`save Mine ${LOCK}; agentq submit; test -e other`)), 0);
    assert.equal(count(await ben(`agentq sync; grep Mine ${LOCK}`)), 0);
    await ben("save More more; git push -q");
    assert.equal(count(await ada(`echo edited > ${LOCK}; agentq sync; test -e more`)), 0);
  }));
