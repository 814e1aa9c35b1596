/** The tasks, repairs and decisions that released versions stored. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openOrigin } from "../../../mod.ts";
import {
  LABELS,
  openIndex,
  readCheckpoint,
} from "../../../src/landing/clone/tasks/ledger/checkpoint.ts";
import { CLAIM_MS } from "../../../src/landing/queue/chain/claims.ts";
import { commit, git } from "../../helpers/git.ts";
import { HOOK_EVENT, resolveMessage } from "../place.ts";
import { filesOfMain, isBefore, LIMIT, renewRecords, since, unpack } from "./fixtures.ts";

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

since("0.18.0")("alert: the hook names the task that was not queued again, once", (version) => {
  const { run } = unpack(`${version}/alert`);

  assert.match(String(run(["hook"], { input: HOOK_EVENT })), /agentq reopen 1/);
  assert.equal(String(run(["hook"], { input: HOOK_EVENT })), "");
});
