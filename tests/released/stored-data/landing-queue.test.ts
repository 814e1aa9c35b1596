/** The chains and outboxes that released versions stored. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { runJson } from "../../e2e/harness/agent.ts";
import { holds } from "../../e2e/secrets/world.ts";
import { commit, git } from "../../helpers/git.ts";
import { github } from "../../hosts/fake-github.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { agentOf } from "../../hosts/hosted-repository.ts";
import { landLabelled, openLabelled } from "../../hosts/labels.ts";
import { filesOfMain, forEachVersion, LIMIT, since, unpack } from "./fixtures.ts";

for (const [name, first] of [["chains", "0.1.0"], ["sha256", "0.5.0"]]) {
  since(first)(
    `${name}: results, the pause and the pending ticket are read, and it lands`,
    (version) => {
      const { dir, json, documents } = unpack(`${version}/${name}`);
      const origin = join(dir, "origin.git");
      git(dir, "clone", "-q", "origin.git", "clone");
      git(join(dir, "clone"), "remote", "set-url", "origin", "/mnt/origin.git");
      const clone = { cwd: "clone" };

      const status = json(["status"], clone);
      assert.deepEqual([status.pending, status.paused.reason], [1, "release day"]);
      const results = documents(["log"], clone).reverse();
      assert.deepEqual(results.map(({ ticket, reason, files }) => [ticket, reason, files]), [
        [0, "landed", []],
        [1, "landed", []],
        [2, "verify command failed", []],
        [3, "cancelled", []],
        [4, "merge refused", ["a.txt"]],
      ]);
      assert.equal(results[1].landed, git(origin, "rev-parse", "main"));
      assert.match(results[2].report, /^broken$/m);
      assert.deepEqual(results[4].regions, ["a.txt:1-5"]);
      assert.match(JSON.stringify(json(["show", "1"], clone)), /"title":"Größe: a merge"/);

      const before = git(origin, "rev-parse", "refs/weave/main/done");
      json(["resume"], clone);
      const result = json(["wait", "5"], clone);
      assert.deepEqual([result.outcome, result.drops], ["landed", ["x*"]]);
      assert.deepEqual(filesOfMain(origin), ["a.txt", "b.txt", "e.txt"]);
      assert.equal(git(origin, "rev-parse", "refs/weave/main/done^"), before);
      git(origin, "fsck", "--strict");
    },
  );
}

forEachVersion(
  "outbox: kept submissions are delivered once, in order, with their options",
  (version) => {
    const { dir, json, documents } = unpack(`${version}/outbox`);
    const origin = join(dir, "origin.git");
    const clone = { cwd: "clone" };

    const { pending, submissions } = json(["status"], clone);
    assert.deepEqual([pending, submissions.map(({ ticket }) => ticket)], [1, [0, null, null]]);
    json(["flush"], clone);
    json(["flush"], clone);
    assert.equal(json(["status"], clone).pending, 3);
    const kept = JSON.parse(git(origin, "log", "-1", "--format=%B", "refs/weave/main/queue^"));
    assert.deepEqual([kept.ticket, kept.agentq.title, kept.verify_cmd], [
      1,
      "Kept",
      "test -f b.txt",
    ]);
    documents(["land"], clone);
    assert.deepEqual(filesOfMain(origin), ["a.txt", "b.txt", "c.txt", "d.txt"]);
    assert.equal(git(join(dir, "clone"), "for-each-ref", "refs/agentq-kept"), "");
  },
);

since("0.3.0")("early result: it stands, and the ticket before it lands on top", (version) => {
  const { dir, json } = unpack(`${version}/urgent`);
  const origin = join(dir, "origin.git");
  const clone = { cwd: "clone" };
  const urgent = git(origin, "rev-parse", "main");

  assert.deepEqual(json(["status"], clone).tickets.map(({ stage }) => stage), [
    "waiting",
    "landed",
  ]);
  assert.equal(json(["wait", "0"], clone).tip, urgent);
  assert.equal(json(["wait", "1"], clone).landed, urgent);
  assert.deepEqual(filesOfMain(origin), ["a.txt", "agentq.json", "b.txt", "c.txt"]);
  json(["revert", "1"], clone);
  assert.deepEqual(filesOfMain(origin), ["a.txt", "agentq.json", "b.txt"]);
});

test("0.2.0 result over an early one: the landing stands", LIMIT, () => {
  const { dir, json, documents } = unpack("0.2.0/overwritten");
  const remote = ["--remote", "/mnt/origin.git"];
  const landed = git(join(dir, "origin.git"), "rev-parse", "main");

  assert.equal(json(["wait", "1", ...remote]).landed, landed);
  const reasons = documents(["log", ...remote]).map(({ reason }) => reason);
  assert.deepEqual(reasons, ["landed", "cancelled"]);
});

for (const name of ["removed", "purged"]) {
  since("0.4.0")(`${name} commits: they stay out, and the waiting ticket lands`, (version) => {
    const { dir, json, documents } = unpack(`${version}/${name}`);
    const [origin, clone] = [join(dir, "origin.git"), { cwd: "clone" }];
    const isPurged = name === "purged";

    assert.equal(json(["wait", "3"], clone).outcome, "landed");
    const results = documents(["log"], clone).reverse();
    assert.deepEqual(results.map(({ reason }) => reason), [
      "landed",
      isPurged ? "removed" : "landed",
      "verify command failed",
      "landed",
    ]);
    assert.equal(/^bad$/m.test(results[2].report), !isPurged);
    for (const branch of isPurged ? ["ticket-1", "ticket-0"] : ["ticket-1"]) {
      git(join(dir, "clone"), "checkout", "-qf", branch);
      commit(join(dir, "clone"), "Go on", { "next.txt": "next\n" });
      assert.equal(json(["submit"], { ...clone, status: 1 }).error.code, "needs-sync");
    }
    json(["sync"], clone);
    json(["submit"], clone);
    assert.deepEqual(filesOfMain(origin), [
      "a.txt",
      "agentq.json",
      "kept.txt",
      "next.txt",
      "waiting.txt",
    ]);
    git(origin, "fsck", "--strict");
  });
}

test("0.16.0 outbox: a credential that it let through is stopped on delivery", LIMIT, () => {
  const { dir, json, run } = unpack("0.16.0/unguarded");
  const [origin, clone] = [join(dir, "origin.git"), { cwd: "clone" }];

  assert.match(String(run(["land"], { ...clone, from: "stderr" })), /\.env/);
  const { kept: [{ error }] } = json(["flush"], { ...clone, status: 2 });
  assert.equal(error.code, "secret-found");
  for (const hint of error.hint.match(/(?<=agentq )(?:flush|scrub).*/g)) {
    run(hint.split(" "), clone);
  }
  json(["submit"], clone);
  assert.deepEqual(filesOfMain(origin), ["a.txt", "agentq.json", "work.txt"]);
  assert.ok(!holds(origin, "PASSWORD=unguarded"));
});

since("0.15.0")("named branch: the waiting task and a new one land there", (version) => {
  const { dir, json } = unpack(`${version}/named-branch`);
  const [origin, clone] = [join(dir, "origin.git"), { cwd: "clone" }];

  assert.equal(json(["wait", "1"], clone).outcome, "landed");
  json(["start"], clone);
  commit(join(dir, "clone"), "Go on", { "two.txt": "two\n" });
  assert.equal(json(["submit"], clone).outcome, "landed");
  const added = git(origin, "diff", "--name-only", "main", "dev").split("\n");
  assert.deepEqual(added, ["one.txt", "two.txt", "waiting.txt"]);
  assert.deepEqual(filesOfMain(origin), ["a.txt", "agentq.json"]);
});

since("0.18.0", "0.19.0")("rewinds: a lander lets the worktree empty its own list", (version) => {
  const { dir, json } = unpack(`${version}/rewinds`);

  assert.equal(json(["wait", "2", "--remote", "/mnt/origin.git"]).outcome, "landed");
  assert.equal(git(join(dir, "origin.git"), "show", "main:a.txt"), "a");
});

since("0.4.0")("label records: no head gets a second ticket or comment", async (version) => {
  const { dir } = unpack(`${version}/labels`);
  const repo = await startFake(github);
  try {
    git(repo.dir, "fetch", "-q", join(dir, "origin.git"), "refs/*:refs/*");
    for (const name of ["bad", "good"]) await openLabelled(repo, name);
    const agent = agentOf(repo);
    await runJson(agent, ["resume"]);
    const { results } = await landLabelled(repo, agent);
    assert.deepEqual(results.map(({ ticket, outcome }) => [ticket, outcome]), [[1, "landed"]]);
    assert.deepEqual(repo.state.pulls.map(({ comments }) => comments.length), [0, 1]);
  } finally {
    await repo.server.close();
  }
});
