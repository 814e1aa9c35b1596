/** Writes the fixtures of chains and outboxes. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { renameSync } from "node:fs";
import { join } from "node:path";
import { commit, git } from "../../helpers/git.ts";
import { github } from "../../hosts/fake-github.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { seed } from "../../hosts/hosted-repository.ts";
import { openLabelled, pushTo } from "../../hosts/labels.ts";
import { makePlace } from "../place.ts";
import { archive, binary, fixture, landingPlace } from "./release.ts";

export function writeChains(name: string, format: string): void {
  const { dir, agentq, submit } = landingPlace({}, format);
  submit({ "a.txt": "fast-forward\n" }, ["--verify-cmd", "test -f a.txt"]);
  submit({ "b.txt": "merged\n" }, ["--title", "Größe: a merge"]);
  submit({ "c.txt": "refused\n" }, ["--verify-cmd", "echo broken; exit 1"], 1);
  submit({ "d.txt": "cancelled\n" }, ["--no-wait"]);
  agentq(["cancel", "3"]);
  agentq(["land"]);
  submit({ "a.txt": "conflict\n" }, [], 1);
  agentq(["pause", "--reason", "release day"]);
  submit({ "e.txt": "pending\n" }, ["--no-wait", "--verify-cmd", "test -f b.txt", "--drop", "x*"]);
  archive(name, dir, "origin.git");
}

/** One submission that has its ticket, and two that were kept while the origin was unreachable. */
export function writeOutbox(): void {
  const { dir, clone, first, submit } = landingPlace();
  submit({ "b.txt": "queued\n" }, ["--no-wait"]);
  renameSync(join(dir, "origin.git"), join(dir, "away"));
  const offline = ["--offline", "--no-wait", "--attempts", "1"];
  submit({ "c.txt": "kept\n" }, [...offline, "--title", "Kept", "--verify-cmd", "test -f b.txt"]);
  submit({ "d.txt": "kept too\n" }, offline);
  renameSync(join(dir, "away"), join(dir, "origin.git"));
  git(clone, "checkout", "-qf", "--detach", first);
  archive("outbox", dir, "origin.git", "clone", "state");
}

/** A waiting ticket, and behind it an urgent one that has landed early, as a squash. */
export function writeUrgent(): void {
  const settings = { verify: [{ run: "true" }], method: "squash" };
  const { dir, submit } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  submit({ "b.txt": "waiting\n" }, ["--no-wait"]);
  submit({ "c.txt": "urgent\n" }, ["--urgent"]);
  archive("urgent", dir, "origin.git", "clone", "state");
}

/**
 * Ticket 0 landed, 1 was removed by a force-push, 2 failed and 3 waits. The clone has their candidates as the branches
 * `ticket-N`. The second archive is the same queue after a purge.
 */
export function writeRemovedAndPurged(): void {
  const settings = { requires: "0.4", verify: [{ run: "! cat bad.txt" }], method: "squash" };
  const { dir, clone, submit, agentq } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  const origin = join(dir, "origin.git");
  for (const [ticket, name] of ["kept", "removed", "bad", "waiting"].entries()) {
    submit({ [`${name}.txt`]: `${name}\n` }, ["--no-wait"]);
    git(clone, "branch", `ticket-${ticket}`);
    if (name !== "waiting") agentq(["land"]);
  }
  git(origin, "update-ref", "refs/heads/main", "main^");
  agentq(["resume", "--accept-tip", git(origin, "rev-parse", "main")]);
  archive("removed", dir, "origin.git", "clone");
  for (const args of [["pause"], ["purge", "--apply"], ["resume"]]) agentq(args);
  git(origin, "gc", "-q", "--prune=now");
  archive("purged", dir, "origin.git", "clone");
}

/** The settings name the branch dev, although the origin's HEAD is main. Task 0 has landed there, and task 1 waits. */
export function writeNamedBranch(): void {
  const settings = { requires: "0.15", branch: "dev", verify: ["true"], method: "squash" };
  const { dir, clone, submit } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  git(clone, "push", "-q", "../origin.git", "main:dev");
  submit({ "one.txt": "one\n" }, []);
  submit({ "waiting.txt": "waiting\n" }, ["--no-wait"]);
  archive("named-branch", dir, "origin.git", "clone", "state");
}

/** Pull request 1 was refused and has its comment. Pull request 2 has a ticket in the paused queue. */
export async function writeLabels(): Promise<void> {
  const repo = await startFake(github);
  const { dir, runAsync } = makePlace(binary, 0);
  const agentq = (...args: string[]) => runAsync([...args, "--remote", repo.url]);
  const owner = seed(repo, { verify: [{ run: "test ! -e bad" }], method: "squash" });
  for (const name of ["bad", "good"]) pushTo(owner, name, { [name]: "1\n" });
  await openLabelled(repo, "bad");
  assert.equal(await agentq("land", "--label", "land"), 0);
  assert.equal(await agentq("pause"), 0);
  await openLabelled(repo, "good");
  assert.equal(await agentq("land", "--label", "land"), 3);
  git(dir, "init", "-q", "--template=", "-b", "main", "--bare", "origin.git");
  git(repo.dir, "push", "-q", "--mirror", join(dir, "origin.git"));
  archive("labels", dir, "origin.git");
  await repo.server.close();
}

/** By 0.2.0, on the fixture `urgent` of 0.3.0: both tickets are cancelled in `done`, although ticket 1 has landed. */
export function writeOverwritten(): void {
  const { dir, run } = makePlace(binary, 0);
  execFileSync("tar", ["-xpzf", fixture("../0.3.0/urgent.tar.gz"), "--no-same-owner", "-C", dir]);
  for (const args of [["cancel", "0"], ["cancel", "1"], ["land"]]) run(args, { cwd: "clone" });
  const last = git(join(dir, "origin.git"), "log", "-1", "--format=%B", "refs/weave/main/done");
  assert.deepEqual([JSON.parse(last).ticket, JSON.parse(last).reason], [1, "cancelled"]);
  archive("overwritten", dir, "origin.git");
}

/** By 0.16.0, whose guard only warns by default: a submission with a `.env` was kept while the origin was unreachable. */
export function writeUnguarded(): void {
  const settings = { requires: "0.15", verify: ["true"] };
  const { dir, clone, agentq } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  commit(clone, "Work", { ".env": "PASSWORD=unguarded\n", "work.txt": "work\n" });
  renameSync(join(dir, "origin.git"), join(dir, "away"));
  agentq(["submit", "--offline", "--no-wait", "--attempts", "1"]);
  renameSync(join(dir, "away"), join(dir, "origin.git"));
  archive("unguarded", dir, "origin.git", "clone", "state");
}
