/** Writes the fixtures of tasks, repairs and decisions. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commit, git } from "../../helpers/git.ts";
import { HOOK_EVENT, resolveMessage } from "../place.ts";
import { archive, assertStored, landingPlace, TASK_SETTINGS } from "./release.ts";

/** A ticket that was refused for a conflict. Its commit is still the clone's HEAD. */
export function writeRefusal(): void {
  const { dir, submit } = landingPlace();
  submit({ "a.txt": "the work that landed first\n" }, []);
  submit({ "a.txt": "the work that was refused\n" }, [], 1);
  archive("refusal", dir, "origin.git", "clone", "state");
}

/** The clone's HEAD is a task that was cancelled. Only its note says so to the next submit. */
export function writeTaskNotes(): void {
  const { dir, submit, agentq } = landingPlace(TASK_SETTINGS);
  submit({ "cancelled.txt": "cancelled\n" }, ["--no-wait"]);
  agentq(["cancel", "0"]);
  agentq(["wait", "0"], 1);
  archive("task-notes", dir, "origin.git", "clone", "state");
}

/** Two tickets wait. The second holds a rebuilt copy of the first, and names it in `after` (in 0.5.0, `copies`). */
export function writeCopies(): void {
  const { dir, clone, agentq } = landingPlace(TASK_SETTINGS);
  const draft = commit(clone, "Draft", { "draft.txt": "draft\n" });
  commit(clone, "Below", { "below.txt": "below\n" });
  agentq(["submit", "--no-wait"]);
  commit(clone, "Above", { "above.txt": "above\n" });
  agentq(["sync", "--set-aside", draft]);
  agentq(["submit", "--no-wait"]);
  assert.match(git(join(dir, "origin.git"), "log", "-1", "refs/weave/main/queue"), /"after"/);
  archive("copies", dir, "origin.git", "clone", "state");
}

const REVIEW_SETTINGS = {
  "agentq.json": JSON.stringify({
    requires: "0.6",
    verify: [{ run: "! grep -s bad below.txt" }],
    method: "squash",
    review: ["*.sql"],
  }),
};

/**
 * Task t1 landed, t2 failed its check, and t3 is blocked by t2. In the first archive, `start` has set a commit and
 * an edit aside as a draft. In the second, t2 is reopened and has a fix that is not yet committed.
 */
export function writeTasks(): void {
  for (const [name, ...command] of [["draft", "start"], ["repair", "reopen", "t2"]]) {
    const { dir, clone, agentq } = landingPlace(REVIEW_SETTINGS);
    for (const [title, text] of [["landed", "good"], ["below", "bad"], ["above", "good"]]) {
      commit(clone, title, { [`${title}.txt`]: `${text}\n` });
      agentq(["submit", "--no-wait"]);
    }
    agentq(["land"]);
    commit(clone, "Unfinished", { "committed.txt": "committed\n" });
    writeFileSync(join(clone, "edited.txt"), "edited\n");
    agentq(command);
    if (name === "repair") writeFileSync(join(clone, "below.txt"), "fixed\n");
    archive(name, dir, "origin.git", "clone", "state");
  }
}

/** Four tickets needed approval. Ticket 0 is approved and waits as 4, 1 is declined, 2 is abandoned and 3 is open. */
export function writeDecisions(): void {
  const { dir, submit, agentq } = landingPlace(REVIEW_SETTINGS);
  for (const name of ["approved", "declined", "abandoned", "open"]) {
    submit({ [`${name}.sql`]: `${name}\n` }, [], 1);
  }
  agentq(["cancel", "1", "--reason", "Keep the old column"]);
  agentq(["abandon", "t3"]);
  agentq(["approve", "0", "--yes", "--no-wait"]);
  archive("decisions", dir, "origin.git", "clone", "state");
}

/**
 * Each task has its file's name as its key. Task 0 landed, and 1 failed its check. Task 2 was reopened while it waited,
 * so only the claim on its repair tells that it was not cancelled. Its fix is not yet committed.
 */
export function writeSharedTasks(): void {
  const settings = { requires: "0.7", verify: [{ run: "! grep bad *.txt" }], method: "squash" };
  const { dir, clone, submit, agentq } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  for (const [key, text] of [["landed", "good"], ["refused", "bad"], ["claimed", "good"]]) {
    submit({ [`${key}.txt`]: `${text}\n` }, ["--no-wait", "--key", key]);
  }
  agentq(["reopen", "2"]);
  agentq(["land"]);
  writeFileSync(join(clone, "claimed.txt"), "fixed\n");
  assert.match(git(join(dir, "origin.git"), "log", "refs/weave/main/spec/repairs"), /"claims"/);
  archive("shared-tasks", dir, "origin.git", "clone", "state");
}

/**
 * Task 0 landed and has a message of two paragraphs, 1 failed its check, 2 was reverted by 3, and 4 was cancelled.
 * So many results follow that a reader finds them through the checkpoint.
 */
export function writeCheckpoint(): void {
  const settings = { requires: "0.8", verify: [{ run: "! grep bad *.txt" }], method: "squash" };
  const { dir, clone, submit, agentq } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  const origin = join(dir, "origin.git");
  commit(clone, "Add search\n\nIt ignores case.", { "landed.txt": "good\n" });
  agentq(["submit", "--key", "landed"]);
  submit({ "refused.txt": "bad\n" }, ["--key", "refused"], 1);
  submit({ "reverted.txt": "good\n" }, ["--key", "reverted"]);
  agentq(["revert", "2", "-m", "Too slow"]);
  submit({ "cancelled.txt": "good\n" }, ["--no-wait", "--key", "cancelled"]);
  agentq(["cancel", "4", "--reason", "Not wanted"]);
  for (let ticket = 5; ticket < 66; ticket++) {
    submit({ [`later/${ticket}`]: "later\n" }, ["--key", `job-${ticket}`]);
  }
  git(origin, "rev-parse", "--verify", "refs/weave/main/spec/checkpoint");
  git(origin, "gc", "-q", "--prune=now");
  archive("checkpoint", dir, "origin.git");
}

/** Task 0 needed approval, and task 1 waited. A reviewer has requested changes to both. The clone's HEAD is task 1. */
export function writeRequestedChanges(): void {
  const settings = { requires: "0.13", verify: ["true"], method: "squash", review: ["*.sql"] };
  const { dir, submit, agentq } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  submit({ "reviewed.sql": "reviewed\n" }, [], 1);
  submit({ "waiting.txt": "waiting\n" }, ["--no-wait"]);
  git(dir, "clone", "-q", "--template=", "origin.git", "reviewer");
  const reviewer = join(dir, "reviewer");
  git(reviewer, "remote", "set-url", "origin", "/mnt/origin.git");
  git(reviewer, "config", "user.name", "Ben");
  git(reviewer, "config", "user.email", "ben@example.com");
  for (const [task, change] of ["Add an index", "Add a test"].entries()) {
    const reason = `Changes requested: ${change}`;
    agentq(["cancel", String(task), "--reason", reason, "--repo", "/mnt/reviewer"]);
  }
  agentq(["land"]);
  archive("requested-changes", dir, "origin.git", "clone", "state");
}

/** The team lands on dev. A sync of the local main has detached HEAD, and stopped at a conflict. */
export function writeLeftForMerge(): void {
  const settings = { requires: "0.15", branch: "dev", verify: ["true"], method: "squash" };
  const { dir, clone, first, agentq } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  git(clone, "checkout", "-q", "--detach");
  commit(clone, "Theirs", { "a.txt": "theirs\n" });
  git(clone, "push", "-q", "../origin.git", "HEAD:refs/heads/dev");
  git(clone, "checkout", "-q", "main");
  git(clone, "update-ref", "refs/remotes/origin/main", first);
  commit(clone, "Mine", { "a.txt": "mine\n" });
  agentq(["sync"], 1);
  assert.match(String(execFileSync("grep", ["-r", "leftForMerge", dir])), /refs\/heads\/main/);
  archive("left-for-merge", dir, "origin.git", "clone");
}

/** Tasks 0 and 1 failed their check. The hook has told the agent only of the first. */
export function writeTold(): void {
  const settings = { requires: "0.17", verify: ["test ! -e bad.txt"], method: "squash" };
  const { dir, agentq, submit, run } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  const landElsewhere = () =>
    run(["land", "--remote", "/mnt/origin.git", "--state", "/mnt/lander"]);
  submit({ "bad.txt": "first\n" }, ["--no-wait", "--title", "Told"]);
  landElsewhere();
  utimesSync(join(dir, "clone/.git/agentq-due"), 1, 1);
  assert.match(String(run(["hook"], { input: HOOK_EVENT })), /task 0/i);
  agentq(["start"]);
  submit({ "bad.txt": "second\n", "b.txt": "b\n" }, ["--no-wait", "--title", "Untold", "--again"]);
  landElsewhere();
  utimesSync(join(dir, "clone/.git/agentq-due"), 1, 1);
  archive("told", dir, "origin.git", "clone", "state");
}

/** Task 1 conflicts with the repair of task 0, so it was not queued again. The hook has not said so yet. */
export function writeAlert(): void {
  const settings = { requires: "0.18", verify: ["! grep bad a.txt"], method: "squash" };
  const { dir, clone, agentq } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  const edit = (text: string, ...flags: string[]) => {
    writeFileSync(join(clone, "a.txt"), text);
    agentq(["submit", "--no-wait", ...flags]);
  };
  edit("bad\n", "-m", "Below");
  edit("bad, and more\n", "-m", "Above");
  agentq(["land"]);
  agentq(["reopen", "0"]);
  edit("good\n", "-m", "Repair");
  assert.match(String(execFileSync("grep", ["-r", "alert", join(clone, ".git")])), /"stuck"/);
  utimesSync(join(clone, ".git/agentq-due"), 1, 1);
  archive("alert", dir, "origin.git", "clone", "state");
}

/** A project with the clones `clone` and `ben`. The functions run agentq in each. */
function teamPlace(files: Record<string, string>) {
  const place = landingPlace({ ...TEAM_SETTINGS, ...files });
  const { dir, run } = place;
  const other = join(dir, "ben");
  git(dir, "-c", "core.logAllRefUpdates=false", "clone", "-q", "--template=", "origin.git", "ben");
  git(other, "config", "core.logAllRefUpdates", "false");
  git(other, "remote", "set-url", "origin", "/mnt/origin.git");
  git(other, "config", "user.name", "Ben");
  git(other, "config", "user.email", "ben@example.com");
  const ben = (args: string[], status = 0) => run(args, { cwd: "ben", status });
  /** Changes one file in a clone, and queues it. */
  const offer = (cwd: string, title: string, path: string, edit: (text: string) => string) => {
    const file = join(dir, cwd, path);
    writeFileSync(file, edit(existsSync(file) ? readFileSync(file, "utf8") : ""));
    run(["submit", "--no-wait", "-m", title], { cwd });
  };
  return { ...place, ben, offer };
}

const TEAM_SETTINGS = {
  "agentq.json":
    '{"requires": "0.18", "verify": ["true"], "method": "squash", "mergeByName": true}',
};
const TEAM_PATHS = ["origin.git", "clone", "ben"];

const exported = (name: string): string => `export function ${name}() {\n  return "${name}";\n}\n`;
const append = (name: string) => (text: string) => `${text}\n${exported(name)}`;
const reword = (word: string) => (text: string) => text.replace('"message', `$& ${word}`);

/**
 * Tasks 0 and 1 appended a function each, and landed. Task 3 conflicts with task 2, which waits. In the first archive,
 * task 3 is reopened on its landing base, with the conflict. In the second, its resolution waits as ticket 4.
 */
export function writeLandingBase(): void {
  const library = `${exported("message")}\n${exported("first")}`;
  const { dir, clone, agentq, ben, offer } = teamPlace({ "lib.js": library });
  offer("clone", "Zebra", "lib.js", append("zebra"));
  offer("ben", "Apple", "lib.js", append("apple"));
  ben(["land"]);
  offer("ben", "Limit", "lib.js", reword("limit"));
  offer("clone", "Advice", "lib.js", reword("advice"));
  agentq(["reopen", "3", "--with", "2"]);
  assert.match(git(clone, "cat-file", "commit", "MERGE_HEAD"), /^agentq-landing-base /m);
  archive("landing-base", dir, ...TEAM_PATHS);
  offer("clone", "Resolve", "lib.js", resolveMessage);
  archive("resolution", dir, ...TEAM_PATHS);
}

/**
 * Task 2 was resolved with task 0, and task 4 above it with task 1. Task 0 was then cancelled, and task 1 has landed.
 * The clone has noted that the landing base of task 4 holds work that will not land.
 */
export function writeStaleBase(): void {
  const { dir, clone, agentq, ben, offer } = teamPlace({ "lib.js": exported("message") });
  writeFileSync(join(dir, "ben/rival.txt"), "rival\n");
  offer("ben", "One", "a.txt", () => "one\n");
  ben(["start"]);
  offer("ben", "Limit", "lib.js", reword("limit"));
  offer("clone", "Two", "a.txt", () => "two\n");
  agentq(["reopen", "2", "--with", "0"]);
  offer("clone", "Resolve", "a.txt", () => "one\ntwo\n");
  offer("clone", "Advice", "lib.js", reword("advice"));
  agentq(["reopen", "4", "--with", "1"]);
  offer("clone", "Resolve", "lib.js", resolveMessage);
  ben(["cancel", "0"]);
  ben(["land"]);
  agentq(["status", "4"]);
  assertStored(join(clone, ".git/agentq-tasks"), '"hasStaleBase":true');
  archive("stale-base", dir, ...TEAM_PATHS);
}

/** Task 0 is reopened in the clone, with a fix. Ben has taken the repair over. */
export function writeTakenOver(): void {
  const { dir, clone, agentq, ben, offer } = teamPlace({});
  offer("clone", "Draft", "a.txt", () => "draft\n");
  agentq(["reopen", "0"]);
  writeFileSync(join(clone, "a.txt"), "by Ada\n");
  ben(["reopen", "0", "--take-over"]);
  assert.match(git(join(dir, "origin.git"), "log", "refs/weave/main/spec/repairs"), /"takenFrom"/);
  archive("taken-over", dir, ...TEAM_PATHS);
}

/**
 * Ben's tasks 0 and 1 have landed in files that the clone has edited, and the hook has told only of the first.
 * A commit hook has stopped the clone's submit, which had a check and a key.
 */
export function writeWorktreeNotes(): void {
  const { dir, clone, first, agentq, ben, offer, run } = teamPlace({ "b.txt": "b\n" });
  git(clone, "update-ref", "refs/remotes/origin/main", first);
  git(clone, "symbolic-ref", "refs/remotes/origin/HEAD", "refs/remotes/origin/main");
  offer("ben", "Told", "a.txt", () => "theirs\n");
  offer("ben", "Untold", "b.txt", () => "theirs\n");
  ben(["land"]);
  // The hook reads the queue only while a task of its worktree waits.
  offer("clone", "Waiting", "c.txt", () => "c\n");
  writeFileSync(join(clone, "a.txt"), "mine\n");
  makeHookDue(clone);
  assert.match(String(run(["hook"], { input: HOOK_EVENT })), /task 0 has landed/);
  writeFileSync(join(clone, "b.txt"), "mine\n");
  mkdirSync(join(clone, ".git/hooks"));
  writeFileSync(join(clone, ".git/hooks/pre-commit"), "#!/bin/sh\nexit 1\n", { mode: 0o755 });
  agentq(["submit", "-m", "Mine", "--key", "job", "--verify-cmd", "test -f b.txt"], 1);
  rmSync(join(clone, ".git/hooks"), { recursive: true });
  assertStored(join(clone, ".git"), '"stopped"');
  makeHookDue(clone);
  archive("worktree-notes", dir, "origin.git", "clone");
}

function makeHookDue(clone: string): void {
  writeFileSync(join(clone, ".git/agentq-due"), "");
  utimesSync(join(clone, ".git/agentq-due"), 1, 1);
}

/** By 0.5.0: two tasks failed their check. The first was discarded, and the second is the clone's HEAD. */
export function writeDiscarded(): void {
  const settings = { requires: "0.5", method: "squash" };
  const { dir, clone, agentq } = landingPlace({ "agentq.json": JSON.stringify(settings) });
  commit(clone, "Gone", { "gone.txt": "gone\n" });
  agentq(["submit", "--verify-cmd", "false"], 1);
  agentq(["sync", "--discard"]);
  commit(clone, "Refused", { "refused.txt": "refused\n" });
  agentq(["submit", "--verify-cmd", "false"], 1);
  archive("discarded", dir, "origin.git", "clone", "state");
}

/** By 0.5.0: two stacked tickets wait. The first has a title of its own. */
export function writeStack(): void {
  const { dir, clone, agentq } = landingPlace(TASK_SETTINGS);
  commit(clone, "One", { "one.txt": "one\n" });
  agentq(["submit", "--no-wait", "--title", "Titled"]);
  commit(clone, "Two", { "two.txt": "two\n" });
  agentq(["submit", "--no-wait"]);
  archive("stack", dir, "origin.git", "clone", "state");
}
