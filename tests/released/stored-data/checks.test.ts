/** The verdicts, failures and installations that released versions stored. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commit, git } from "../../helpers/git.ts";
import { filesOfMain, renewRecords, since, unpack } from "./fixtures.ts";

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

since("0.15.0")("spare: it serves a machine that can no longer install", (version) => {
  const { dir, json } = unpack(`${version}/spare`);
  writeFileSync(join(dir, "offline"), "");
  commit(join(dir, "clone"), "Go on", { "one.txt": "one\n" });

  assert.equal(json(["submit"], { cwd: "clone" }).outcome, "landed");
});

since("0.17.0")("restriction: a lander does not take the refused machine's pass", (version) => {
  const { dir, json } = unpack(`${version}/restriction`);

  assert.equal(json(["wait", "0", "--remote", "/mnt/origin.git"]).outcome, "landed");
  assert.equal(readFileSync(join(dir, "runs"), "utf8"), "checked\nchecked\n");
});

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
