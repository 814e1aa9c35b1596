/** A night and its morning in a terminal. AGENTQ_TEST_UPDATE=1 rewrites the snapshots. */
import assert from "node:assert/strict";
import fs from "node:fs";
import process from "node:process";
import { test } from "node:test";
import { describeMorning } from "../../cli/output/run.ts";
import { frame, openLiveView, resultLine } from "../../cli/output/run-live.ts";
import { widthOf } from "../../src/platform/format.ts";
import { failureOf } from "../../src/run/job/refusal.ts";

const at = (minutes) => new Date(2027, 0, 5, 22, minutes).getTime();

const job = (title, state, outcome, more = {}) => ({
  ...{ title, state, outcome, queue: "night", branch: "main", isRecent: true, runs: 1 },
  id: `${title.toLowerCase().match(/[a-z]+/g).join("-")}-0123456789`,
  ...{ isDone: state === "landed", isSetAside: false, waitsFor: null, marks: [], stage: null },
  ...{ reason: null, blocked: null, failure: null, command: null, failed: null, activity: null },
  ...{ changes: null, costUsd: 0.52, nightCostUsd: 0.52, endedAt: at(9) },
  startedAt: at(0),
  line: null,
  ...more,
});
const changes = (path, added, removed) => ({ fileCount: 1, added, removed, files: [{ path }] });
const asking = job("Add foreign_key", "needs-person", "dead-letter", {
  blocked:
    "Should the suffix be _id or Id? Rails has a flag for it, and the item does not say.\nlanded  \x1b[2JAll",
  failed: "add-foreign-key-0123456789",
});
const failing = job("Make ordinal accept floats", "failed", "dead-letter", {
  reason: "it has not landed: verify command failed",
  failure: "FAILED test_inflection.py::test_ordinal[4-4th]\na required check exited 1: pytest -q",
  ...{ failed: "make-ordinal-accept-floats-0123456789", command: "agentq show", runs: 4 },
  ...{ costUsd: 2.08, nightCostUsd: 1.04, endedAt: at(70) },
});
const ENDED = [
  job('Treat "aircraft" as uncountable', "landed", "landed", { changes: changes("a.py", 1, 0) }),
  job(`Show ${"日本語のタイトル".repeat(7)}\x1b[31m`, "landed", "landed", {
    changes: changes("b.py", 5, 0),
  }),
  job("Remove the old importer", "landed", "landed", {
    changes: changes("importer.py", 0, 80),
    marks: [{ kind: "deleted", items: ["importer.py"] }],
  }),
  job("Document foreign_key", "waiting", "dead-letter", { waitsFor: asking.id }),
  asking,
  job("Test on Python", "needs-person", "approval", { changes: changes("ci.yml", 1, 0) }),
  failing,
  job("Check the licence", "no-change", "dead-letter", { isDone: true, reason: "it is MIT" }),
];
const OTHERS = [
  job("Add titleize", "landed", "landed", { isRecent: false }),
  job("Add humanize", "failed", "dead-letter", { isRecent: false, failed: "add-humanize" }),
  job("Drop tableize", "failed", "dead-letter", { isSetAside: true, failed: "drop-tableize" }),
];
const morning = (columns, more = {}) =>
  describeMorning({ queue: "night", jobs: [...ENDED, ...OTHERS], where: "", ...more }, columns);

function night(columns) {
  const repairing = { ...failing, state: "working", outcome: "unfinished", stage: "repairing" };
  const landing = job("Add deconstantize", "landing", "unfinished", { stage: "landing" });
  const ended = ENDED.filter((one) => one !== failing);
  const lines = [...ended, repairing].map((one, index) =>
    resultLine(one, { parent: asking.title, since: at(index) }, columns, at(index + 3))
  );
  const busy = [
    { job: repairing, since: at(4), activity: "Edit: inflection/__init__.py" },
    { job: landing, since: at(11), activity: "" },
  ];
  const state = { jobs: [...ended, repairing, landing], busy, beganAt: at(0), budget: 20 };
  return [...lines, "", ...frame(state, { columns, rows: 24 }, at(15))].join("\n");
}

for (const columns of [80, 120]) {
  test(`a night and its morning at ${columns} columns`, () => {
    const text = `${night(columns)}\n\n${morning(columns)}\n`;
    const path = new URL(`snapshots/night-${columns}.txt`, import.meta.url);
    if (process.env.AGENTQ_TEST_UPDATE) fs.writeFileSync(path, text);
    assert.equal(text, fs.readFileSync(path, "utf8"));
  });
}

test("only a command has an id, or is wider than the terminal", () => {
  for (const columns of [30, 60, 80, 120]) {
    const lines = `${night(columns)}\n${morning(columns, { showsAll: true })}`.split("\n");
    for (const line of lines.filter((one) => !/agentq \w+ /.test(one))) {
      assert.ok(widthOf(line) <= columns && !/0123456789|\x1b/.test(line), line);
    }
  }
});

test("--all lists what is folded, with no command for a job that is set aside", () => {
  assert.match(
    morning(80, { showsAll: true }),
    /Add titleize[^]*Drop tableize.*\n\n/,
  );
});

test("the block fits a low terminal", () => {
  const busy = Array(50).fill({ job: ENDED[0], since: 0, activity: "" });
  assert.equal(frame({ jobs: [], busy, beganAt: 0 }, { columns: 80, rows: 10 }, 0).length, 9);
});

test("an item that was removed has its command, however long ago it ran", () => {
  const removed = (more) => {
    const one = job("Old", "removed", "removed", { id: "old", isRecent: false, line: 1, ...more });
    return morning(80, { jobs: [one] });
  };
  assert.match(removed({ failed: "old" }), /^ +agentq queue failed retry night old$/m);
  assert.match(removed({ canBeSentBack: true }), /^ +agentq .* retry night old --note WHY$/m);
  assert.doesNotMatch(removed({ failed: "old", isSetAside: true }), /retry/);
});

test("--all is not offered for jobs of which this machine has no record", () => {
  const one = job("Old", "landed", "landed-earlier", { isRecent: false, startedAt: null });
  assert.match(morning(80, { jobs: [one] }), /\n\nLanded earlier, .*: 1 job\.$/);
});

test("a job that is set aside gets no line when it returns to the queue", async () => {
  const lines = [];
  const progress = { line: (text) => lines.push(text), block() {}, clear() {} };
  const view = openLiveView(progress, undefined, () => "night");
  await view.show(asking);
  view.show(job("Ticked", "waiting", "unfinished", { isSetAside: true }));
  view.close();
  assert.deepEqual(lines, ["night"]);
});

test("a failure shows the tests that failed, or else the check's last lines", () => {
  const end = "# skipped 0\n# todo 0\n# duration_ms 9\na required check exited 1: node --test";
  const failure = (report) => failureOf({ report, verify: { cmd: "node --test" } });
  assert.equal(
    failure(`ok 1 - pads\nnot ok 2 - trims\n${end}`),
    "not ok 2 - trims\na required check exited 1: node --test",
  );
  assert.equal(failure(`# cancelled 1\n${end}`), end);
});
