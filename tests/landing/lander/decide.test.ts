/** `decide` as a table: a view that is plain data, and the actions that follow from it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { AgentqError } from "../../../src/errors.ts";
import { DEFAULT_CONFIG } from "../../../src/landing/settings/branch-config.ts";
import { decide } from "../../../src/landing/lander/loop/decide.ts";
import { NO_CONTROL } from "../../../src/landing/queue/lease/control.ts";
import { spanOf } from "../../../src/landing/lander/train/cars.ts";

const check = { id: "test", command: "make test", by: "branch" };
const cars = [0, 1, 2, 3].map((number) => ({
  number,
  ticket: { message: { ticket: number, candidate: `candidate${number}` } },
  base: `base${number}`,
  merge: { commit: `commit${number}` },
  checks: [check],
  target: `target${number}`,
  left: null,
}));
const place = (number, state = "waiting", more = {}) => (
  { ticket: cars[number].ticket, car: cars[number], state, findings: [], ...more }
);
const fact = (first, last, machine, verdict = null) => ({
  id: `run${first}${last}`,
  machine,
  subject: spanOf(cars.slice(first, last + 1)).subject,
  startedAt: 10,
  at: 20,
  verdict,
  ...(machine === "here" && { local: { report: "" } }),
});
const PASS = { failed: null };
const FAIL = { failed: { check: "test", exit: 1 } };
const ended = (first, last, outcome) => ({ ...fact(first, last, "here"), outcome });
const broke = (error, last = 0) => [ended(0, last, { kind: "error", error })];
const killed = (times) =>
  Array.from({ length: times }, () => ended(0, 0, { kind: "interrupted", why: "" }));
const passed = (machine) => ({ places: [place(0, "passed", { by: [fact(0, 0, machine, PASS)] })] });
const suspect = (machine, ...behind) => ({
  places: [
    place(0, "suspect", {
      findings: [{ on: "suspect", check, basePasses: true, failure: fact(0, 0, machine, FAIL) }],
    }),
    ...behind.map((number) => place(number)),
  ],
});
const FOUR = cars.map(({ number }) => place(number));
const FREE = { lock: { state: "free" } };
const TAKEN = { lock: { state: "taken", holder: "other" } };
const SOUND = { state: "sound", announced: [], unrecorded: [] };
const SLOT = 'a job slot on this machine (--jobs or "jobs" in agentq.json adds slots)';
const NO_SLOT = { machine: { hasFreeSlot: false } };
const unstartable = new AgentqError("command-not-started", "no sandbox");

function viewOf(view, { places = [place(0)], facts = [], others = [], machine, ...work }) {
  const local = [...facts, ...others].filter((one) => one.local && one.verdict === null);
  return {
    ...{ snapshot: { next: 0, done: null }, lock: { state: "ours" }, branch: SOUND, end: null },
    ...{
      createdAt: 0,
      now: 100,
      ttl: 120_000,
      attempts: 3,
      rejected: new Map(),
      declined: new Map(),
      spentRuns: [],
    },
    work: {
      config: { ...DEFAULT_CONFIG, batch: 8, parallel: work.mode ? 4 : 1 },
      ...{ mode: "serial", train: { places, facts }, facts: [...facts, ...others], trouble: null },
      ...{
        staged: [],
        unposted: [],
        abandoned: [],
        attended: [],
        runsBeyond: 0,
        quietMs: 0,
        graceMs: 3000,
      },
      runs: local.map((one) => ({ ...one, outcome: null })),
      machine: {
        name: "here",
        jobs: 1,
        hasFreeSlot: local.length === 0,
        detached: true,
        ...machine,
      },
      ...work,
    },
    ...view,
    control: { ...NO_CONTROL, ...view.control },
  };
}

function describe({ do: verb, span, lazily, turn, control, line }) {
  if (verb === "note") return control.failures ? `attempt ${control.failures.count}` : [];
  const run = span &&
    (span.subject.control ? "control" : `${span.subject.first}-${span.subject.last}`);
  return [verb, run, lazily && "lazily", turn?.because ?? turn?.why, line?.[0].verdict?.kind]
    .filter(
      Boolean,
    ).join(" ");
}

const shared = (work) => ({ mode: "shared", ...work });
const running = fact(0, 0, "here");
const CPUS = "sleep waiting for the host's CPUs, which are full during another container's check";
const besideRun = (load, ticket = 0, more = {}) =>
  shared({ places: FOUR, facts: [fact(ticket, ticket, "there")], host: { load }, ...more });

// deno-fmt-ignore
const TABLE = [
  ["a free lock is taken before anything is merged", { ...FREE, branch: null, work: null }, {}, "take"],
  ["a held lock is waited for", { ...TAKEN, branch: null, work: null }, {}, "sleep other is landing"],
  ["a pause releases the lock", { end: { why: "paused" } }, passed("here"), "release, sleep paused"],
  ["a partial update is finished first", { branch: { state: "behind" } }, passed("here"), "roll-forward"],
  ["a rewind stops the holder", { branch: { state: "rewound" } }, passed("here"), "fail"],
  ["a rewind is confirmed under the lock", { ...FREE, branch: { state: "rewound" } }, {}, "take"],
  ["an announcement goes before a pause", { end: { why: "paused" }, branch: { ...SOUND, announced: [{ byHost: true, results: [{ ticket: 0 }] }] } }, {}, "ask-host"],
  ["waiting tickets share a run", {}, { places: FOUR }, "start 0-3"],
  ["a failed batch is halved", {}, { places: FOUR, facts: [fact(0, 3, "here", FAIL)] }, "start 0-1"],
  ["a holder keeps the lock during its run", {}, { facts: [running] }, "sleep running"],
  ["a holder without a slot releases the lock", {}, NO_SLOT, `release, sleep waiting for ${SLOT}`],
  ["a waiter without a slot leaves the lock free", FREE, NO_SLOT, `sleep waiting for ${SLOT}`],
  ["a run on another base is stopped", {}, { others: [running] }, "stop"],
  ["a pass is published", {}, passed("here"), "publish, read"],
  ["the host's rules are read again before a hosted pass is announced", {}, { ...passed("here"), mode: "hosted", isMovedByHost: true }, "confirm, announce, read"],
  ["a run that has served its purpose is forgotten", { spentRuns: killed(1) }, {}, "stop, start 0-0"],
  ["and is stopped first if it holds a job slot", { spentRuns: [{ outcome: null }] }, NO_SLOT, "stop"],
  ["a rejection is counted before anything else", { rejected: new Map([[0, unstartable]]) }, passed("here"), "count-rejection"],
  ["whoever ran the checks publishes with one push", { ...FREE, own: 1 }, shared({ ...passed("here"), attended: ["run00"] }), "take lazily"],
  ["others wait for that", { ...FREE, own: 1 }, shared(passed("there")), "sleep waiting for the tickets ahead"],
  ["but not for long", { ...FREE, own: 1 }, shared({ ...passed("there"), quietMs: 9000 }), "take lazily"],
  ["a waiter starts its own run before it claims it", { ...TAKEN, own: 0 }, shared(), "start 0-0"],
  ["and claims it then", { ...TAKEN, own: 0 }, shared({ facts: [running], unposted: [running], attended: ["run00"] }), "post"],
  ["unless it is alone", { own: 0 }, shared({ facts: [running], unposted: [running], attended: ["run00"], isClaimImplied: true }), "sleep running"],
  ["a batch is claimed first, and whole", { ...FREE, own: 0 }, shared({ places: FOUR }), "post, start 0-3"],
  ["an idle lander splits a batch in progress", TAKEN, shared({ places: FOUR, facts: [fact(0, 3, "there")] }), "post, start 0-1"],
  ["no run starts beside another container's on a full host", { ...TAKEN, own: 1 }, besideRun("full"), CPUS],
  ["nor before the load is known", { ...TAKEN, own: 1 }, besideRun("unknown"), "sleep waiting for the tickets ahead"],
  ["nor beside a run that is only presumed", { ...TAKEN, own: 1 }, shared({ places: FOUR, host: { load: "full", presumed: 0 } }), CPUS],
  ["nor for the front, if that run's pass would count for it", { ...TAKEN, own: 0 }, besideRun("full", 3, { facts: [{ ...fact(3, 3, "there"), subject: { first: 3, last: 3, coversFrom: 0, checks: ["test"] } }] }), CPUS],
  ["unless that run is overdue", { ...TAKEN, own: 0 }, besideRun("full", 3, { host: { load: "full", overdueBefore: 2 }, facts: [{ ...fact(3, 3, "there"), startedAt: 1, subject: { first: 3, last: 3, coversFrom: 0, checks: ["test"] } }] }), "post, start 0-2"],
  ["a run starts beside another on idle CPUs", { ...TAKEN, own: 1 }, besideRun("free"), "post, start 1-3"],
  ["the front waits for a run that includes it in another train", { ...TAKEN, own: 0 }, shared({ places: FOUR, host: { load: "full", claims: [{ startedAt: 10, subject: { first: 3, last: 3, coversFrom: 0 } }] } }), CPUS],
  ["the front gets its run on a full host", { ...TAKEN, own: 0 }, besideRun("full", 3), "post, start 0-2"],
  ["and so does an urgent ticket", TAKEN, shared({ places: [place(3)], isUrgent: true, others: [fact(0, 0, "there")], host: { load: "full" } }), "post, start 3-3"],
  ["a full host stops no run", { ...TAKEN, own: 1 }, besideRun("full", 0, { facts: [fact(0, 0, "there"), fact(1, 1, "here")] }), "sleep running"],
  ["a suspect's machine runs the following tickets", {}, suspect("here", 1, 2), "start 1-2"],
  ["or else a control", {}, suspect("here"), "start control"],
  ["another machine runs the suspect if that one is silent", FREE, shared({ ...suspect("there"), quietMs: 3000 }), "post, start 0-0"],
  ["an interrupted run starts again", {}, { runs: killed(2) }, "start 0-0"],
  ["three interruptions are one attempt", {}, { runs: killed(3) }, "stop, attempt 1, release, sleep failed"],
  ["an obstacle is counted", {}, { runs: broke(unstartable) }, "stop, attempt 1, release, sleep failed"],
  ["the last attempt gives the ticket up", { control: { failures: { ticket: 0, count: 2 } } }, { runs: broke(unstartable) }, "record failed"],
  ["a batch with an obstacle is halved", {}, { places: FOUR, runs: broke(unstartable, 3) }, "start 0-1"],
  ["a defect in agentq is never a result", { attempts: 1 }, { runs: broke(new TypeError("not a function")) }, "stop, fail"],
  ["a ticket that turns on signing waits for a key", {}, { ...passed("here"), machine: { cannotPublish: "no key" } }, "release, sleep no key"],
  ["and is given up after a ttl", {}, { ...passed("here"), machine: { cannotPublish: "no key" }, quietMs: 120_000 }, "record failed"],
  ["an urgent ticket takes the slot", {}, { places: [place(3)], isUrgent: true, others: [running] }, "claim-slot, stop"],
  ["or claims the next one", FREE, { places: [place(3)], isUrgent: true, ...NO_SLOT }, `claim-slot, sleep waiting for ${SLOT}`],
  ["but stops no run if there is another", {}, { places: [place(3)], isUrgent: true, others: [running], machine: { hasFreeSlot: true } }, "start 3-3"],
  ["a hosted run needs no slot", {}, { mode: "hosted", places: FOUR, ...NO_SLOT }, "stage 0-3"],
  ["an obsolete staging branch is removed", { end: { why: "idle" } }, { mode: "hosted", places: [], staged: [{ commit: "old" }] }, "unstage, release, sleep idle"],
];

for (const [name, view, work, expected] of TABLE) {
  test(name, () => assert.equal(decide(viewOf(view, work)).flatMap(describe).join(", "), expected));
}
