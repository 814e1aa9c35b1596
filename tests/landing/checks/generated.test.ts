/** What `compare` in an entry of `regenerate` does to real runs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { triedPasses } from "../../../src/landing/checks/runs/tried.ts";
import { parseBranchConfig } from "../../../src/landing/settings/branch-config.ts";
import { listChecks } from "../../../src/landing/settings/check-list.ts";
import { createInputHasher } from "../../../src/landing/settings/inputs.ts";
import { git, makeRepo, tempDir, write } from "../../helpers/git.ts";
import { MAKE_TARGET, project } from "./project.ts";
import { openRunner, signal, ticketFor } from "./setting.ts";

const ENTRY = { paths: ["/gen", "!/gen/notes"], run: "make gen", compare: true };
const settings = (more = {}) => JSON.stringify({ regenerate: [ENTRY], ...more });
const configOf = (more) => parseBranchConfig(Buffer.from(settings(more)));

async function branch(more = {}) {
  const files = { "agentq.json": settings(more), src: "a\n", "gen/a": "a\n", "gen/notes": "" };
  const made = project(files);
  const opened = await openRunner(made.machine);
  const check = async (head, command = null, change = {}) =>
    (await opened.run(await opened.request(made.base, [head], command, change))).outcome;
  return { ...made, ...opened, check };
}

test("a check fails if it changes, adds or deletes a generated file", async () => {
  const { candidate, check } = await branch({ cache: ["/gen/kept"] });
  const head = candidate();
  for (
    const [command, named] of [
      ["echo b >gen/a", "gen/a"],
      ["chmod +x gen/a", "gen/a"],
      ["rm gen/a", "gen/a (deleted)"],
      ["mkdir gen/é; touch gen/é/b", "gen/é/b (added)"],
      ["ln -s a gen/b", "gen/b (added)"],
      ["echo b >gen/a; git -c user.name=a -c user.email=a@b commit -qam Hide", "gen/a"],
      ["rm gen/a; echo a >gen/a; mkdir gen/empty", null],
      ["mkdir gen/dist gen/kept; touch gen/dist/ignored gen/kept/x other", null],
      ["echo b >gen/notes", null],
    ]
  ) {
    const { failed, report } = await check(head, command);
    assert.equal(failed !== null, named !== null, command);
    if (named === null) continue;
    assert.ok(report.includes(`out of date: ${named}. Run \`make gen\``), report);
    assert.doesNotMatch(report, /exited|do not land/);
  }
});

test("the check that changed a file fails, and its output names no failed test or port", async () => {
  const generate = "echo 'FAIL src.test.js: ECONNREFUSED'; cp src gen/a";
  const { base, candidate, request, run, runner } = await branch({ verify: [generate, "true"] });
  const wanted = await request(base, [candidate({ src: "b\n", "src.test.js": "" })], null);
  const { outcome } = await run(wanted);
  assert.equal(outcome.failed.check, wanted.checks[0].id);
  assert.deepEqual([outcome.failedTests, outcome.hasPortError], [undefined, undefined]);
  assert.ok(!runner.hasPassed(wanted.checks[0].id));

  const tests = ["src.test.js"];
  const probe = await run({ ...wanted, subject: { ...wanted.subject, tests } });
  assert.equal(probe.outcome.failed, null);
});

test("no retry excuses a stale file, because a generator may skip its second run", async () => {
  const once = `[ -e target ] || cp src gen/a; ${MAKE_TARGET}`;
  const { candidate, check } = await branch({ verify: [once] });
  assert.notEqual((await check(candidate({ src: "b\n" }), null, { retries: 1 })).failed, null);
});

test("a ticket that turns the comparison on must pass it, and one that turns it off is named", async () => {
  const verify = ["echo b >gen/a"];
  const off = { verify, regenerate: [{ ...ENTRY, compare: false }] };
  const without = await branch(off);
  assert.equal((await without.check(without.candidate())).failed, null);
  const turnsOn = without.candidate({ "agentq.json": settings({ verify }) });
  assert.match((await without.check(turnsOn)).report, /out of date: gen\/a/);

  const { base, candidate, workspace } = await branch({ verify });
  const turnsOff = ticketFor(0, candidate({ "agentq.json": settings(off) }), null);
  assert.match((await workspace.merge(turnsOff, base, signal)).warnings.join(), /stops comparing/);
});

test("a pass without the comparison does not stand for a run with it", () => {
  const ticket = ticketFor(0, "c".repeat(40), null);
  const checksWith = (regenerate) => listChecks(ticket, configOf({ verify: ["make"], regenerate }));
  const [plain, listed, compared, narrowed] = [
    [],
    [{ ...ENTRY, compare: false }],
    [ENTRY],
    [{ ...ENTRY, paths: ["/gen/a"] }],
  ].map(checksWith);
  assert.deepEqual(listed, plain);
  assert.equal(new Set([plain, compared, narrowed].map(([{ id }]) => id)).size, 3);

  const tried = triedPasses(tempDir(), "scope");
  const request = { tree: "t", base: null, tickets: [ticket], checks: plain };
  tried.add(request);
  assert.ok(tried.covers(request) && !tried.covers({ ...request, checks: compared }));
});

test("a change of a compared file is checked, whatever `paths` and `unchecked` say", () => {
  const ticket = ticketFor(0, "c".repeat(40), null);
  const limits = [{ verify: [{ run: "make", paths: ["/src"] }] }, {
    verify: ["make"],
    unchecked: ["/gen"],
  }];
  for (const config of limits.map(configOf)) {
    const dir = makeRepo();
    const hasher = createInputHasher(openRepository(dir).objects);
    let hash;
    for (const [path, isRead] of [["src", true], ["gen/a", true], ["gen/notes", false]]) {
      assert.equal(listChecks(ticket, config, config, [path]).length, Number(isRead), path);
      write(dir, path, "text\n");
      git(dir, "add", "-A");
      const before = hash;
      hash = hasher(git(dir, "write-tree"), config);
      assert.equal(hash !== before, isRead, path);
    }
  }
});

test("the key needs a check to apply to", () => {
  assert.match(configOf({}).warnings.join(), /"compare".* compares nothing/);
  assert.deepEqual(configOf({ verify: ["make"] }).warnings, []);
});
