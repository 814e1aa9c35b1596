/** The pure rules that find the default branch. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { nextCopy } from "../../../src/landing/client/call/next-copy.ts";
import { parseBranchConfig } from "../../../src/landing/settings/branch-config.ts";
import { decideDefaultBranch } from "../../../src/landing/settings/default-branch.ts";
import { parseBranchSetting } from "../../../src/landing/settings/named-branch.ts";

/** Each branch has the name in its settings, "" for settings without one, or null for no settings. */
const DEFAULTS = [
  ["no settings anywhere", { main: null, dev: null }, ["dev"], null, "main"],
  ["the origin's HEAD names none", { main: "", dev: "dev" }, ["dev"], "dev", "main"],
  ["the origin's HEAD names one", { main: "dev", dev: "dev" }, [], null, "dev"],
  ["only a queue names one", { main: null, dev: "dev" }, ["main", "dev"], null, "dev"],
  ["only the worktree names one", { main: null, dev: null }, [], "dev", "dev"],
  ["a queue overrules the worktree", { main: null, dev: "dev", x: null }, ["dev"], "x", "dev"],
  ["the team has moved on", { main: "dev", dev: "next", next: "next" }, [], "dev", "next"],
  [
    "a release names a deleted one",
    { main: null, v1: "old", dev: "dev" },
    ["v1", "dev"],
    null,
    "dev",
  ],
  ["the named one is missing", { main: "dev" }, [], null, "missing"],
  ["the worktree's one is missing", { main: null }, [], "dev", "missing"],
  ["two name each other", { main: "dev", dev: "main" }, [], null, "disagreement"],
  ["two queues name each other", { main: null, a: "b", b: "a" }, ["a"], null, "disagreement"],
  ["two name themselves", { main: null, a: "a", b: "b" }, ["a", "b"], "a", "disagreement"],
];

for (const [title, branches, queues, own, expected] of DEFAULTS) {
  test(`the default branch if ${title}`, () => {
    const settingOf = (name) => name === null ? null : { branch: name || null };
    const facts = { head: "main", settings: new Map(), worktree: settingOf(own) };
    let found;
    while (!("branch" in (found = decideDefaultBranch(facts)))) {
      if (found.unlisted) facts.candidates = queues;
      for (const name of found.unread ?? []) {
        facts.settings.set(name, name in branches ? settingOf(branches[name]) : "missing");
      }
    }
    assert.equal(found.problem?.is ?? found.branch, expected);
  });
}

test("an old copy of the settings is read again if the call cannot rely on it", () => {
  const dev = { setting: { branch: "dev" } };
  const none = { setting: null };
  for (
    const [trusts, copies, expected] of [
      ["all", {}, ["main"]],
      ["all", { main: none, dev: none }, "main"],
      ["plausible", { main: none, dev }, "dev"],
      ["plausible", { main: none, dev: none }, ["dev"]],
      ["plausible", { main: dev, dev: { setting: "missing" } }, ["main", "dev"]],
      ["none", { main: none, dev }, ["main", "dev"]],
      ["none", { main: { ...none, tip: "1" }, dev }, ["dev"]],
      ["none", { main: { ...none, wasAsked: true }, dev: { ...dev, tip: "2" } }, "dev"],
    ]
  ) {
    const facts = { head: "main", candidates: ["dev"], worktree: null, trusts };
    const step = nextCopy({ ...facts, copies: new Map(Object.entries(copies)) });
    assert.deepEqual(step.read ?? step.found.branch, expected, JSON.stringify([trusts, copies]));
  }
});

test("branch counts with any requires, also in a file that this version cannot land with", () => {
  const bytes = (settings) => Buffer.from(JSON.stringify({ verify: ["true"], ...settings }));
  const named = (settings) => parseBranchSetting(bytes(settings)).branch;
  assert.equal(named({ requires: "0.15", branch: "team/dev" }), "team/dev");
  assert.equal(named({ requires: "9.0", branch: "dev" }), "dev");
  const saved = Buffer.from(
    '\ufeff{\r\n// Ours\r\n"requires": "0.15", "branch": "dev",}',
    "utf16le",
  );
  assert.equal(parseBranchSetting(saved).branch, "dev");
  assert.equal(named({ requires: "0.13", branch: "dev" }), "dev");
  assert.match(parseBranchConfig(bytes({ requires: "0.13", branch: 1 })).warnings[0], /is ignored/);
  for (const branch of ["", "a b", "-f", "HEAD", "refs/heads/dev", "../x", 1]) {
    assert.equal(named({ requires: "0.15", branch }), null);
    assert.throws(() => parseBranchConfig(bytes({ requires: "0.15", branch })), /"branch"/);
  }
});
