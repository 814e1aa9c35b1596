/** What `cache`, `setup`, `paths` and `protect` do to real runs. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { triedPasses } from "../../../src/landing/checks/runs/tried.ts";
import { git, write } from "../../helpers/git.ts";
import { project } from "./project.ts";
import { isAlive, numbersIn, openRunner, signal, ticketFor, until } from "./setting.ts";

const file = (settings) => ({ "agentq.json": JSON.stringify(settings) });

async function branch(settings, files = {}) {
  const made = project({ ...file(settings), ...files });
  const notes = [];
  const opened = await openRunner({ ...made.machine, onNote: (text) => notes.push(text) });
  const { base, candidate } = made;
  const { request, run, workspace } = opened;
  const check = async (command = null, head = candidate(), change = {}) =>
    (await run(await request(base, [head], command, change))).outcome;
  async function tryOut(head, command = null) {
    const ticket = ticketFor(7, head, command);
    return await workspace.verify(
      ticket,
      base,
      await workspace.merge(ticket, base, signal),
      signal,
    );
  }
  return { ...made, ...opened, notes, check, tryOut };
}

test("only caches survive a run, and a fresh run has none", async () => {
  const build =
    "for d in node_modules node_modules/.cache cache dist dist/deps loose own target; do mkdir $d; touch $d/x; done; " +
    "touch cache/CACHEDIR.TAG own/CACHEDIR.TAG target/CACHEDIR.TAG; echo '*' >own/.gitignore";
  const look = "find * -name x | LC_ALL=C sort | xargs";
  for (
    const [cache, kept] of [
      [undefined, "target/x"],
      [
        ["dist/deps", "loose", "own", "node_modules", "!node_modules/.cache"],
        "dist/deps/x loose/x node_modules/x own/x",
      ],
      [[], ""],
    ]
  ) {
    const { check, candidate } = await branch({ cache });
    const head = candidate();
    assert.equal((await check(build, head)).usedCache, false);
    const second = await check(look, head);
    assert.deepEqual([second.report, second.usedCache], [kept, kept !== ""]);
    const fresh = await check(look, head, { fresh: true });
    assert.deepEqual([fresh.report, fresh.usedCache], ["", false]);
  }
});

test("a setup keeps the usual folders of packages without the setting cache", async () => {
  const run = "mkdir node_modules cache; date +%N | tee cache/CACHEDIR.TAG >node_modules/x";
  const verify = [{ run: "cat node_modules/x cache/CACHEDIR.TAG" }];
  const { check } = await branch({ setup: { run, inputs: ["README"] }, verify });
  const { report } = await check();
  assert.match(report, /^\d+\n\d+$/);
  assert.equal((await check()).report, report);
});

test("a check that installs by itself and lacks its registry gets a hint about install", async () => {
  const { check } = await branch({});
  assert.match((await check("echo EAI_AGAIN; false && npm ci")).report, /as "install" in agentq/);
  assert.doesNotMatch((await check("echo EAI_AGAIN; false")).report, /install/);
});

const installing = (more = "") => ({
  setup: {
    run: `echo setup; mkdir -p node_modules; cp lock node_modules; ${more}`,
    inputs: ["lock"],
  },
  verify: [{ run: "cat node_modules/lock" }],
});

test("setup runs again only after a change of inputs or the loss of its cache", async () => {
  const { check, candidate, request, run, base } = await branch(installing("! grep -q bad lock"), {
    lock: "1",
  });
  assert.equal((await check()).report, "setup\n1");
  assert.equal((await check("rm -r node_modules")).report, "1");
  assert.equal((await check()).report, "setup\n1");
  const wanted = await request(base, [candidate({ lock: "bad" })], "true");
  const { failed, report } = (await run(wanted)).outcome;
  assert.equal(wanted.checks.find(({ id }) => id === failed.check).by, "branch");
  assert.match(report, /^setup\nthe setup in agentq.json exited 1/);
  assert.equal((await check()).report, "1", "the earlier installation is back");
  assert.equal((await check(null, candidate(), { fresh: true })).report, "setup\n1");
});

test("an installation is put back without the tracked files that lay in its folder", async () => {
  const { check, candidate } = await branch(installing("! grep -q bad lock"), { lock: "1" });
  await check();
  const failing = candidate({ lock: "bad", "node_modules/forced": "" });
  assert.notEqual((await check(null, failing)).failed, null);
  assert.equal((await check("ls node_modules")).report, "1\nlock");
});

test("a setup that writes outside the cache is never skipped", async () => {
  for (const path of ["dist", "README"]) {
    const { check, candidate } = await branch(installing(`echo made >${path}`), { lock: "1" });
    const head = candidate();
    for (let i = 0; i < 2; i++) {
      assert.equal((await check(`cat ${path}`, head)).report, "setup\n1\nmade");
    }
  }
});

test("a proposed setup cannot pass on what the old one installed", async () => {
  const { candidate, request, run, base } = await branch(installing(), { lock: "1" });
  const wanted = await request(
    base,
    [candidate(file({ ...installing(), setup: { run: ":" } }))],
    null,
  );
  const { failed } = (await run(wanted)).outcome;
  assert.equal(wanted.checks.find(({ id }) => id === failed.check).by, "proposed");
});

test("in a batch, a ticket's command sees the shared build and nothing of its neighbour", async () => {
  const verify = ["echo ticket $AGENTQ_TICKET", "echo built >out"];
  const { candidate, request, run, base } = await branch({ verify });
  const wanted = await request(base, [candidate(), candidate()], "cat out README; test ! -e dist");
  const [each, build, own] = wanted.checks;
  const neighbour = {
    ...own,
    id: "0",
    command: "echo x | tee dist >README",
    ticket: { ...own.ticket, number: 0 },
  };
  const { outcome } = await run({ ...wanted, checks: [build, neighbour, each, own] });
  assert.equal(outcome.report, "ticket 0\nticket 1\nbuilt\nhello");
});

test("a check sees CI and the clone's branches, and leaves no process or colour code", async () => {
  const { candidate, machine, base, marks } = project();
  git(machine.clone, "update-ref", "refs/remotes/origin/release", base);
  git(machine.clone, "config", "github.token", "s3cr3t-value");
  const { request, run } = await openRunner(machine);
  const command =
    `timeout 600 sh -c 'echo $$ >${marks}/p; exec sleep 600' & until test -s ${marks}/p; do sleep 0.02; done; ` +
    "echo $CI; git rev-parse origin/release; printf 's3cr3t\\033[1m-value'";
  const { report } = (await run(await request(base, [candidate()], command))).outcome;
  assert.equal(report, `${process.env.CI ?? "true"}\n${base}\n…`);
  const [sleeper] = await numbersIn(`${marks}/p`);
  await until(() => !isAlive(sleeper));
});

test("a killed check or a vanished clone gives no verdict", async () => {
  const { check, machine, runner } = await branch({});
  for (
    const command of ["kill -9 $$", "exit 137", 'rm -rf "$PWD"; false', `rm -rf ${machine.clone}`]
  ) {
    assert.equal((await check(command)).kind, "interrupted", command);
  }
  const other = (await openRunner({ ...machine, clone: null })).runner;
  assert.deepEqual([other.list(), other.site], [runner.list(), runner.site]);
  assert.notEqual(other.machine, runner.machine);
});

test("paths select checks, unless the settings or the setup's inputs change", async () => {
  const settings = {
    setup: { run: ":", inputs: ["docs/lock"] },
    verify: [{ run: "code", paths: ["**", "!docs/**"] }, {
      run: "spell",
      name: "prose",
      paths: ["docs/é*"],
    }],
  };
  const { candidate, request, runner, base } = await branch(settings);
  for (
    const [changes, own, commands, skipped] of [
      [{ a: "" }, null, ["code"], ["prose"]],
      [{ "docs/a/b": "" }, null, [], ["code", "prose"]],
      [{ "docs/a": "" }, "code", ["code"], ["prose"]],
      [{ README: null, "docs/été": "hello\n" }, null, ["code", "spell"], []],
      [{ "docs/lock": "" }, null, ["code", "spell"], []],
      [file({ ...settings, batch: 2 }), null, ["code", "spell"], []],
    ]
  ) {
    const { checks, tickets, tree } = await request(base, [candidate(changes)], own);
    assert.deepEqual(checks.map(({ command }) => command), commands);
    assert.deepEqual(await runner.skippedOf(tickets[0], base, tree, signal), skipped);
  }
});

test("a protected path needs permission, and removing a check gives a warning", async () => {
  const { candidate, workspace, base } = await branch({
    verify: [{ run: "a" }],
    protect: ["agentq.json"],
  });
  const merge = (changes, agentq) =>
    workspace.merge(ticketFor(0, candidate(changes), null, { agentq }), base, signal);
  assert.equal((await merge({ a: "" })).verdict, "ready");
  const { reason, files } = await merge({ "agentq.json": null, a: "" });
  assert.deepEqual([reason, files], ["protected path changed", ["agentq.json"]]);
  const { warnings } = await merge({ "agentq.json": null }, { allowProtected: true });
  assert.deepEqual(warnings, ["This change removes required checks from agentq.json: a"]);
});

test("a pass of try is reused for an hour, for the same tree and checks", async () => {
  const { candidate, check, tryOut, machine } = await branch({ verify: ["echo ran | tee dist"] });
  const head = candidate();
  await tryOut(head, "echo $AGENTQ_TICKET");
  assert.equal((await check(null, head)).reused, true);
  assert.match((await check("echo $AGENTQ_TICKET", head)).report, /^0\nagentq: reused the pass/);
  assert.equal((await check()).report, "ran");
  assert.equal((await check("true", head)).report, "ran");
  assert.equal((await check(null, head, { fresh: true })).report, "ran");

  const needsBuild = "test -e dist && echo $AGENTQ_TICKET";
  await tryOut(head, needsBuild);
  const { report, flaky } = await check(needsBuild, head);
  assert.deepEqual([report, flaky], ["ran\n0", []]);

  await tryOut(head, "false");
  assert.equal((await check(null, head)).report, "ran");
  await tryOut(head);
  const [tried, then] = [join(machine.state, "runs/tried"), Date.now() / 1000 - 3601];
  fs.utimesSync(join(tried, fs.readdirSync(tried)[0]), then, then);
  assert.equal((await check(null, head)).report, "ran");
});

test("a pass of try counts only for its candidate and its base", () => {
  const passes = triedPasses(project({}).machine.state, "scope");
  const tried = { tree: "t", base: "b", tickets: [ticketFor(0, "c")], checks: [{ command: "x" }] };
  passes.add(tried);
  const changes = [{}, { base: "other" }, { tickets: [ticketFor(0, "other")] }];
  assert.deepEqual(changes.map((change) => passes.covers({ ...tried, ...change })), [
    true,
    false,
    false,
  ]);
});

test("a slot that an urgent ticket has claimed goes to no other run", async () => {
  const { candidate, request, run, runner, base, machine } = await branch({});
  const other = (await openRunner(machine)).runner;
  runner.claimNextSlot();
  assert.deepEqual([other.hasFreeSlot(), other.hasFreeSlot(true)], [false, true]);
  await run(await request(base, [candidate()], "true", { isUrgent: true }));
  assert.equal(other.hasFreeSlot(), true);
});

test("try waits for a job slot and holds it", async () => {
  const { candidate, request, start, runner, tryOut, base, marks, notes } = await branch({});
  const id = await start(await request(base, [candidate()], "sleep 600"));
  const trying = tryOut(
    candidate(),
    `echo 1 >${marks}/in; until test -e ${marks}/go; do sleep 0.02; done`,
  );
  await until(() => notes.some((text) => text.includes("this machine is checking")));
  await runner.forget(id);
  await numbersIn(`${marks}/in`);
  assert.equal(runner.hasFreeSlot(), false);
  write(marks, "go", "");
  assert.deepEqual([(await trying).verdict, runner.hasFreeSlot()], ["verified", true]);
});
