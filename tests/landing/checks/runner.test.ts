import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { AgentqError, isAgentqError } from "../../../src/errors.ts";
import { readRunLog } from "../../../src/landing/checks/runs/logs.ts";
import { MAX_RECORDS } from "../../../src/landing/checks/runs/run-store.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { MAKE_TARGET, project } from "./project.ts";
import { isAlive, numbersIn, openRunner, signal, ticketFor, until } from "./setting.ts";

const CALLER = new URL("./caller.ts", import.meta.url).pathname;
const waitFor = (path) => `until test -e ${path}; do sleep 0.02; done`;
const kindsIn = (runner) => runner.list().map(({ outcome }) => outcome?.kind);
const interrupted = (name) => new AgentqError("interrupted", "", { details: { signal: name } });

/** Starts a run from another process, which has its own process group. */
async function caller(given) {
  const args = [..."Deno" in globalThis ? ["run", "-A"] : [], CALLER, JSON.stringify(given)];
  const child = spawn(process.execPath, args, {
    detached: true,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const closed = once(child, "close");
  return { pid: child.pid, closed, id: String((await once(child.stdout, "data"))[0]).trim() };
}

describe("a detached run", () => {
  test("obeys SIGTERM while its check prints without end", async () => {
    const { machine, base, candidate, marks } = project();
    const { request, start, finish } = await openRunner({ ...machine, detach: true });
    const command = `yes | head -c 500000; echo $PPID >${marks}/p; yes`;
    const id = await start(await request(base, [candidate()], command));
    process.kill((await numbersIn(`${marks}/p`))[0], "SIGTERM");
    assert.equal((await finish(id)).outcome.kind, "interrupted");
  });

  test("records what its failure names, at the end of a long output", async () => {
    const { machine, base, candidate } = project();
    const { request, run } = await openRunner({ ...machine, detach: true });
    const command = "yes a line of output | head -n 100000; echo not ok 1 totals; false";
    const { outcome } = await run(await request(base, [candidate()], command));
    assert.deepEqual(outcome.failedTests, ["totals"]);
  });

  for (const ending of ["exit", "SIGKILL"]) {
    test(`survives its caller's ${ending}, and the next call attaches to it`, async () => {
      const { machine, base, candidate, marks } = project();
      const command = `echo x >>${marks}/starts; ${waitFor(`${marks}/go`)}; echo finished`;
      const given = { base, candidate: candidate(), command, stay: ending !== "exit" };
      const first = await caller({ ...given, machine: { ...machine, detach: true } });
      if (given.stay) process.kill(-first.pid, ending);
      // The caller's pipe closes only if the run does not hold it.
      await first.closed;
      const next = await openRunner({ ...machine, jobs: 2 });
      const wanted = await next.request(base, [given.candidate], command);
      assert.deepEqual(next.runner.list().map(({ id, outcome }) => [id, outcome]), [[
        first.id,
        null,
      ]]);
      assert.equal(await next.runner.start(wanted, signal), false);
      const finished = next.finish(first.id);
      write(marks, "go", "");
      const { outcome, subject, machine: name } = await finished;
      assert.deepEqual([outcome.failed, outcome.report], [null, "finished"]);
      assert.deepEqual([subject, name], [wanted.subject, next.runner.machine]);
      assert.equal(next.output(), "finished\n");
      assert.equal(fs.readFileSync(`${marks}/starts`, "utf8"), "x\n");
      assert.ok(next.runner.hasPassed(wanted.checks[0].id));
      assert.ok(
        !(await openRunner({ ...machine, clone: null })).runner.hasPassed(subject.checks[0]),
      );
    });
  }

  for (const [name, cache] of [["SIGKILL", "loses"], ["SIGTERM", "keeps"]]) {
    test(`that gets ${name} has no verdict, leaves no process, and ${cache} its cache`, async () => {
      const { machine, base, candidate, marks } = project();
      const { runner, request, start, finish, run } = await openRunner({
        ...machine,
        detach: true,
      });
      const command =
        `test -e ${marks}/p && exit; ${MAKE_TARGET}; timeout 600 sleep 600 & sleep 0.1; echo $PPID $! >${marks}/p; wait`;
      const wanted = await request(base, [candidate()], command);
      const id = await start(wanted);
      const [owner, sleeper] = await numbersIn(`${marks}/p`);
      assert.notEqual(owner, process.pid);
      assert.equal(runner.hasFreeSlot(), false);
      process.kill(owner, name);
      assert.equal((await finish(id)).outcome.kind, "interrupted");
      await until(() => !isAlive(sleeper));
      const { failed, usedCache } = (await run(wanted)).outcome;
      assert.deepEqual([failed, usedCache], [null, cache === "keeps"]);
      assert.deepEqual(kindsIn(runner), ["interrupted", "verdict"]);
    });
  }

  test("is stopped by Ctrl-C, and by any process that forgets it", async () => {
    const { machine, base, candidate, marks } = project();
    const { runner, request, start } = await openRunner({ ...machine, detach: true });
    const other = (await openRunner(machine)).runner;
    const stoppers = [() => runner.leave(interrupted("SIGINT")), (id) => other.forget(id)];
    for (const [n, stop] of stoppers.entries()) {
      const command = `trap 'echo cleaned; exit' TERM; echo $$ >${marks}/${n}; sleep 600 & wait`;
      const id = await start(await request(base, [candidate()], command));
      await numbersIn(`${marks}/${n}`);
      await runner.leave(interrupted("SIGTERM"));
      await other.leave(interrupted("SIGINT"));
      assert.equal(runner.list()[0].outcome, null);
      await stop(id);
      assert.deepEqual([runner.list(), runner.hasFreeSlot()], [[], true]);
      assert.equal(Buffer.from(readRunLog(machine.state, id)).toString(), "cleaned\n");
    }
  });

  test("writes no secret to the state directory and shows none to ps", async () => {
    const { machine, base, candidate } = project();
    git(machine.clone, "config", "github.token", "s3cr3t-value");
    const { request, run, output } = await openRunner({ ...machine, detach: true });
    const command = "git config github.token; " +
      "cat /proc/$PPID/cmdline /proc/$PPID/environ | grep -ac 's3cr3[t]'";
    const { outcome } = await run(await request(base, [candidate()], command));
    assert.match(outcome.report, /^…\n0\n/);
    assert.equal(output(), "…\n0\n");
    assert.equal(spawnSync("grep", ["-ra", "s3cr3t", machine.state]).status, 1);
  });

  test("brings back errors with their code and details", async () => {
    const sandbox = [join(tempDir(), "broken")];
    const { machine, base, candidate } = project({ "agentq.json": JSON.stringify({ sandbox }) });
    const { request, run } = await openRunner({ ...machine, detach: true });
    const wanted = await request(base, [candidate()], "true");
    assert.equal((await run(wanted)).outcome.kind, "left");
    fs.writeFileSync(sandbox[0], "#!/bin/sh\nexit 1\n", { mode: 0o755 });
    const { error } = (await run(wanted)).outcome;
    assert.ok(isAgentqError(error, "sandbox-failed"));
    assert.deepEqual(error.details, { sandbox });
    const checks = [{ ...wanted.checks[0], sandbox: [], command: "#".repeat(3 << 20) }];
    const tooLong = (await run({ ...wanted, checks })).outcome.error;
    assert.deepEqual([tooLong.code, tooLong.details.errno], ["command-not-started", "E2BIG"]);
  });
});

describe("a tied run", () => {
  test("dies with its process and frees its slot", async () => {
    const { machine, base, candidate, marks } = project();
    const command = `echo $$ >${marks}/p; exec sleep 600`;
    const { pid, closed } = await caller({ machine, base, candidate: candidate(), command });
    const [sleeper] = await numbersIn(`${marks}/p`);
    const { runner } = await openRunner(machine);
    assert.deepEqual([runner.list().length, runner.hasFreeSlot()], [1, false]);
    process.kill(pid, "SIGKILL");
    await closed;
    await until(() => !isAlive(sleeper));
    assert.deepEqual([kindsIn(runner), runner.hasFreeSlot()], [["interrupted"], true]);
  });

  test("takes the place of a detached one where the state directory is unusable", async () => {
    const { machine, base, candidate, marks } = project();
    write(marks, "file", "");
    const state = join(marks, "file/state");
    const { runner, request, start, run } = await openRunner({ ...machine, state, detach: true });
    assert.equal(runner.detached, false);
    await start(await request(base, [candidate()], "sleep 600"));
    assert.equal(runner.hasFreeSlot(), false);
    await runner.leave(undefined);
    const { outcome, subject, id } = await run(await request(base, [candidate()], "echo $PPID"));
    assert.equal(outcome.report, String(process.pid));
    assert.ok(runner.hasPassed(subject.checks[0]));
    await runner.forget(id);
    assert.deepEqual(runner.list(), []);
  });
});

test("job slots are shared by queues, and lists are not", async () => {
  const { machine, base, candidate } = project();
  const [one, two, none] = await Promise.all(
    [2, 2, 0].map((jobs, n) => openRunner({ ...machine, jobs, queue: `q${n}` })),
  );
  const wanted = await one.request(base, [candidate()], "sleep 600");
  assert.equal(await none.runner.start(wanted, signal), false);
  const first = await one.start(wanted);
  await two.start(wanted);
  assert.equal(await one.runner.start(await one.request(base, [candidate()], ":"), signal), false);
  assert.deepEqual([one, two, none].map(({ runner }) => runner.list().length), [1, 1, 0]);
  await one.runner.forget(first);
  assert.equal(one.runner.hasFreeSlot(), true);
  assert.equal((await openRunner(machine)).runner.hasFreeSlot(), false);
  await two.runner.leave(undefined);
  assert.deepEqual(two.runner.list(), []);
});

test("a slot from before a reboot is free once its heartbeat is old", async () => {
  const { machine, base, candidate } = project();
  const { runner, request, run } = await openRunner(machine);
  assert.ok(runner.hasFreeSlot());
  const lock = join(machine.state, "runs/slots/0.lock");
  const owner = { pid: 1, startTime: "1", pidNamespace: "x", bootId: "earlier", host: "h" };
  fs.symlinkSync(JSON.stringify({ agentq: "lock", nonce: "0".repeat(16), ...owner }), lock);
  assert.equal(runner.hasFreeSlot(), false);
  fs.lutimesSync(lock, 1000, 1000);
  assert.equal((await run(await request(base, [candidate()], ":"))).outcome.failed, null);
});

test("finished records are bounded in number and age, and damaged ones count as interrupted", async () => {
  const { machine, base, candidate } = project();
  const { runner, request, run } = await openRunner(machine);
  const wanted = await request(base, [candidate()], ":");
  const { outcome, ...record } = await run(wanted);
  const queues = join(machine.state, "runs/queues");
  const directory = join(queues, fs.readdirSync(queues)[0]);
  const add = (n, change = {}, end = JSON.stringify(outcome)) => {
    const id = n.toString(16).padStart(20, "0");
    write(directory, `${id}.json`, JSON.stringify({ ...record, id, ...change }));
    write(directory, `${id}.end`, end);
  };
  add(1, { startedAt: 1 });
  add(2, {}, '{"kind":"verdict"');
  assert.deepEqual(kindsIn(runner), ["verdict", "interrupted", "verdict"]);
  const again = await run(wanted);
  assert.deepEqual(runner.list().map(({ id }) => id), ["2".padStart(20, "0"), record.id, again.id]);
  for (let n = 0; n < MAX_RECORDS; n++) add(n);
  await run(wanted);
  assert.equal(runner.list().length, MAX_RECORDS);
});

test("a forgotten verdict is known to the neighbours, and only for some minutes", async () => {
  const { machine, base, candidate } = project();
  const { runner, request, run } = await openRunner(machine);
  const { runner: neighbour } = await openRunner(machine);
  const wanted = await request(base, [candidate()], ":");
  const { id, subject: { last } } = await run(wanted);
  assert.equal(neighbour.hasForgottenVerdict(last), false);
  await runner.forget(id);
  await run(wanted);
  assert.equal(neighbour.hasForgottenVerdict(last), true);
  assert.equal(neighbour.hasForgottenVerdict(last + 1), false);

  const queues = join(machine.state, "runs/queues");
  const earlier = new Date(Date.now() - 6 * 60_000);
  const mark = join(queues, fs.readdirSync(queues)[0], `${last}.forgotten`);
  fs.utimesSync(mark, earlier, earlier);
  assert.equal(neighbour.hasForgottenVerdict(last), false);
  await run(wanted);
  assert.ok(!fs.existsSync(mark));
});

test("retries repeat a failed run on a clean tree, and report it as flaky", async () => {
  const { machine, base, candidate, marks } = project();
  const { request, run } = await openRunner({ ...machine, detach: true });
  const head = candidate();
  const attempt = async (command) => {
    write(marks, "count", "");
    const counted = `echo >>${marks}/count; ${command}`;
    const { outcome } = await run(await request(base, [head], counted, { retries: 2 }));
    return [outcome.failed?.exit, outcome.flaky.length, fs.statSync(`${marks}/count`).size];
  };
  assert.deepEqual(await attempt(`test $(wc -l <${marks}/count) = 2`), [undefined, 1, 2]);
  assert.deepEqual(await attempt("grep fixed README || ! echo fixed >README"), [1, 0, 3]);
  assert.deepEqual(await attempt("no-such-program"), [127, 0, 1]);
});

describe("the checks of a ticket", () => {
  const config = (value) => ({ "agentq.json": JSON.stringify(value) });

  test("end with those that its agentq.json changes", async () => {
    const { machine, base, candidate } = project(config({ verify: ["echo a", "echo b"] }));
    const { request, run } = await openRunner(machine);
    const proposing = (value) => request(base, [candidate(config(value))], "echo own");
    const added = await proposing({ verify: ["echo b", "exit 3"] });
    assert.deepEqual(added.checks.map(({ by, command }) => `${by}: ${command}`), [
      "branch: echo a",
      "branch: echo b",
      "ticket: echo own",
      "proposed: exit 3",
    ]);
    assert.equal((await run(added)).outcome.failed.check, added.checks[3].id);
    const boxed = await proposing({ verify: "echo b$BOX", sandbox: ["env", "BOX=ox"] });
    assert.equal((await run(boxed)).outcome.report, "a\nb\nown\nbox");
    // A typo in the new sandbox is a failure. Leaving the ticket to others would stop the queue.
    const { outcome } = await run(await proposing({ verify: "echo b", sandbox: ["bwarp"] }));
    assert.equal(outcome.failed.exit, 127);
    assert.match(outcome.report, /bwarp could not be started/);
  });

  test("call sem as weave does, and have weave's variables", async () => {
    const { machine, base, candidate, marks } = project();
    fs.writeFileSync(`${marks}/sem`, '#!/bin/sh\necho "$WEAVE_LAND_REPO: $*"\n', { mode: 0o755 });
    const { workspace } = await openRunner(machine);
    const more = { check: "sem", checkers: "ts,lint; false", verify_timeout: 90 };
    const ticket = ticketFor(0, candidate(), null, more);
    const merge = await workspace.merge(ticket, base, signal);
    const { PATH } = process.env;
    process.env.PATH = `${marks}:${PATH}`;
    const { report } = await workspace.verify(ticket, base, merge, signal)
      .finally(() => process.env.PATH = PATH);
    assert.equal(
      report,
      `${machine.clone}: check --base ${base} --json --checkers ts,lint; false --timeout 90`,
    );
  });
});
