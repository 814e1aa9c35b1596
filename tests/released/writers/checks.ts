/** Writes the fixtures of verdicts, failures and installations. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { commit, git } from "../../helpers/git.ts";
import { makePlace } from "../place.ts";
import { archive, assertStored, checkout, landingPlace, whileRejecting } from "./release.ts";

/** A ticket whose check passed, with the run's record, log and lane entry. The origin refused to publish it. */
export function writeVerdict(): void {
  const settings = { verify: ["echo checked | tee -a /mnt/runs"], parallel: 4 };
  const { dir, submit, agentq } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  submit({ "b.txt": "passed\n" }, ["--no-wait"]);
  whileRejecting(dir, "/done$", () => agentq(["wait", "0"], 2));
  // The lock records that refusal, after which no other machine takes the pass. That is the fixture `restriction`.
  git(join(dir, "origin.git"), "update-ref", "-d", "refs/weave/main/lock");
  archive("verdict", dir, "origin.git", "clone", "state", "runs");
}

/** Task 0 landed after its test "adds" had failed once. Task 1 failed its check. Their results record the failed runs. */
export function writeFailures(): void {
  const verify = [{ run: "sh flaky.sh" }, { run: "! grep bad *.txt" }];
  const { dir, submit } = landingPlace({
    "agentq.json": JSON.stringify({ requires: "0.9", verify, retries: 1, method: "squash" }),
    "flaky.sh": 'test -e /mnt/failed || { touch /mnt/failed; echo "not ok 1 - adds"; exit 1; }\n',
  });
  submit({ "flaky.txt": "good\n" }, []);
  submit({ "refused.txt": "bad\n" }, [], 1);
  const results = git(join(dir, "origin.git"), "log", "refs/weave/main/done");
  for (const field of [/"flakyTests"/, /"otherRuns".*"command"/]) assert.match(results, field);
  archive("failures", dir, "origin.git");
}

/** Probes pointed to task 1 in a batch of four. It was refused, and the others landed. */
export function writeProbes(): void {
  const verify = [{ run: "sh run.sh $AGENTQ_FAILED" }];
  const settings = { requires: "0.11", verify, parallel: 8, batch: 16, method: "squash" };
  const { dir, submit, agentq } = landingPlace({
    "agentq.json": JSON.stringify(settings),
    "run.sh": '[ $# != 0 ] || sleep 4\nsh t/a.sh || { echo "FAIL t/a.sh"; exit 1; }\n',
    "t/a.sh": "test ! -e bad.txt\n",
  });
  for (const name of ["one", "bad", "two", "three"]) {
    submit({ [`${name}.txt`]: `${name}\n` }, ["--no-wait"]);
  }
  agentq(["land"]);
  assert.match(git(join(dir, "origin.git"), "log", "refs/weave/main/done"), /"probes"/);
  archive("probes", dir, "origin.git");
}

/**
 * Two containers of one host, which have a state directory each, landed a task. A third task waits. The tickets and
 * the results name the host's kernel.
 */
export function writeContainers(): void {
  const settings = { requires: "0.13", verify: ["true"], parallel: 8, method: "squash" };
  const { dir, submit } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  for (const name of ["one", "two"]) {
    submit({ [`${name}.txt`]: `${name}\n` }, ["--state", `/mnt/${name}`]);
  }
  submit({ "waiting.txt": "waiting\n" }, ["--no-wait"]);
  for (const chain of ["queue", "done"]) {
    assert.match(git(join(dir, "origin.git"), "log", "-1", `refs/weave/main/${chain}`), /"kernel"/);
  }
  archive("containers", dir, "origin.git");
}

/** Task 0 landed after one install. Its checkout has the installation, and the receipt lies beside it. */
export function writeReceipt(): void {
  const settings = {
    requires: "0.13",
    setup: { run: "echo >> /mnt/installs; mkdir -p deps; cp lock deps", inputs: ["lock"] },
    cache: ["deps"],
    verify: ["cmp lock deps/lock"],
    method: "squash",
  };
  const { dir, submit } = landingPlace({
    "agentq.json": JSON.stringify(settings),
    ".gitignore": "deps\n",
    "lock": "1\n",
  });
  submit({ "one.txt": "one\n" }, []);
  assert.match(String(execFileSync("grep", ["-r", "--include=*.json", "outputs", dir])), /deps/);
  archive("receipt", dir, ".");
}

/**
 * `warm` installed the branch's lock file. A try then installed another and failed its check, so the first installation
 * is a spare. The file /mnt/offline makes an install fail.
 */
export function writeSpare(): void {
  const settings = {
    requires: "0.15",
    setup: { run: "test ! -e /mnt/offline && mkdir -p deps && cp lock deps", inputs: ["lock"] },
    cache: ["deps"],
    verify: ["cmp lock deps/lock && grep -q 1 lock"],
    method: "squash",
  };
  const { dir, clone, first, agentq } = landingPlace({
    "agentq.json": JSON.stringify(settings),
    ".gitignore": "deps\n",
    "lock": "1\n",
  });
  agentq(["warm"]);
  commit(clone, "Update", { lock: "2\n" });
  agentq(["try"], 1);
  git(clone, "reset", "-q", "--hard", first);
  assert.match(String(execFileSync("find", [dir, "-name", "spare.json"])), /spare/);
  archive("spare", dir, ".");
}

/** An agent's check passed, but the origin did not let it move the branch. The lock records that. */
export function writeRestriction(): void {
  const settings = { requires: "0.17", verify: ["echo checked >> /mnt/runs"], parallel: 4 };
  const { dir, submit, agentq } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  submit({ "b.txt": "passed\n" }, ["--no-wait"]);
  whileRejecting(dir, " refs/heads/main$", () => agentq(["wait", "0"], 2));
  assert.match(git(join(dir, "origin.git"), "log", "-1", "refs/weave/main/lock"), /"restriction"/);
  archive("restriction", dir, "origin.git", "runs");
}

/** A folder was set aside. A place has only one user, whose files no check can keep, so the release's module does it. */
export function writeUnremovable(): void {
  const { dir, run } = makePlace(process.execPath, 0);
  const module = join(checkout, "src/landing/checks/checkouts/unremovable.ts");
  mkdirSync(join(dir, "tmp/left"), { recursive: true });
  writeFileSync(join(dir, "tmp/left/stale"), "stale\n");
  const script = `import { recordSetAside, setAside } from ${JSON.stringify(module)};
    setAside("/mnt/tmp/left");
    recordSetAside("/mnt/state", ["/mnt/tmp"]);`;
  run(["--eval", script]);
  assertStored(join(dir, "state/unremovable"), '"bytes":4096');
  archive("unremovable", dir, "tmp", "state");
}
