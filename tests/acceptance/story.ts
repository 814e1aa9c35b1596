/** A working day of three agents who follow AGENTS.md: a conflict, two failed checks, a stack and a direct push. */
import assert from "node:assert/strict";
import { appendFileSync, existsSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { runJson } from "../e2e/harness/agent.ts";
import { git, write } from "../helpers/git.ts";
import { size } from "../helpers/size.ts";
import type { Project } from "./projects.ts";
import { type Member, type Setting, type Team, TTL, withTeam } from "./team.ts";

const notesIn = (dir: string) => readFileSync(join(dir, "NOTES.md"), "utf8");

function landTest(agent: Member, name: string) {
  agent.addTest(name);
  return agent.land(`Test ${name}`);
}

async function landTogether({ agents }: Team): Promise<void> {
  await Promise.all(["one", "two", "three"].map((name, i) => landTest(agents[i], name)));
}

function pushTest(team: Team, project: Project): Promise<void> {
  return team.pushDirectly(Object.fromEntries([project.test("direct", 4, 0)]));
}

async function resolveConflict({ agents: [ada, ben] }: Team): Promise<void> {
  appendFileSync(join(ada.dir, "NOTES.md"), "Ada was here.\n");
  appendFileSync(join(ben.dir, "NOTES.md"), "Ben was here.\n");
  await ada.land("Add Ada's note");
  assert.match((await ben.fail("Add Ben's note")).text, /NOTES\.md/);
  assert.match(notesIn(ben.dir), /^<{7} /m);
  write(ben.dir, "NOTES.md", "# Notes\nAda was here.\nBen was here.\n");
  await ben.land("Keep both notes");
}

/** The rename would pass on an earlier run's build output. */
async function refuseBrokenRename({ agents: [ada] }: Team, { module }: Project): Promise<void> {
  const [from, to] = [module, module.replace("twice", "doubled")].map((to) => join(ada.dir, to));
  renameSync(from, to);
  const { text, ticket } = await ada.fail("Rename the module");
  assert.match(text, /verify command failed/);
  await ada.abandon(ticket);
}

/** The failing test would stay in the build output, and fail the tickets after it. */
async function refuseFailingTest({ agents: [, ben, cy] }: Team): Promise<void> {
  cy.addTest("mistaken", 5);
  const [refusal, bystander] = await Promise.all([cy.fail("Expect 5"), landTest(ben, "four")]);
  assert.match(refusal.text, /mistaken/);
  assert.doesNotMatch(bystander.text, /mistaken/);
  await cy.abandon(refusal.ticket);
}

/** Cy works on while her first task waits, and repairs it below the second and an unfinished third. */
async function repairInStack({ agents: [ada, , cy] }: Team): Promise<void> {
  // If the first task were refused sooner, the second submit would already report that.
  await runJson(ada, ["pause"]);
  cy.addTest("five", 5);
  await cy.queue("Test five");
  write(cy.dir, "FIVE.md", "Twice two is not five.\n");
  await cy.queue("Explain five");
  await runJson(ada, ["resume"]);
  const unfinished = cy.addTest("unfinished");
  await cy.reopen(await cy.waitForTasks());
  cy.addTest("five");
  await cy.queue();
  assert.equal(await cy.waitForTasks({ leaveUnsubmitted: true }), undefined);
  assert.ok(existsSync(join(cy.dir, unfinished)));
}

/** Ada's first call ends before her check does. */
async function outlastLease(
  { agents: [ada, ben] }: Team,
  _: Project,
  nextTicket: number,
): Promise<void> {
  ada.addTest("slow", 4, TTL + 1);
  const answers = await Promise.all([ada.land("Test slowly", 2), landTest(ben, "six")]);
  assert.deepEqual(answers.map(({ ticket }) => ticket).sort((a, b) => a - b), [
    nextTicket,
    nextTicket + 1,
  ]);
}

/** Each names the tests, and counts the commits, that it adds to the branch. */
const CHAPTERS = {
  "together": { play: landTogether, tests: ["one", "two", "three"], commits: 3, tickets: 3 },
  "conflict": { play: resolveConflict, tests: [], commits: 2, tickets: 3 },
  "rename": { play: refuseBrokenRename, tests: [], commits: 0, tickets: 1 },
  "direct push": { play: pushTest, tests: ["direct"], commits: 1, tickets: 0 },
  "failure": { play: refuseFailingTest, tests: ["four"], commits: 1, tickets: 2 },
  "slow check": { play: outlastLease, tests: ["slow", "six"], commits: 2, tickets: 2 },
  "stack": { play: repairInStack, tests: ["five"], commits: 2, tickets: 4 },
};

export interface StorySetting extends Setting {
  /** The chapters of the quick size: those in which this setting matters. Default: all. */
  readonly quick?: readonly (keyof typeof CHAPTERS)[];
}

export function runStory(setting: StorySetting, inspect?: (team: Team) => void): Promise<void> {
  const all = Object.keys(CHAPTERS);
  const { project, quick = all } = setting;
  const names = size(quick, all);
  return withTeam(setting, async (team) => {
    // So far there are the first commit and the landing of the settings.
    const expected = { tests: ["first"], commits: 2, tickets: 1 };
    for (const { play, tests, commits, tickets } of names.map((name) => CHAPTERS[name])) {
      await play(team, project, expected.tickets);
      expected.tests.push(...tests);
      expected.commits += commits;
      expected.tickets += tickets;
    }

    const clone = await team.testFreshClone();
    const pathOf = (name: string) => project.test(name, 4, 0)[0];
    assert.deepEqual(
      git(clone, "ls-files", pathOf("*")).split("\n"),
      expected.tests.map(pathOf).sort(),
    );
    // The history has no refused attempt.
    assert.equal(git(clone, "rev-list", "--count", "HEAD"), `${expected.commits}`);
    if (names.includes("conflict")) {
      assert.equal(notesIn(clone), "# Notes\nAda was here.\nBen was here.\n");
    }
    if (names.includes("stack")) {
      assert.equal(git(clone, "log", "-2", "--format=%s"), "Explain five\nTest five");
    }
    inspect?.(team);
  });
}

export function story(name: string, setting: StorySetting): void {
  test(name, { timeout: 480_000 }, () => runStory(setting));
}
