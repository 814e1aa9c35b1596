/**
 * Data that released versions stored opens whole, and work on it goes on. See write-fixtures.ts.
 * Text may change, so a test searches it only for a stored fact that no JSON shows.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openBackend, openOrigin } from "../../mod.ts";
import {
  LABELS,
  openIndex,
  readCheckpoint,
} from "../../src/landing/clone/tasks/ledger/checkpoint.ts";
import { CLAIM_MS } from "../../src/landing/queue/chain/claims.ts";
import { binary, runJson } from "../e2e/harness/agent.ts";
import { holds } from "../e2e/secrets/world.ts";
import { commit, git } from "../helpers/git.ts";
import { size } from "../helpers/size.ts";
import { github } from "../hosts/fake-github.ts";
import { startFake } from "../hosts/fake-host.ts";
import { agentOf } from "../hosts/hosted-repository.ts";
import { landLabelled, openLabelled } from "../hosts/labels.ts";
import { startRedis } from "../queuefs/helpers/redis.ts";
import {
  FILE_BACKENDS,
  HOOK_EVENT,
  installClaude,
  makePlace,
  pendingMessages,
  resolveMessage,
} from "./place.ts";

const fixture = (path: string) => join(import.meta.dirname, "fixtures", path);
const LIMIT = { timeout: 120_000 };

function unpack(name: string) {
  const place = makePlace(binary(), 1);
  execFileSync("tar", ["-xpzf", fixture(`${name}.tar.gz`), "--no-same-owner", "-C", place.dir]);
  return place;
}

const VERSIONS = readdirSync(fixture(".")).sort(new Intl.Collator("en", { numeric: true }).compare);
const isBefore = (a: string, b: string): boolean => VERSIONS.indexOf(a) < VERSIONS.indexOf(b);

/** Returns a function that defines a test for `first`, for the last version, and at full size for those between. */
const since =
  (first: string, last = VERSIONS.at(-1)) => (name: string, body: (version: string) => unknown) => {
    const between = VERSIONS.slice(VERSIONS.indexOf(first) + 1, VERSIONS.indexOf(last));
    for (const version of new Set([first, ...size([], between), last])) {
      test(`${version} ${name}`, LIMIT, () => body(version));
    }
  };
const forEachVersion = since("0.1.0");

const filesOfMain = (origin: string) => git(origin, "ls-tree", "--name-only", "main").split("\n");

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

/** Records expire, so their times are moved to the present. */
function renewRecords(directory: string): void {
  const names = readdirSync(directory, { recursive: true });
  for (const name of names.filter((name) => /\.(json|end|log)$/.test(name))) {
    const text = readFileSync(join(directory, name), "utf8");
    const renewed = text.replace(/"(at|startedAt|endedAt)":\d+/g, `"$1":${Date.now()}`);
    writeFileSync(join(directory, name), renewed);
  }
}

since("0.2.0")("refusal record: a rewrite that drops the other side is recognized", (version) => {
  const { dir, json } = unpack(`${version}/refusal`);
  const clone = join(dir, "clone");
  // Since 0.6.0, the task's record in the clone holds the refusal.
  if (isBefore(version, "0.6.0")) renewRecords(join(dir, "state/refusals"));
  git(clone, "fetch", "-q", "../origin.git", "main");
  git(clone, "checkout", "-qf", "--detach", "FETCH_HEAD");
  commit(clone, "Overwrite", { "a.txt": "the work that was refused\n" });

  assert.match(json(["submit"], { cwd: "clone", status: 1 }).report, /the work that landed first/);
  const ticket = git(join(dir, "origin.git"), "log", "-1", "--format=%B", "refs/weave/main/queue");
  assert.equal(JSON.parse(ticket).agentq.replaces.ticket, 1);
});

test("a refusal of 0.5.0 is read once, and does not hold up other work", LIMIT, () => {
  const { dir, json } = unpack("0.5.0/refusal");
  const [clone, refusals] = [join(dir, "clone"), join(dir, "state/refusals")];
  const records = (): string[] =>
    readdirSync(refusals, { recursive: true }).filter((name) => name.endsWith(".json"));
  assert.equal(records().length, 1);
  git(clone, "fetch", "-q", "../origin.git", "main");
  git(clone, "checkout", "-qf", "--detach", "FETCH_HEAD");
  commit(clone, "Other work", { "other.txt": "other\n" });

  assert.equal(json(["submit"], { cwd: "clone" }).outcome, "landed");
  json(["wait"], { cwd: "clone" });
  assert.deepEqual(records(), []);
});

since("0.2.0")("lane entry: another machine lands on its verdict", (version) => {
  const { dir, json } = unpack(`${version}/verdict`);
  rmSync(join(dir, "state"), { recursive: true });

  const { outcome, report } = json(["wait", "0"], { cwd: "clone" });
  assert.deepEqual([outcome, report], ["landed", "checked"]);
  assert.equal(readFileSync(join(dir, "runs"), "utf8"), "checked\n");
});

since("0.2.0")("run record: its verdict and its log are used", (version) => {
  const { dir, json, run } = unpack(`${version}/verdict`);
  renewRecords(join(dir, "state/runs"));
  git(join(dir, "origin.git"), "update-ref", "-d", "refs/weave/main/spec/0");

  assert.equal(json(["wait", "0"], { cwd: "clone" }).outcome, "landed");
  assert.equal(readFileSync(join(dir, "runs"), "utf8"), "checked\n");
  assert.match(String(run(["show", "0", "--log"], { cwd: "clone" })), /^checked$/m);
});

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

since("0.5.0")("task note: its cancelled work does not go with the next task", (version) => {
  const { dir, json } = unpack(`${version}/task-notes`);
  commit(join(dir, "clone"), "Go on", { "next.txt": "next\n" });

  assert.equal(json(["submit"], { cwd: "clone", status: 1 }).error.code, "earlier-work");
  json(["submit", "--include", "HEAD^"], { cwd: "clone" });
  assert.deepEqual(filesOfMain(join(dir, "origin.git")), [
    "a.txt",
    "agentq.json",
    "cancelled.txt",
    "next.txt",
  ]);
});

since("0.5.0")("copies: the copy of a ticket that is cancelled later stays out", (version) => {
  const { dir, json } = unpack(`${version}/copies`);
  json(["cancel", "0"], { cwd: "clone" });

  assert.equal(
    json(["wait", "1"], { cwd: "clone", status: 1 }).reason,
    "contains a cancelled ticket",
  );
  assert.deepEqual(filesOfMain(join(dir, "origin.git")), ["a.txt", "agentq.json"]);
});

test("0.5.0 refusals: one is asked about, and the discarded one does not come back", LIMIT, () => {
  const { dir, json } = unpack("0.5.0/discarded");
  const clone = join(dir, "clone");
  renewRecords(join(dir, "state"));
  commit(clone, "Next", { "next.txt": "next\n" });

  assert.equal(json(["submit"], { cwd: "clone", status: 1 }).error.code, "earlier-work");
  assert.equal(git(clone, "for-each-ref", "--format=%(subject)", "refs/agentq-tasks"), "Refused");
});

test("0.5.0 stack: after a rebase, it is queued again with its flags", LIMIT, () => {
  const { dir, json } = unpack("0.5.0/stack");
  const [origin, clone] = [join(dir, "origin.git"), join(dir, "clone")];
  renewRecords(join(dir, "state"));
  git(clone, "config", "core.logAllRefUpdates", "true");
  git(dir, "clone", "-q", origin, "other");
  commit(join(dir, "other"), "Theirs", { "theirs.txt": "theirs\n" });
  git(join(dir, "other"), "push", "-q");
  git(clone, "pull", "-q", "--rebase", "../origin.git", "main");

  assert.equal(json(["submit"], { cwd: "clone" }).ticket, 3);
  assert.equal(git(origin, "log", "--format=%s", "main"), "Two\nTitled\nTheirs\nFirst");
});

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

const statesIn = ({ tasks }): string[] => tasks.map(({ name, state }) => `${name} ${state}`);

since("0.6.0")("task records and draft: the stack is listed, and the draft returns", (version) => {
  const { dir, json } = unpack(`${version}/draft`);
  const clone = { cwd: "clone" };

  assert.deepEqual(statesIn(json(["status"], clone)), ["t1 landed", "t2 refused", "t3 blocked"]);
  json(["reopen", "d1"], clone);
  assert.equal(git(join(dir, "clone"), "show", "HEAD:committed.txt"), "committed");
  assert.equal(readFileSync(join(dir, "clone/edited.txt"), "utf8"), "edited\n");
});

since("0.6.0")("reopened task: its repair lands the stack, and the draft returns", (version) => {
  const { dir, json } = unpack(`${version}/repair`);
  const [origin, clone] = [join(dir, "origin.git"), { cwd: "clone" }];

  assert.deepEqual(statesIn(json(["status"], clone)), ["t1 landed", "t2 reopened", "t3 blocked"]);
  json(["submit"], clone);
  assert.equal(git(origin, "log", "--format=%s", "main"), "above\nbelow\nlanded\nFirst");
  assert.equal(git(origin, "show", "main:below.txt"), "fixed");
  for (const name of ["committed", "edited"]) {
    assert.equal(readFileSync(join(dir, `clone/${name}.txt`), "utf8"), `${name}\n`);
    assert.ok(!filesOfMain(origin).includes(`${name}.txt`));
  }
});

test("0.6.0 tasks without `shared`: another clone lists them, and can take one", LIMIT, () => {
  const { dir, json } = unpack("0.6.0/repair");
  const identity = ["-c", "user.name=Ben", "-c", "user.email=ben@example.com"];
  git(dir, "clone", "-q", ...identity, "origin.git", "other");
  git(join(dir, "other"), "remote", "set-url", "origin", "/mnt/origin.git");

  const { open } = json(["status"], { cwd: "other" });
  assert.deepEqual(open.map(({ number, needs }) => `${number} ${needs}`), ["1 repair", "2 parent"]);
  const { outcome, number, title } = json(["reopen", "--next"], { cwd: "other" });
  assert.deepEqual([outcome, number, title], ["reopened", 1, "below"]);
});

since("0.6.0")("decisions: each one stands, and the open ticket can be approved", (version) => {
  const { dir, json, documents } = unpack(`${version}/decisions`);
  const [origin, clone] = [join(dir, "origin.git"), { cwd: "clone" }];

  assert.deepEqual(documents(["log", "--open"], clone).map(({ ticket }) => ticket), [3]);
  assert.equal(json(["wait", "t1"], clone).approvedBy, "Ada <ada@example.com>");
  const { reason, decision } = json(["wait", "t2"], { ...clone, status: 1 });
  assert.deepEqual([reason, decision.reason], ["declined", "Keep the old column"]);
  assert.equal(json(["status", "2"], clone).state, "cancelled");
  json(["approve", "2", "--yes"], { ...clone, status: 2 });
  json(["approve", "3", "--yes"], clone);
  assert.deepEqual(filesOfMain(origin), ["a.txt", "agentq.json", "approved.sql", "open.sql"]);
});

since("0.7.0")("keys: a new clone finds the landed job, and repairs the refused one", (version) => {
  const { dir, json } = unpack(`${version}/shared-tasks`);
  const origin = join(dir, "origin.git");
  const first = git(origin, "rev-parse", "main^");
  const repeat = (key: string) => {
    git(dir, "clone", "-q", "origin.git", key);
    git(join(dir, key), "remote", "set-url", "origin", "/mnt/origin.git");
    git(join(dir, key), "reset", "-q", "--hard", first);
    commit(join(dir, key), "Second attempt", { [`${key}.txt`]: "good\n" });
    return json(["submit", "--key", key], { cwd: key });
  };

  assert.equal(repeat("landed").ticket, 0);
  assert.equal(repeat("refused").number, 1);
  assert.deepEqual(filesOfMain(origin), ["a.txt", "agentq.json", "landed.txt", "refused.txt"]);
});

since("0.7.0")("claim: the withdrawn task is open to others, and its repair lands", (version) => {
  const { dir, json } = unpack(`${version}/shared-tasks`);
  const open = () =>
    json(["status", "--remote", "/mnt/origin.git"]).open.map(({ number }) => number);

  assert.deepEqual(open(), [1, 2]);
  json(["submit"], { cwd: "clone" });
  assert.equal(git(join(dir, "origin.git"), "show", "main:claimed.txt"), "fixed");
  assert.deepEqual(open(), [1]);
});

since("0.8.0")(
  "checkpoint: old tasks keep their keys, messages, reverts and cancels",
  (version) => {
    const { dir, json } = unpack(`${version}/checkpoint`);
    const remote = ["--remote", "/mnt/origin.git"];
    const task = (key: string) => json(["status", "--key", key, ...remote]);

    assert.equal(task("landed").message.trim(), "Add search\n\nIt ignores case.");
    for (const [key, reason] of [["reverted", "Too slow"], ["cancelled", "Not wanted"]]) {
      const { state, ended } = task(key);
      assert.deepEqual([state, ended.reason], [key, reason]);
    }
    assert.deepEqual(json(["status", ...remote]).open.map(({ key }) => key), ["refused"]);
    git(dir, "clone", "-q", "origin.git", "clone");
    git(join(dir, "clone"), "remote", "set-url", "origin", "/mnt/origin.git");
    commit(join(dir, "clone"), "Second attempt", { "refused.txt": "good\n" });
    assert.equal(json(["submit", "--key", "refused"], { cwd: "clone" }).number, 1);
  },
);

// Commands pass over a checkpoint that they cannot use, so their answers do not show whether it was read.
since("0.8.0")("checkpoint: its index leads from a key to its task", async (version) => {
  const origin = await openOrigin(join(unpack(`${version}/checkpoint`).dir, "origin.git"));
  try {
    const ref = "refs/weave/main/spec/checkpoint";
    const checkpoint = await readCheckpoint({ origin }, (await origin.refs([ref])).refs.get(ref));
    assert.deepEqual(await openIndex({ origin }, checkpoint)([LABELS.key("job-7")]), [7]);
  } finally {
    await origin.close();
  }
});

since("0.9.0")("failures: stats name the failed commands and the flaky test", (version) => {
  const { json } = unpack(`${version}/failures`);
  const { flaky, failedRuns } = json(["stats", "--remote", "/mnt/origin.git"]);
  assert.deepEqual(flaky, [{
    command: "sh flaky.sh",
    count: 1,
    tests: [{ name: "adds", count: 1 }],
  }]);
  assert.deepEqual(failedRuns.checks.map(({ command, count }) => [command, count]), [[
    "! grep bad *.txt",
    2,
  ], ["sh flaky.sh", 1]]);
});

const PROBES = [["probes", 1, since("0.11.0")], ["early-probes", 2, since("0.12.0", "0.18.0")]];
for (const [name, task, forVersions] of PROBES) {
  forVersions(`${name}: the report shows them, and the refused task is repaired`, (version) => {
    const { dir, json, run } = unpack(`${version}/${name}`);
    const origin = join(dir, "origin.git");
    git(dir, "clone", "-q", "origin.git", "clone");
    git(join(dir, "clone"), "remote", "set-url", "origin", "/mnt/origin.git");
    const clone = { cwd: "clone" };

    run(["report", "--out", "/mnt/report.html"], clone);
    assert.match(readFileSync(join(dir, "report.html"), "utf8"), /probe failed/);
    git(join(dir, "clone"), "config", "user.name", "Ben");
    git(join(dir, "clone"), "config", "user.email", "ben@example.com");
    json(["reopen", String(task)], clone);
    git(join(dir, "clone"), "mv", "bad.txt", "good.txt");
    commit(join(dir, "clone"), "Repair", { "good.txt": "good\n" });
    assert.equal(json(["submit"], clone).number, task);
    assert.ok(filesOfMain(origin).includes("good.txt"));
  });
}

since("0.13.0")(
  "containers: stats count them as one machine, and the waiting task lands",
  (version) => {
    const { dir, json } = unpack(`${version}/containers`);
    const remote = ["--remote", "/mnt/origin.git"];
    const { machines, containers } = json(["stats", ...remote]).timeToLand;
    assert.deepEqual([machines, containers], [1, 2]);
    assert.equal(json(["wait", "2", ...remote]).outcome, "landed");
    assert.ok(filesOfMain(join(dir, "origin.git")).includes("waiting.txt"));
  },
);

since("0.14.0")("receipt: its installation is used until an input changes", (version) => {
  const { dir, json } = unpack(`${version}/receipt`);
  const installsAfter = (files: Record<string, string>) => {
    commit(join(dir, "clone"), "Go on", files);
    assert.equal(json(["submit"], { cwd: "clone" }).outcome, "landed");
    return readFileSync(join(dir, "installs")).length;
  };

  assert.equal(installsAfter({ "two.txt": "two\n" }), 1);
  assert.equal(installsAfter({ lock: "2\n" }), 2);
});

since("0.14.0")("requested changes: both are read, and only a repair lands", (version) => {
  const { dir, json, run } = unpack(`${version}/requested-changes`);
  const [origin, clone] = [join(dir, "origin.git"), { cwd: "clone" }];
  const refused = { ...clone, status: 1 };

  for (const [task, change] of ["Add an index", "Add a test"].entries()) {
    const result = json(["wait", String(task)], refused);
    assert.equal(json(["status", String(task)], clone).needs, "repair");
    assert.ok(JSON.stringify(result).includes(`"Changes requested: ${change}"`));
  }
  run(["submit"], refused);
  json(["reopen", "1"], clone);
  commit(join(dir, "clone"), "Add a test", { "test.txt": "test\n" });
  assert.equal(json(["submit"], clone).number, 1);
  assert.deepEqual(filesOfMain(origin), ["a.txt", "agentq.json", "test.txt", "waiting.txt"]);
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

since("0.15.0")("spare: it serves a machine that can no longer install", (version) => {
  const { dir, json } = unpack(`${version}/spare`);
  writeFileSync(join(dir, "offline"), "");
  commit(join(dir, "clone"), "Go on", { "one.txt": "one\n" });

  assert.equal(json(["submit"], { cwd: "clone" }).outcome, "landed");
});

since("0.16.0")("a sync that left the local main: its abort returns there", (version) => {
  const { dir, json } = unpack(`${version}/left-for-merge`);
  const clone = join(dir, "clone");

  json(["sync", "--abort"], { cwd: "clone" });
  assert.equal(git(clone, "symbolic-ref", "HEAD"), "refs/heads/main");
  assert.equal(git(clone, "log", "--format=%s"), "Mine\nFirst");
  assert.equal(git(clone, "status", "--short"), "");
});

since("0.17.0")("told: the hook names only the other refusal, and wait reports both", (version) => {
  const { json, run } = unpack(`${version}/told`);

  const notice = String(run(["hook"], { input: HOOK_EVENT }));
  assert.match(notice, /task 1/i);
  assert.doesNotMatch(notice, /task 0/i);
  for (const task of ["0", "1"]) {
    assert.equal(json(["wait", task], { cwd: "clone", status: 1 }).reason, "verify command failed");
  }
});

since("0.17.0")("restriction: a lander does not take the refused machine's pass", (version) => {
  const { dir, json } = unpack(`${version}/restriction`);

  assert.equal(json(["wait", "0", "--remote", "/mnt/origin.git"]).outcome, "landed");
  assert.equal(readFileSync(join(dir, "runs"), "utf8"), "checked\nchecked\n");
});

/** Unpacks the records of `run`, which would otherwise lose their clones after a week. */
function unpackNight(name: string) {
  const place = unpack(name);
  renewRecords(join(place.dir, "state/jobs"));
  return place;
}

// 0.19 is the last release with its queues in the machine's store, and the first with events in its records.
for (const forVersions of [since("0.18.0", "0.19.0"), since("0.20.0")]) {
  forVersions(
    "night: both jobs are shown, and the blocked one goes on with its edits",
    (version) => {
      const { dir, run, json } = unpackNight(`${version}/night`);
      const clone = { cwd: "clone" };

      const { jobs } = json(["run", "night", "--status"], clone);
      assert.deepEqual(
        jobs.map(({ id, outcome, blocked, lastWords }) => [id, outcome, blocked, lastWords]),
        [["page", "landed", null, "page"], ["server", "dead-letter", "Which port?", "server"]],
      );
      run(["queue", "failed", "retry", "night", "server", "--note", "8080"], clone);
      run(["run", "night", "--until-empty", "--", "sh", "-c", "grep 8080 >> server.txt"], clone);
      assert.match(git(join(dir, "origin.git"), "show", "main:server.txt"), /^server\n.*8080/);
    },
  );
}

const RUN_PLAN = ["run", "night", "--from", "/mnt/plan.md", "--json"];
/** It logs its start, and adds a line to the file that is named after its job. */
const AGENT = [
  "--",
  "sh",
  "-c",
  "id=${AGENTQ_KEY%%-*}; echo $id >> /mnt/starts; echo new >> $id.txt",
];

const byTitle = (jobs, read: (job) => unknown) =>
  Object.fromEntries(jobs.map((job) => [job.title, read(job)]));

since("0.20.0")("plan: an answer lands its job and the waiting one, and no other", (version) => {
  const { dir, run, json } = unpackNight(`${version}/plan`);
  const [origin, clone] = [join(dir, "origin.git"), { cwd: "clone" }];

  const before = byTitle(json(["run", "night", "--status"], clone).jobs, (job) => job);
  assert.equal(before.Server.blocked, "Which one?");
  assert.equal(before.Client.waitsFor, before.Server.id);
  assert.equal(before.Search.isSetAside, true);
  assert.match(before.Search.failure, /^search.txt:bad$/m);

  run(["queue", "failed", "retry", "night", before.Server.id, "--note", "This one"], clone);
  const { jobs } = JSON.parse(String(run([...RUN_PLAN, ...AGENT], { ...clone, status: 1 })));
  assert.deepEqual(byTitle(jobs, ({ state, isDone }) => [state, isDone]), {
    "Page *one*": ["landed", true],
    Docs: ["no-change", true],
    Server: ["landed", true],
    Client: ["landed", true],
    Logo: ["removed", false],
  });
  assert.equal(readFileSync(join(dir, "starts"), "utf8"), "server\nclient\n");
  assert.equal(git(origin, "log", "--format=%s", "main"), "Client\nServer\nPage *one*\nFirst");
  assert.equal(git(origin, "show", "main:server.txt"), "server\nnew");
});

since("0.20.0")(
  "plan: another machine reads the digests, and the task that was set aside",
  (version) => {
    const { dir, run } = unpack(`${version}/plan`);
    rmSync(join(dir, "state"), { recursive: true });
    function preview(details: string) {
      writeFileSync(join(dir, "plan.md"), `- [ ] Page *one*\n  ${details}\n- [ ] Search\n`);
      const { items } = JSON.parse(String(run([...RUN_PLAN, "--dry-run"], { cwd: "clone" })));
      return items.map(({ action, state }) => [action, state]);
    }

    assert.deepEqual(preview("In blue."), [["skip", "landed"], ["adopt", null]]);
    assert.deepEqual(preview("In red."), [["hold", "needs-person"], ["adopt", null]]);
  },
);

since("0.20.0")("reworded: the retried job replaces its task, and the other is held", (version) => {
  const { dir, run } = unpackNight(`${version}/reworded`);
  const [origin, clone] = [join(dir, "origin.git"), { cwd: "clone" }];

  run(["queue", "failed", "retry", "night", "footer-26c87bb51e", "--note", "Dark red"], clone);
  const { jobs } = JSON.parse(String(run([...RUN_PLAN, ...AGENT], { ...clone, status: 1 })));
  assert.deepEqual(byTitle(jobs, ({ state }) => state), {
    Header: "needs-person",
    Footer: "landed",
  });
  assert.equal(readFileSync(join(dir, "starts"), "utf8"), "footer\n");
  assert.equal(git(origin, "show", "main:footer.txt"), "blue\nnew");
});

since("0.20.0")("spending: what a killed run has spent counts against the next", (version) => {
  const { dir, run, json } = unpackNight(`${version}/spending`);
  const clone = { cwd: "clone" };
  installClaude(dir, "touch /mnt/starts");

  const [one] = json(["run", "night", "--status"], clone).jobs;
  assert.equal(one.costUsd, 3);
  assert.match(one.marks.find(({ kind }) => kind === "rules").items[0], /Bash\(make docs\)/);
  const capped = [...RUN_PLAN, "--agent", "claude", "--max-cost", "6"];
  assert.match(
    String(run(capped, { ...clone, status: 1, from: "stderr" })),
    /\$6\b/,
  );
  assert.ok(!existsSync(join(dir, "starts")));
});

since("0.21.0")(
  "plan: dead letters keep their kinds, and a decision its cause",
  async (version) => {
    const { dir, json } = unpack(`${version}/plan`);
    const [store] = readdirSync(join(dir, "state/stores"));
    const backend = await openBackend(`store:${dir}/state/stores/${store}`, { repository: null });
    try {
      const letters = await backend.failed.list("night");
      const letterOf = (name: string) => letters.find(({ id }) => id.startsWith(name));
      const [docs, server, client] = ["docs", "server", "client"].map(letterOf);
      const tip = git(join(dir, "origin.git"), "rev-parse", "main");
      assert.deepEqual([docs.kind, docs.commit], ["not-needed", tip]);
      assert.deepEqual([server.kind, client.kind, client.parent], [
        "blocked",
        "follows",
        server.id,
      ]);
      for (const { reason } of letters) assert.doesNotMatch(reason, /agentq:kind/);
    } finally {
      await backend.close();
    }
    assert.equal(json(["status", "1"], { cwd: "clone" }).ended.cause, "setAside");
  },
);

since("0.21.0")("returned: both items are held, and so is one that returns later", (version) => {
  const { dir, run, json } = unpackNight(`${version}/returned`);
  const clone = { cwd: "clone" };

  const before = byTitle(json(["run", "night", "--status"], clone).jobs, (job) => job);
  assert.deepEqual([before.Header.state, before.Logo.state], ["needs-person", "removed"]);
  assert.deepEqual(before.Page.marks, [{ kind: "left-out", items: [".env"] }]);

  writeFileSync(join(dir, "plan.md"), "- [ ] Page\n- [ ] Header\n- [ ] Footer\n- [ ] Logo\n");
  const { jobs } = JSON.parse(String(run([...RUN_PLAN, ...AGENT], { ...clone, status: 1 })));
  assert.deepEqual(byTitle(jobs, ({ state }) => state), {
    Page: "landed",
    Header: "needs-person",
    Footer: "needs-person",
    Logo: "removed",
  });
  assert.ok(!existsSync(join(dir, "starts")));
});

since("0.21.0")("renamed: the moved job gets its patch, and another URL is noticed", (version) => {
  const { dir, run, json } = unpackNight(`${version}/renamed`);
  const clone = { cwd: "clone" };
  const useUrl = (url: string) => git(join(dir, "clone"), "remote", "set-url", "origin", url);
  const retry = ["queue", "failed", "retry", "night", "server"];

  useUrl("/mnt/other.git");
  assert.match(
    String(run(retry, { ...clone, status: 64, from: "stderr" })),
    /\/mnt\/\w+\.git.*\/mnt\/other\.git/,
  );
  useUrl("/mnt/renamed.git");
  assert.equal(json(["run", "night", "--status"], clone).jobs[0].blocked, "Which port?");
  run(retry, clone);
  run(["run", "night", "--until-empty", "--", "git", "apply", ".agentq-earlier.patch"], clone);
  assert.equal(git(join(dir, "renamed.git"), "show", "main:server.txt"), "server");
});

/** What the functions in the branch's `lib.js` return. */
const resultsOfLibrary = (dir: string): string[] =>
  git(join(dir, "origin.git"), "show", "main:lib.js").match(/(?<=return ").*(?=")/g);

for (const name of ["landing-base", "resolution"]) {
  since("0.21.0")(`${name}: the repair lands, and keeps what was merged by name`, (version) => {
    const { dir, json } = unpack(`${version}/${name}`);
    const [library, clone] = [join(dir, "clone/lib.js"), { cwd: "clone" }];
    if (name === "landing-base") {
      writeFileSync(library, resolveMessage(readFileSync(library, "utf8")));
      json(["submit", "--no-wait"], clone);
    }

    assert.equal(json(["wait", "3"], clone).outcome, "landed");
    assert.deepEqual(resultsOfLibrary(dir), ["message limit advice", "first", "apple", "zebra"]);
  });
}

since("0.21.0")("stale base: the resolution lands without the cancelled work", (version) => {
  const { dir, json } = unpack(`${version}/stale-base`);
  const origin = join(dir, "origin.git");

  json(["wait"], { cwd: "clone" });
  assert.deepEqual(resultsOfLibrary(dir), ["message limit advice"]);
  assert.deepEqual(filesOfMain(origin), ["a.txt", "agentq.json", "lib.js"]);
  assert.equal(git(origin, "show", "main:a.txt"), "two");
});

/** Claims expire, so they are repeated with an end in the future. */
function renewClaims(origin: string): void {
  const ref = "refs/weave/main/spec/repairs";
  const entry = git(origin, "log", "-1", "--format=%B", ref)
    .replace(/"until":\d+/g, `"until":${Date.now() + CLAIM_MS}`);
  const renewed = git(origin, "commit-tree", "-p", ref, "-m", entry, `${ref}^{tree}`);
  git(origin, "update-ref", ref, renewed);
}

since("0.21.0")("taken over: only the new holder's repair lands", (version) => {
  const { dir, json } = unpack(`${version}/taken-over`);
  renewClaims(join(dir, "origin.git"));

  const { error } = json(["submit", "-m", "Repair"], { cwd: "clone", status: 1 });
  assert.equal(error.code, "task-taken");
  writeFileSync(join(dir, "ben/a.txt"), "by Ben\n");
  assert.equal(json(["submit", "-m", "Repair"], { cwd: "ben" }).number, 0);
  assert.equal(git(join(dir, "origin.git"), "show", "main:a.txt"), "by Ben");
});

since("0.21.0")(
  "notes: only the other overlap is told, and the stopped check is kept",
  (version) => {
    const { run } = unpack(`${version}/worktree-notes`);

    const notice = String(run(["hook"], { input: HOOK_EVENT }));
    assert.match(notice, /task 1\b.*b\.txt/);
    assert.doesNotMatch(notice, /task 0/);
    const hint = String(run(["wait", "--json"], { cwd: "clone", status: 1 }));
    assert.match(hint, /--verify-cmd 'test -f b\.txt'/);
    assert.match(hint, /--key job\b/);
  },
);

since("0.21.0")("unremovable: status names the folder and its size", (version) => {
  const { dir, json } = unpack(`${version}/unremovable`);
  git(dir, "init", "-q", "--bare", "-b", "main", "origin.git");
  git(dir, "init", "-q", "-b", "main", "clone");
  commit(join(dir, "clone"), "First", { "a.txt": "a\n" });
  git(join(dir, "clone"), "push", "-q", "../origin.git", "main");
  const [name] = readdirSync(join(dir, "tmp"));

  const { folders } = json(["status", "--remote", "/mnt/origin.git"]).unremovable;
  assert.deepEqual(folders, [{ path: `/mnt/tmp/${name}`, bytes: 4096 }]);
});

since("0.18.0")("alert: the hook names the task that was not queued again, once", (version) => {
  const { run } = unpack(`${version}/alert`);

  assert.match(String(run(["hook"], { input: HOOK_EVENT })), /agentq reopen 1/);
  assert.equal(String(run(["hook"], { input: HOOK_EVENT })), "");
});

since("0.18.0", "0.19.0")("rewinds: a lander lets the worktree empty its own list", (version) => {
  const { dir, json } = unpack(`${version}/rewinds`);

  assert.equal(json(["wait", "2", "--remote", "/mnt/origin.git"]).outcome, "landed");
  assert.equal(git(join(dir, "origin.git"), "show", "main:a.txt"), "a");
});

/** Only 0.17 had slots. */
const withSlots = (name: string, body: (version: string) => unknown) =>
  test(`0.17.0 ${name}`, LIMIT, () => body("0.17.0"));

withSlots("slot: the finished work of a job lands without its agent", (version) => {
  const { dir, run } = unpack(`${version}/slot`);
  const clone = { cwd: "clone" };

  run(["queue", "failed", "retry", "night", "page"], clone);
  run(["run", "night", "--until-empty", "--max-attempts", "1", "--", "false"], clone);
  assert.deepEqual(filesOfMain(join(dir, "origin.git")), ["a.txt", "page.txt"]);
});

withSlots(
  "slot: a paused job goes on with its edits, and the slot is then removed",
  (version) => {
    const { dir, run } = unpack(`${version}/slot`);
    const slot = join(dir, "state/slots/6e1ab93306e9/1");
    // Before the pause, nothing was submitted.
    for (const path of ["../../../submissions", ".git/agentq-tasks", ".git/refs/agentq-tasks"]) {
      rmSync(join(slot, path), { recursive: true });
    }
    writeFileSync(
      `${slot}.json`,
      readFileSync(`${slot}.json`, "utf8").replace('"finished"', '"unfinished"'),
    );

    run(["queue", "failed", "retry", "night", "page"], { cwd: "clone" });
    run(["run", "night", "--until-empty", "--", "cp", "page.txt", "copy.txt"], { cwd: "clone" });
    assert.deepEqual(filesOfMain(join(dir, "origin.git")), ["a.txt", "copy.txt", "page.txt"]);
    assert.deepEqual(readdirSync(join(slot, "..")), []);
  },
);

withSlots(
  "slot: the edits of a job that is not in its queue are named, and stay",
  (version) => {
    const { dir, run } = unpack(`${version}/slot`);
    const slot = "state/slots/6e1ab93306e9/1";

    const output = run(["run", "night", "--until-empty", "--", "false"], {
      cwd: "clone",
      from: "stderr",
    });
    assert.match(String(output), new RegExp(`/mnt/${slot}\\b`));
    assert.equal(readFileSync(join(dir, slot, "page.txt"), "utf8"), "page\n");
  },
);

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

const textOf = ({ data }): string => Buffer.from(data).toString();

/** The binary opens the queues first, and settles the taken message. The library does the rest, which spares many starts. */
async function checkJobs(
  { dir, run, json, documents },
  version: string,
  name: string,
  address: string,
) {
  const queue = (...args: string[]) => ["queue", ...args, "--backend", address];
  const names = documents(queue("ls")).map((one) => one.queue);
  assert.deepEqual(names.filter((one) => one !== "later"), ["jobs", "team/empty"]);
  const { pending, processing } = json(queue("status", "jobs"));
  assert.deepEqual([pending, processing], [pendingMessages(name).length, 1]);
  run(queue("ack", "jobs", "taken", "--owner", "ada"));

  const backend = await openBackend(address.replace("/mnt", dir), { repository: null });
  try {
    await settleJobs(backend, name);
    if (!isBefore(version, "0.3.0") && name !== "v1") await settleDelayed(backend);
  } finally {
    await backend.close();
  }
}

async function takeAndAck(backend, queue: string) {
  const [delivery] = await backend.dequeue(queue, { owner: "ben", leaseMs: 60_000 });
  assert.deepEqual(await backend.ack(queue, [{ id: delivery.id, lease: delivery.lease }]), [
    "done",
  ]);
  return delivery;
}

async function settleJobs(backend, name: string): Promise<void> {
  const pending = pendingMessages(name);
  const dead = await backend.failed.show("jobs", "dead");
  assert.equal(textOf(dead), "dead data");
  // A v1 directory has no place for the reason, and cannot take a dead letter back.
  if (name !== "v1") {
    assert.equal(dead.reason, "no such image");
    await backend.failed.retry("jobs", ["dead"]);
    pending.push(["dead", Buffer.from("dead data")]);
  }
  for (const message of pending) {
    const { id, data } = await takeAndAck(backend, "jobs");
    assert.deepEqual([id, Buffer.from(data)], message);
  }
  assert.deepEqual(await backend.status("jobs"), { pending: 0, processing: 0 });
}

async function settleDelayed(backend): Promise<void> {
  assert.equal((await backend.status("later")).pending, 2);
  const retried = await takeAndAck(backend, "later");
  assert.deepEqual([textOf(retried), retried.attempts], ["retried data", 1]);
  const [distant] = await backend.messages("later");
  assert.deepEqual([textOf(distant), distant.dueAt > Date.UTC(2036)], ["distant data", true]);
}

for (const [name, backend] of Object.entries(FILE_BACKENDS)) {
  const first = name === "origin" ? "0.12.0" : "0.1.0";
  since(first)(
    `${name}: pending, taken and dead messages are read and settled`,
    (version) => checkJobs(unpack(`${version}/${name}`), version, name, backend),
  );
}

forEachVersion("redis: pending, taken and dead messages are read and settled", async (version) => {
  const server = await startRedis();
  try {
    for (const line of readFileSync(fixture(`${version}/redis.jsonl`), "utf8").trim().split("\n")) {
      assert.match(server.cli(...JSON.parse(line)), /^(OK|\d+)$/, line);
    }
    await checkJobs(makePlace(binary(), 1), version, "redis", `redis://127.0.0.1:${server.port}`);
  } finally {
    await server.kill();
  }
});
