/** Released binaries and this version in one queue. */
import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { installingProject } from "../e2e/checks/installing.ts";
import { agentCommit, makeAgent, run, runJson } from "../e2e/harness/agent.ts";
import { results } from "../e2e/harness/chains.ts";
import { makeOrigin, pushOutside } from "../e2e/harness/origin.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { git } from "../helpers/git.ts";
import { releasedBinary } from "../helpers/released.ts";
import { sample, size } from "../helpers/size.ts";

function fleet(verify, contents) {
  const settings = { verify, parallel: 4, batch: 8, method: "squash" };
  const origin = makeOrigin({ files: { "agentq.json": JSON.stringify(settings) } });
  const agents = contents.map(() => makeAgent(origin));
  agents.forEach((agent, i) => agentCommit(agent, { [`change-${i}`]: contents[i] }));
  return { origin, agents, old: { binary: releasedBinary() } };
}

const OLDER = [
  "0.2.0",
  "0.4.0",
  "0.5.0",
  "0.6.0",
  "0.7.0",
  "0.8.0",
  "0.9.0",
  "0.10.0",
  "0.11.0",
  "0.12.0",
  "0.13.0",
  "0.14.0",
];

for (const version of [...size(["0.5.0"], OLDER), "0.15.0"]) {
  scenario(`${version} and this version land in one parallel queue`, async () => {
    const { agents } = fleet("! grep -qs bad change-*", ["good", "good", "bad", "good"]);
    const old = { binary: releasedBinary(version) };
    const done = await Promise.all(
      agents.map((agent, i) => run(agent, ["submit"], i % 2 ? old : {})),
    );
    assert.deepEqual(done.map(({ status }) => status), [0, 0, 1, 0]);
  });
}

scenario(
  "0.4.0 lands in a queue that this version has purged, and keeps removed commits out",
  async () => {
    const { origin, agents: [a, b] } = fleet([{ run: "true" }], ["removed", "waiting"]);
    const old = { binary: releasedBinary("0.4.0") };
    await runJson(a, ["submit"]);
    await runJson(b, ["submit", "--no-wait"]);
    git(origin.dir, "update-ref", "refs/heads/main", origin.initial);
    await runJson(b, ["resume", "--accept-tip", origin.initial]);
    for (const args of [["pause"], ["purge", "--apply"], ["resume"]]) await runJson(b, args);
    await runJson(b, ["wait", "1"], 0, old);
    agentCommit(a, { next: "next" });
    assert.equal((await runJson(a, ["submit"], 1, old)).error.code, "needs-sync");
    assert.equal(git(origin.dir, "ls-tree", "--name-only", "main"), "agentq.json\nchange-1");
  },
);

const SHARED_LEVELS = [
  ...size([], [["0.9", "0.9.0"], ["0.9", "0.10.0"], ["0.11", "0.11.0"], ["0.12", "0.12.0"], [
    "0.13",
    "0.13.0",
  ], ["0.13", "0.14.0"]]),
  ["0.15", "0.15.0"],
];

for (const [level, version] of SHARED_LEVELS) {
  scenario(`at level ${level}, ${version} and this version finish each other's tasks`, async () => {
    const origin = makeOrigin();
    const [a, b] = [makeAgent(origin), makeAgent(origin)];
    const old = { binary: releasedBinary(version) };
    await runJson(a, ["init", "--verify-cmd", "! grep -qs bad change-*"], 0, old);
    await runJson(a, ["submit", "-m", "Set up agentq"]);
    assert.equal(JSON.parse(git(origin.dir, "show", "main:agentq.json")).requires, level);

    for (const [task, author, other] of [["old", old, {}], ["new", {}, old]]) {
      await runJson(a, ["start"], 0, author);
      agentCommit(a, { [`change-${task}`]: "bad" });
      await runJson(a, ["submit", "--no-wait", "--key", task], 0, author);
      await runJson(b, ["land"], 0, other);
      await runJson(b, ["reopen", "--next"], 0, other);
      agentCommit(b, { [`change-${task}`]: "good" });
      await runJson(b, ["submit", "--no-wait"], 0, other);
      await runJson(a, ["wait", "--key", task], 0, author);
      assert.equal(git(origin.dir, "show", `main:change-${task}`), "good");
    }
  });
}

const LEVELS = ["0.4", "0.5", "0.6", "0.7", "0.8", "0.9", "0.11", "0.12", "0.13", "0.15"];

for (const requires of sample(LEVELS, 4)) {
  scenario(`at level ${requires}, 0.15.0 and this version land each other's tickets`, async () => {
    const settings = { requires, verify: ["! grep -qs bad change-*"], method: "squash" };
    const origin = makeOrigin({ files: { "agentq.json": JSON.stringify(settings) } });
    const old = { binary: releasedBinary("0.15.0") };
    for (const [name, author, lander] of [["old", old, {}], ["new", {}, old]]) {
      for (const [content, status] of [["good", 0], ["bad", 1]]) {
        const agent = makeAgent(origin);
        agentCommit(agent, { [`change-${name}-${content}`]: content });
        const { ticket } = await runJson(agent, ["submit", "--no-wait"], 0, author);
        await runJson(makeAgent(origin), ["land"], 0, lander);
        await runJson(agent, ["wait", String(ticket)], status, author);
      }
    }
    const files = git(origin.dir, "ls-tree", "--name-only", "main").split("\n");
    assert.deepEqual(files, ["agentq.json", "change-new-good", "change-old-good"]);
  });
}

for (const version of [...size([], ["0.12.0", "0.13.0", "0.14.0"]), "0.15.0"]) {
  scenario(`${version} and this version finish each other's jobs in the origin`, async () => {
    const origin = makeOrigin();
    const agent = makeAgent(origin);
    const old = { binary: releasedBinary(version) };
    const queue = (options, ...args: string[]) =>
      runJson(agent, ["queue", ...args, "--backend", "origin:"], 0, options);

    await queue({}, "create", "jobs");
    for (const [id, producer, consumer] of [["old", old, {}], ["new", {}, old]]) {
      await queue(producer, "enqueue", "jobs", `${id} data`, "--id", id);
      assert.equal((await queue(consumer, "dequeue", "jobs", "--owner", "ada")).data, `${id} data`);
      await queue(producer, "ack", "jobs", id, "--owner", "ada");
    }
    const { pending, processing } = await queue(old, "status", "jobs");
    assert.deepEqual([pending, processing], [0, 0]);
  });
}

/** Lands each change with its version in one clone, and returns the number of installs after each. */
async function countInstalls(suffix: string, changes): Promise<number[]> {
  const project = installingProject({ settings: { requires: "0.13" } });
  const agent = project.clone();
  const url = join(project.shared, `app${suffix}`);
  symlinkSync(project.origin.dir, url);
  git(agent.dir, "config", "remote.origin.url", url);
  const counts = [];
  for (const [version, files] of changes) {
    const { status, stderr } = await project.submit(agent, files, version);
    assert.equal(status, 0, stderr);
    counts.push(project.installs());
  }
  return counts;
}

const UPDATE = { "package-lock.json": "2" };

scenario(
  "an installation of 0.14.0 costs at most one more, and neither uses a stale one",
  async () => {
    const old = { binary: releasedBinary("0.14.0") };
    const [first, second, third, updated, restored] = await countInstalls(".git", [
      [old],
      [{}],
      [{}],
      [old, UPDATE],
      [{}, { "package-lock.json": "1" }],
    ]);
    assert.equal(first, 1);
    assert.ok(second <= 2, `${second} installs`);
    assert.deepEqual([third, updated, restored], [second, second + 1, second + 2]);
  },
);

scenario("0.15.0 and this version use each other's installation", async () => {
  const old = { binary: releasedBinary("0.15.0") };
  const changes = [[old], [{}], [{}, UPDATE], [old]];
  assert.deepEqual(await countInstalls(".git", changes), [1, 1, 2, 2]);
});

// Unlike 0.13.0, this version ignores the ".git" of a URL when it names a pool of checkouts. Neither reads the other's
// record of a setup, so in a shared checkout each change of version installs again.
for (
  const [where, suffix, expected] of size([], [
    ["each has a checkout", ".git", [1, 2, 2, 2, 3, 4]],
    ["they share a checkout", "", [1, 2, 2, 3, 4, 5]],
  ])
) {
  scenario(`an installation of 0.13.0 costs one more, where ${where}`, async () => {
    const old = { binary: releasedBinary("0.13.0") };
    const changes = [[old], [{}], [{}], [old], [old, UPDATE], [{}]];
    assert.deepEqual(await countInstalls(suffix, changes), expected);
  });
}

const TOO_OLD = [
  ["0.5", "0.4.0"],
  ["0.6", "0.5.0"],
  ["0.7", "0.6.0"],
  ["0.8", "0.7.0"],
  ["0.9", "0.8.0"],
  ["0.10", "0.9.0"],
  ["0.11", "0.10.0"],
  ["0.12", "0.11.0"],
  ["0.13", "0.12.0"],
  ["0.14", "0.13.0"],
  ["0.15", "0.14.0"],
  ["0.16", "0.15.0"],
];

for (const [requires, version] of [...size([TOO_OLD[0]], TOO_OLD.slice(0, -1)), TOO_OLD.at(-1)]) {
  scenario(
    `where ${requires} is required, ${version} queues and reads results but lands nothing`,
    async () => {
      const { origin, agents: [a, b] } = fleet([{ run: "true" }], ["old", "new"]);
      const old = { binary: releasedBinary(version) };
      pushOutside(origin, {
        "agentq.json": JSON.stringify({ requires, verify: [{ run: "true" }] }),
      });
      await runJson(a, ["submit", "--no-wait"], 0, old);
      assert.match(
        (await runJson(a, ["land"], 2, old)).error.message,
        new RegExp(`requires agentq ${requires}`),
      );
      assert.deepEqual(results(origin), []);
      await runJson(b, ["submit"]);
      assert.equal((await runJson(a, ["wait", "0"], 0, old)).outcome, "landed");
    },
  );
}

scenario("0.2.0 reads a queue with an urgent ticket, and records nothing in it", async () => {
  const { origin, agents: [a, b], old } = fleet([{ run: "true" }], ["ordinary", "urgent"]);
  await runJson(a, ["submit", "--no-wait"], 0, old);
  const { landed } = await runJson(b, ["submit", "--urgent"]);
  assert.equal((await runJson(a, ["status"], 0, old)).rewound, false);
  assert.deepEqual([(await run(a, ["land"], old)).status, results(origin)], [2, []]);
  const stages = (await runJson(a, ["status"])).tickets.map(({ stage }) => stage);
  assert.deepEqual(stages, ["waiting", "landed"]);

  assert.equal((await runJson(a, ["wait", "0"])).tip, landed);
  const { complete, rewound } = await runJson(a, ["status"], 0, old);
  assert.deepEqual([complete, rewound], [true, false]);
  assert.equal((await runJson(a, ["show", "1"], 0, old)).result.landed, landed);
});

scenario("an early result stands, although 0.2.0 records the ticket as cancelled", async () => {
  const { origin, agents: [a, b, c], old } = fleet([{ run: "true" }], ["plain", "fix", "fix"]);
  await runJson(a, ["submit", "--no-wait"], 0, old);
  const { landed } = await runJson(b, ["submit", "--urgent"]);
  await runJson(c, ["submit", "--urgent"]);
  for (const ticket of ["0", "1", "2"]) await run(a, ["cancel", ticket], old);
  await run(a, ["land"], old);
  assert.deepEqual(results(origin).map(({ reason }) => reason), Array(3).fill("cancelled"));

  assert.equal((await runJson(b, ["wait", "1"])).landed, landed);
  assert.equal((await runJson(a, ["show", "2"])).state, "landed");
  const log = (await run(a, ["log", "--json"])).stdout.trim().split("\n");
  assert.deepEqual(log.map((line) => JSON.parse(line).reason), ["landed", "landed", "cancelled"]);
  // The record of the squash is needed to land a commit on top of the candidate.
  agentCommit(b, { "change-1": "edited" });
  await runJson(b, ["submit"]);
  await runJson(a, ["revert", "2"]);
  assert.equal(git(origin.dir, "ls-tree", "--name-only", "main"), "agentq.json\nchange-1");
});

for (const version of size(["0.3.0"], ["0.2.0", "0.3.0"])) {
  scenario(`${version} shares a queue with a record of removed commits`, async () => {
    const { origin, agents: [a, b, c] } = fleet("true", ["removed", "old client", "new client"]);
    const old = { binary: releasedBinary(version) };
    await runJson(a, ["submit"]);
    git(origin.dir, "update-ref", "refs/heads/main", origin.initial);
    await runJson(b, ["resume", "--accept-tip", pushOutside(origin, { other: "x" })]);
    await runJson(c, ["submit", "--no-wait"]);
    await runJson(b, ["submit"], 0, old);

    agentCommit(a, { next: "next" });
    const { ticket } = await runJson(a, ["submit", "--no-wait"], 0, old);
    await run(c, ["land"]);
    const { reason, report } = await runJson(a, ["wait", String(ticket)], 1, old);
    assert.equal(reason, "contains removed commits");
    assert.match(report, /agentq sync.*0\.4/s);
    const files = git(origin.dir, "ls-tree", "--name-only", "main").split("\n");
    assert.deepEqual(files, ["agentq.json", "change-1", "change-2", "other"]);
  });
}
