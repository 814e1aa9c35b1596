/** Every command gives the same step for a refusal, and that step works as it is printed. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { same, stepsOf } from "../harness/next-step.ts";
import { container, FIX, hintAfter, SUBMIT } from "../shared-tasks/steps.ts";
import { withWorld } from "../submit/world.ts";

const setting = (text) =>
  `sed -i 's|"mergeByName": true|&, ${text}|' agentq.json; save Settings; git push -q`;
const NUMBERS = "seq 100 120 > list; save Numbers; git push -q";

const stepsIn = (agent, refusal) => stepsOf(agent.ask, refusal);

/** Ada runs `before`, Ben `rival`, and Ada `work` and then `call`. After the step, she runs `then`. */
const REFUSALS = {
  "verify command failed": { work: "save One one.c", step: "reopen 0", then: FIX },
  "verify timed out": {
    work: "save One one slow",
    call: "submit --verify-cmd 'test ! -e slow || sleep 60' --verify-timeout 1",
    step: "reopen 0",
    then: "rm slow; agentq submit --verify-timeout 60",
  },
  "merge refused": {
    rival: "save Rival one; git push -q",
    work: "save One one",
    step: "reopen 0",
    then: "sed -i '/^[<=>]/d' one",
  },
  "a merge on the branch was refused": {
    before: NUMBERS,
    rival: "echo rival >> list; save Rival; git push -q",
    work: "save One one; git pull -q --no-rebase -s ours",
    step: "reopen 0",
    then: "echo rival >> list",
  },
  "protected path changed": {
    before: setting('"protect": ["/Makefile"]'),
    work: "echo >> Makefile; save One one",
    step: "reopen 0",
    stranger: null,
    then: "git checkout origin/main Makefile",
  },
  "blocked by another task": {
    work: `save One one.c; ${SUBMIT}; save Two two`,
    step: "reopen 0",
    stranger: "status 0",
    then: FIX,
  },
};

for (const [reason, row] of Object.entries(REFUSALS)) {
  const { before, rival, work, call = "submit", step, stranger = step, then } = row;
  test(`after "${reason}", the step is ${step}`, () =>
    withWorld(async ({ ada, ben, titles }) => {
      if (before) await ada(before);
      if (rival) await ben(`git pull -q; ${rival}`);
      await ada(work);
      const result = await ada.json(call);
      const command = `agentq ${step}`;
      assert.deepEqual([result.reason, result.command], [reason, command]);
      assert.deepEqual(await stepsIn(ada, result), same(command));
      assert.equal((await ada.json("wait")).command, command);
      const forBen = stranger ? same(`agentq ${stranger}`) : same(undefined, "agentq show 0");
      assert.deepEqual(await stepsIn(ben, result), forBen);

      await ada(
        `${command}; ${then}; ${then.includes("agentq") ? "" : "agentq submit;"} agentq wait`,
      );
      assert.ok(titles().includes("One"));
      assert.doesNotMatch(
        await ada(`agentq log --json; agentq show ${result.ticket}`),
        /agentq reopen/,
      );
    }));
}

test("a task above a reopened one waits for the repair, and the squash has its title once", () =>
  withWorld(async ({ ada, ben, titles, origin }) => {
    await ada(`save One one.c; ${SUBMIT}; save Two two; ${SUBMIT}; agentq reopen 0`);
    const text = await ben("save Other other; agentq submit; agentq show 1");
    assert.match(text, /blocked while task 0 is repaired/);
    assert.doesNotMatch(text, /cancelled ticket|--revive/);
    assert.deepEqual(await stepsIn(ada, { number: 1, ticket: 1 }), same("agentq reopen 0"));
    await ada(`agentq reopen 0; ${FIX}; agentq submit; agentq wait`);
    assert.deepEqual(titles(), ["Other", "One", "Two"]);
    assert.match(git(origin, "log", "-1", "--format=%B", "main~"), /^One\n\nAgentq-Ticket/);
  }));

test("a task above one that somebody cancelled lands without it", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ada(`save One one; ${SUBMIT}; save Two two; ${SUBMIT}`);
    await ben("agentq cancel 0; agentq land");
    const [task, command] = [{ number: 1, ticket: 1 }, "agentq abandon 0 --keep-above"];
    assert.deepEqual(await stepsIn(ben, task), same("agentq reopen 1"));
    assert.deepEqual(await stepsIn(ada, task), same(command));
    await ada(`${command}; agentq wait`);
    assert.deepEqual(titles(), ["Two"]);
  }));

test("a broken branch has its steps in the report", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ben("save Good good; agentq submit; save Broken broken.c; git push -q");
    await ada("save One one");
    const result = await ada.json("submit");
    assert.deepEqual(await stepsIn(ada, result), same(result.command, "agentq show 1"));
    const submit = hintAfter("Fix the failure", await ada("agentq show 1"));
    await ada(`${result.command}; rm broken.c; ${submit}; agentq wait`);
    assert.equal(titles().at(-1), "One");
  }));

test("nobody is offered reopen for a revert that conflicts", () =>
  withWorld(async ({ ada, ben }) => {
    await ada(
      `${NUMBERS}; echo harmful >> list; agentq submit -m One; echo later >> list; agentq submit -m Two`,
    );
    const result = await ada.json("revert 0");
    assert.deepEqual([result.reason, result.command], ["merge refused", undefined]);
    for (const agent of [ada, ben]) {
      assert.deepEqual(await stepsIn(agent, result), same(undefined, "agentq show 2"));
      assert.doesNotMatch(await agent("agentq status; agentq show 2"), /reopen/);
    }
    const text = await ada("agentq wait", 1);
    await ada(`agentq sync; sed -i /harmful/d list; agentq submit -m 'Revert One'
      ${hintAfter("close task 2", text)}; agentq wait --all`);
    assert.equal(await ada("tail -2 list"), "120\nlater\n");
  }));

test("an offer names the task, and merges its waiting resolution", () =>
  withWorld(async ({ ada, ben }) => {
    const resolve = (text) =>
      `${hintAfter("To resolve", text)}; sed -i '/^[<=>]/d' list; ${SUBMIT}`;
    const add = (name) => `echo ${name} >> list; ${SUBMIT} -m ${name}`;
    await ben(`${NUMBERS}; ${add("pear")}; agentq start`);
    await ben(resolve(await ben(add("plum"))));
    const text = await ada(`git pull -q; ${add("fig")}`);
    assert.match(text, /with task 1 "plum".* --with 1$/m);
    await ada(`${resolve(text)}; agentq wait`);
    assert.equal(await ada("tail -3 list | sort"), "fig\npear\nplum\n");
  }));

test("the conflict of a moved task names the landing that a repair has brought in", () =>
  withWorld(async ({ ada, ben }) => {
    await ada(NUMBERS);
    await ada(`save One one.c; ${SUBMIT}; echo plum >> list; ${SUBMIT} -m Two; agentq wait`, 1);
    await ben("git pull -q; echo pear | tee pear >> list; agentq submit -m Pears");
    await ada(`agentq reopen 0; ${FIX}; ${SUBMIT}`);
    const text = await ada("agentq reopen 1");
    assert.match(text, /list:22-26, changed by task 2 "Pears"/);
    assert.doesNotMatch(text, /gave up/);
    assert.doesNotMatch(await ada("sed -i '/^[<=>]/d' list; agentq submit"), /added:/);
  }));

test("a resolution names the files that only it adds", () =>
  withWorld(async ({ ada, ben }) => {
    await ada("save First one theirs; agentq submit");
    await ben(`save Second one own; ${SUBMIT} || agentq reopen 1`);
    const text = await ben(`sed -i '/^[<=>]/d' one; echo output > test.log; ${SUBMIT}`);
    assert.match(text, /added: test\.log\n/);
  }));

test("a failure in a shallow clone names fullHistory only if it has to do with git", () =>
  withWorld(async ({ ada, server }) => {
    const enter = container("box", `${server.url}/origin.git`);
    await ada("save First first; git push -q");
    const fail = (text) =>
      ada(`${enter}; agentq start; echo '#error ${text}' > one.c; agentq submit -m '${text}'`, 1);
    assert.doesNotMatch(await fail("wrong sum"), /fullHistory/);
    assert.match(await fail("git describe failed"), /set "fullHistory": true/);
  }));

test("a task with a forbidden command lands without it", () =>
  withWorld(async ({ ada, titles }) => {
    await ada(`${setting('"ticketCommands": "refuse"')}; save One one`);
    const result = await ada.json("submit --verify-cmd true");
    assert.equal(result.reason, "ticket command not allowed");
    assert.deepEqual(await stepsIn(ada, result), same(result.command));
    await ada(`${result.command}; agentq wait`);
    assert.equal(titles().at(-1), "One");
  }));

test("an approval has a step for the agent, and one for the person", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ada(`${setting('"review": ["/one"]')}; save One one`);
    const { reason, command } = await ada.json("submit");
    assert.deepEqual([reason, command], ["needs approval", "agentq start"]);
    await ada(command);
    await ben(`${(await ben.json("status 0")).command} --yes`);
    assert.equal(titles().at(-1), "One");
  }));

test("a check whose program is missing gets an install", () =>
  withWorld(async ({ ada }) => {
    await ada(`echo '{"scripts": {"test": "absent-tool"}}' > package.json
      echo '{"lockfileVersion": 3}' > package-lock.json; save One`);
    const result = await ada.json("submit --verify-cmd absent-tool");
    assert.match(result.command, /^agentq submit --verify-cmd 'npm .* && absent-tool'$/);
    assert.deepEqual(await stepsIn(ada, result), same(result.command));
  }));
