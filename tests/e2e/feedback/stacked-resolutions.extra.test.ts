/** What becomes of a resolution when the tasks below and above it move. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { withWorld } from "../submit/world.ts";

const SUBMIT = "agentq submit --no-wait";
const BREAK = "echo broken > broken.c";
const keepBoth = (file = "list"): string => `sed -i '/^[<=>|]/d' ${file}; sort -uo ${file} ${file}`;
const RESOLVE = `${keepBoth()}; ${SUBMIT}`;
const offerIn = (text: string): string =>
  /run (agentq reopen \d+ --with \d+.*)/.exec(text)?.[1] ?? assert.fail(text);
const show = (origin: string, ...files: string[]): string[] =>
  files.flatMap((file) => git(origin, "show", `main:${file}`).split("\n"));

/** Ada's upper task has resolved its conflict with Ben's task 0. Her lower one is task 1. */
function withResolvedUpper(body, first = "true") {
  return withWorld(async (world) => {
    const { ada, ben } = world;
    await ben(`${first}; save Login list; ${SUBMIT}`);
    const told = await ada(`save Lower lower; ${SUBMIT}; save Visits list; ${SUBMIT}`);
    await ada(`${offerIn(told)}; ${RESOLVE}`);
    await body(world);
  });
}
const REPAIR = `agentq reopen 1; echo Repaired > lower; ${SUBMIT}`;

test("a resolution moves with its task, and stays ahead of the task above", () =>
  withResolvedUpper(async ({ ada, ben, origin, titles }) => {
    const told = await ada(`save Top top; ${SUBMIT}; ${REPAIR}`);
    assert.match(told, /kept the resolution of task 2 with task 0/);
    assert.equal(await ada("cat list lower top"), "Visits\nRepaired\nTop\n");
    await ben("agentq land");
    assert.deepEqual(titles(), ["Login", "Lower", "Visits", "Top"]);
    assert.deepEqual(show(origin, "list", "lower"), ["Login", "Visits", "Repaired"]);
    await ada("agentq wait");
  }));

test("a moved resolution brings nothing of a rival that fails", () =>
  withResolvedUpper(async ({ ada, origin, titles, files }) => {
    assert.match(await ada(REPAIR.replace(" --no-wait", "")), /kept the resolution/);
    await ada("agentq wait");
    assert.deepEqual([titles(), files()], [["Lower", "Visits"], ["list", "lower"]]);
    assert.deepEqual(show(origin, "list", "lower"), ["Visits", "Repaired"]);
  }, BREAK));

test("the resolutions with two rivals both move", () =>
  withWorld(async ({ ada, ben, origin, titles }) => {
    await ben(
      `save Login list; ${SUBMIT}; git checkout -qb b origin/main; save Menu menu; ${SUBMIT}`,
    );
    const told = await ada(`save Lower lower; ${SUBMIT}; save Visits list menu; ${SUBMIT}`);
    const next = await ada(`${offerIn(told)}; ${keepBoth("menu")}; ${RESOLVE}`);
    await ada(`${offerIn(next)}; ${keepBoth("menu")}; ${RESOLVE}`);
    await ada(`agentq reopen 2; echo Repaired > lower; ${SUBMIT}; agentq wait`);
    assert.deepEqual(titles(), ["Login", "Menu", "Lower", "Visits"]);
    assert.equal(show(origin, "list", "menu", "lower").join(), "Login,Visits,Menu,Visits,Repaired");
  }));

/** As above, but both have edited lines of an old file. */
function withResolvedEdit(body) {
  return withWorld(async (world) => {
    const { ada, ben } = world;
    await ben("seq 9 > list; git add list; git commit -qm List; git push -q");
    await ben(`sed -i '2,5s/$/ ben/' list; ${SUBMIT} -m Login`);
    const told = await ada(
      `git pull -q; save Lower lower; ${SUBMIT}; sed -i '2s/$/ ada/' list; ${SUBMIT} -m Visits`,
    );
    await ada(`${offerIn(told)}; ${resolveEdit("list")}`);
    await body(world);
  });
}
const resolveEdit = (file: string): string =>
  `git show MERGE_HEAD:list | sed '2s/$/ ada/' > ${file}; ${SUBMIT}`;
const BOTH_EDITS = "1,2 ben ada,3 ben,4 ben,5 ben,6,7,8";

test("a moved resolution has the repair's other edits of the same file", () =>
  withResolvedEdit(async ({ ada, origin }) => {
    await ada(`agentq reopen 1; sed -i s/9/nine/ list; ${SUBMIT}`);
    await ada("agentq wait");
    assert.equal(show(origin, "list").join(), `${BOTH_EDITS},nine`);
  }));

test("a resolution follows a file that the repair below has renamed", () =>
  withResolvedEdit(async ({ ada, origin }) => {
    assert.match(await ada(`agentq reopen 1; git mv list rows; ${SUBMIT}`), /kept the resolution/);
    await ada("agentq wait");
    assert.equal(show(origin, "rows").join(), `${BOTH_EDITS},9`);
  }));

test("a conflict that the repair has brought is offered to the repaired task", () =>
  withResolvedEdit(async ({ ada }) => {
    const asked = await ada(`agentq reopen 1; sed -i s/5/five/ list; ${SUBMIT}`);
    assert.match(asked, /was not kept, because the work below it conflicts with task 0 too/);
    assert.equal(offerIn(asked), "agentq reopen 1 --with 0");
  }));

/** Ada resolves the lowest of her three tasks. */
function withResolvedLower(body, first = "true") {
  return withWorld(async (world) => {
    const { ada, ben } = world;
    await ben(`${first}; save Login list; ${SUBMIT}`);
    const told = await ada(`save Visits list; ${SUBMIT}`);
    await ada(`save Upper upper; ${SUBMIT}; save Top top; ${SUBMIT}; ${offerIn(told)}; ${RESOLVE}`);
    await body(world);
  });
}

test("the tasks above a resolution share its check", () =>
  withResolvedLower(async ({ ada, ben, titles }) => {
    await ben(
      `printf '#!/bin/sh\\necho >> %s/builds; exec /usr/bin/cc "$@"' ~ > ~/cc; chmod +x ~/cc`,
    );
    await ben("agentq land");
    assert.deepEqual(titles(), ["Login", "Visits", "Upper", "Top"]);
    assert.equal(await ben("wc -l < ~/builds"), "1\n");
    assert.equal(
      await ada("agentq wait >/dev/null 2>&1; cat list upper top"),
      "Login\nVisits\nUpper\nTop\n",
    );
  }));

test("they land once and whole if the rival fails", () =>
  withResolvedLower(async ({ ada, origin, titles, files }) => {
    assert.equal((await ada.json("status")).tickets.at(-1).ticket, 6);
    await ada("agentq wait; agentq wait 2");
    assert.deepEqual([titles(), files()], [["Visits", "Upper", "Top"], ["list", "top", "upper"]]);
    assert.deepEqual(show(origin, "list"), ["Visits"]);
  }, BREAK));

test("a submit that waits for the upper task follows it behind the resolution", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ben(`save Login list; ${SUBMIT}; agentq pause`);
    await ada(`save Visits list; ${SUBMIT}; save Upper upper`);
    const { child, done } = ada.start("agentq submit");
    await new Promise((resolve) =>
      child.stderr.on("data", (text) => /queued/.test(text) && resolve(null))
    );
    await ada(`agentq reopen 1 --with 0; ${RESOLVE}; agentq resume`);
    const { status, text } = await done;
    assert.equal(status, 0, text);
    assert.deepEqual(titles(), ["Login", "Visits", "Upper"]);
  }));

test("a task above a resolution keeps its own resolution", () =>
  withWorld(async ({ ada, ben, origin, titles }) => {
    await ben(
      `save Login list; ${SUBMIT}; git checkout -qb b origin/main; save Menu menu; ${SUBMIT}`,
    );
    const told = await ada(`save Visits list; ${SUBMIT}; save Upper menu; ${SUBMIT}`);
    await ada(`agentq reopen 3 --with 1; ${keepBoth("menu")}; ${SUBMIT}`);
    await ada(`${offerIn(told)}; ${RESOLVE}`);
    await ben("agentq land");
    assert.deepEqual(titles(), ["Login", "Menu", "Visits", "Upper"]);
    assert.equal(show(origin, "list", "menu").join(), "Login,Visits,Menu,Upper");
    await ada("agentq wait");
  }));

test("a second rival is offered to a task whose parent has landed by a resolution", () =>
  withWorld(async ({ ada, ben, origin }) => {
    await ben(`save Login list; ${SUBMIT}; save Menu menu; ${SUBMIT}`);
    const told = await ada(`save Visits list; ${SUBMIT}; save Upper menu; ${SUBMIT}`);
    await ada(`${offerIn(told)}; ${RESOLVE}`);
    await ben("agentq land --max 2; agentq sync");
    await ada("agentq wait || agentq wait", 1);
    await ben(`echo Second >> menu; ${SUBMIT} -m Second`);
    const heard = await ada(`agentq reopen 3; ${keepBoth("menu")}; ${SUBMIT}`);
    await ada(`${offerIn(heard)}; ${keepBoth("menu")}; ${SUBMIT}; agentq wait`);
    assert.deepEqual(show(origin, "menu"), ["Menu", "Second", "Upper"]);
  }));
