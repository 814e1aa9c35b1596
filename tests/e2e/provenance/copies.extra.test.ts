/** Git commands that copy or merge commits which have landed under other ids. */
import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir, tryGit } from "../../helpers/git.ts";
import { inTurn, size } from "../../helpers/size.ts";
import { makeAgent, runJson } from "../harness/agent.ts";
import { pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { change, follow, land, METHODS, newWorld as worldWith, question, repair } from "./world.ts";

/** A clone must keep its landed commits for git to copy them. */
const newWorld = (settings) => worldWith({ updateClone: false, ...settings });

/** Ada's two commits are squashed, and Ben deletes the file of the first. */
async function afterDeletion() {
  const world = newWorld({ method: "squash" });
  const { ada, ben } = world;
  change(ada, "Add debug", { debug: "debug\n" });
  await land(ada, "Add login", { login: "login\n" });
  await runJson(ben, ["sync"]);
  await land(ben, "Remove debug", { debug: null, news: "news\n" });
  return world;
}

/** The reflog shows no rewrite, so only the lander objects. */
async function repairAfterRefusal(agent) {
  const { reason, command } = await runJson(agent, ["submit"], 1);
  assert.equal(reason, "repeats landed commits");
  await follow(agent, command);
}

scenario("a rebased copy does not bring back what a colleague deleted", async () => {
  const { ada, files, origin } = await afterDeletion();
  git(ada.dir, "pull", "-q", "--rebase");
  const old = change(ada, "Write docs", { docs: "docs\n" });
  const outgoing = await runJson(ada, ["diff", "--outgoing"]);
  assert.deepEqual(outgoing.commits.map(({ subject }) => subject), ["Write docs"]);
  assert.deepEqual(outgoing.files.map(({ path }) => path), ["docs"]);
  const { outcome, saved } = await repair(ada);
  assert.deepEqual([outcome, git(ada.dir, "rev-parse", saved)], ["rebuilt", old]);
  await runJson(ada, ["submit"]);
  assert.deepEqual(files(), ["docs", "login", "news"]);
  assert.equal(git(origin.dir, "log", "-1", "--format=%s", "main"), "Write docs");
});

for (const pull of ["--rebase", "--no-rebase"]) {
  scenario(`without a reflog, the lander refuses the result of git pull ${pull}`, async () => {
    const { ada, files } = await afterDeletion();
    git(ada.dir, "pull", "-q", pull);
    change(ada, "Write docs", { docs: "docs\n" });
    rmSync(join(ada.dir, ".git", "logs"), { recursive: true });
    const { reason, command } = await runJson(ada, ["submit"], 1);
    assert.equal(reason, "repeats landed commits");
    await follow(ada, command);
    await runJson(ada, ["submit"]);
    assert.deepEqual(files(), ["docs", "login", "news"]);
  });
}

scenario("a landed commit can be cherry-picked on purpose", async () => {
  const { ada, files } = await afterDeletion();
  const debug = git(ada.dir, "rev-parse", "HEAD~");
  await runJson(ada, ["sync"]);
  git(ada.dir, "cherry-pick", debug);
  assert.equal((await runJson(ada, ["sync"])).outcome, "up-to-date");
  await runJson(ada, ["submit"]);
  assert.deepEqual(files(), ["debug", "login", "news"]);
});

for (const method of inTurn(0, METHODS)) {
  scenario(`a deletion survives a rebase of a waiting ticket (${method})`, async () => {
    const { origin, ada, files } = newWorld({ method });
    pushOutside(origin, { other: "x\n" });
    await land(ada, "Add login", { debug: "debug\n", login: "login\n" }, "--no-wait");
    git(ada.dir, "pull", "-q", "--rebase");
    change(ada, "Remove debug", { debug: null, news: "news\n" });
    await runJson(ada, ["wait", "0"]);
    await repair(ada);
    await runJson(ada, ["submit"]);
    assert.deepEqual(files(), ["login", "news", "other"]);
  });
}

for (const method of size(["squash"], ["merge", "squash"])) {
  scenario(`without a reflog, the lander refuses an amended commit (${method})`, async () => {
    const { ada, files } = newWorld({ method });
    change(ada, "Add login", { debug: "debug\n", login: "login\n" });
    git(ada.dir, "commit", "-q", "--amend", "--no-edit", "--date", "2020-01-01T00:00:00Z");
    await runJson(ada, ["submit"]);
    git(ada.dir, "rm", "-q", "debug");
    git(ada.dir, "commit", "-q", "--amend", "--no-edit");
    rmSync(join(ada.dir, ".git", "logs"), { recursive: true });
    const { reason, command } = await runJson(ada, ["submit"], 1);
    assert.equal(reason, "repeats landed commits");
    assert.equal(command, "agentq sync");
    assert.deepEqual((await question(ada, "sync")).paths, ["login"]);
    assert.deepEqual(files(), ["debug", "login"]);
  });
}

scenario(
  "an amended commit that is rebased onto its original does not restore a deleted file",
  async () => {
    const { ada, ben, files } = newWorld({ method: "squash", updateClone: true });
    await land(ada, "Add login", { debug: "debug\n", login: "login\n" });
    await runJson(ben, ["sync"]);
    await land(ben, "Clean up", { debug: null, other: "other\n" });
    writeFileSync(join(ada.dir, "docs"), "docs\n");
    git(ada.dir, "add", "docs");
    git(ada.dir, "commit", "-q", "--amend", "--no-edit");
    git(ada.dir, "pull", "-q", "--rebase");
    await repair(ada);
    await runJson(ada, ["submit"]);
    assert.deepEqual(files(), ["docs", "login", "other"]);
  },
);

scenario("two agents' commits with one author, date and message both land", async () => {
  const { origin, ada, ben, read } = newWorld({ method: "squash" });
  const date = "2020-01-01T00:00:00Z";
  const env = { GIT_AUTHOR_DATE: date, GIT_COMMITTER_DATE: date };
  for (const [{ dir }, list] of [[ada, "ada\none\n"], [ben, "one\nben\n"]]) {
    writeFileSync(join(dir, "list"), list);
    tryGit(dir, ["commit", "-qam", "Work", "--author", "Bot <bot@example.com>"], { env });
  }
  await runJson(ada, ["submit"]);
  // The reflog shows that Ben's rewritten commit does not come from Ada's.
  git(ben.dir, "commit", "-q", "--amend", "--no-edit");
  await runJson(ben, ["submit"]);
  assert.equal(read("list"), "ada\none\nben\n");
  assert.equal(git(origin.dir, "log", "-2", "--format=%an %s", "main"), "Bot Work\nBot Work");
});

scenario("a copy that changes nothing is no obstacle", async () => {
  const { origin, ada, files } = newWorld({ method: "squash" });
  pushOutside(origin, { other: "x\n" });
  await land(ada, "Add login", { login: "login\n" }, "--no-wait");
  git(ada.dir, "pull", "-q", "--rebase");
  await runJson(ada, ["wait", "0"]);
  await land(ada, "Write docs", { docs: "docs\n" });
  assert.deepEqual(files(), ["docs", "login", "other"]);
});

scenario("the resolution of a landed commit's conflict does not undo later work", async () => {
  const { origin, ada, read } = newWorld({ method: "squash" });
  await land(ada, "Add two", { list: "two\n" });
  pushOutside(origin, { list: "three\n" });
  change(ada, "Add login", { login: "login\n" });
  await runJson(ada, ["submit"]);
  git(ada.dir, "fetch", "-q");
  git(ada.dir, "rebase", "-q", "-X", "theirs", "--reapply-cherry-picks", "origin/main");
  change(ada, "Write docs", { docs: "docs\n" });
  await repair(ada);
  await runJson(ada, ["submit"]);
  assert.deepEqual([read("list"), read("docs")], ["three\n", "docs\n"]);
});

scenario("the conflict of a rebuild can be abandoned or resolved", async () => {
  const { origin, ada, files, read } = await afterDeletion();
  git(ada.dir, "pull", "-q", "--rebase");
  change(ada, "Write docs", { docs: "docs\n" });
  const old = change(ada, "Extend the list", { list: "one\nada\n" });
  const tip = pushOutside(origin, { list: "one\nben\n" });
  const list = join(ada.dir, "list");
  assert.deepEqual((await repair(ada, 1)).conflicts.map(({ path }) => path), ["list"]);
  assert.equal((await runJson(ada, ["sync", "--abort"])).head, old);
  assert.equal(git(ada.dir, "status", "--porcelain"), "");

  await runJson(ada, ["sync"], 1);
  assert.match(readFileSync(list, "utf8"), /^<{7} HEAD\nada\n={7}\nben\n/m);
  assert.notEqual(tryGit(ada.dir, ["commit", "--no-edit"]).status, 0);
  writeFileSync(list, "one\nben\nada\n");
  const { parents, subject } = await runJson(ada, ["commit"]);
  assert.deepEqual([parents.length, subject], [1, "Extend the list"]);
  assert.equal(git(ada.dir, "log", "-1", "--format=%s %P", parents[0]), `Write docs ${tip}`);
  await runJson(ada, ["submit"]);
  assert.deepEqual([files(), read("list")], [["docs", "login", "news"], "one\nben\nada\n"]);
});

scenario("a rebuild keeps the resolution of a merge", async () => {
  const { origin, ada, files, read } = await afterDeletion();
  git(ada.dir, "pull", "-q", "--rebase");
  change(ada, "Extend the list", { list: "one\nada\n" });
  pushOutside(origin, { list: "one\nben\n" });
  tryGit(ada.dir, ["pull", "-q", "--no-rebase"]);
  change(ada, "Merge main", { list: "one\nben\nada\n", extra: "x\n" });
  await repair(ada);
  await runJson(ada, ["submit"]);
  assert.deepEqual([files(), read("list")], [["extra", "login", "news"], "one\nben\nada\n"]);
});

for (const method of size(["rebase"], ["squash", "rebase"])) {
  scenario(`a stack that landed by ${method} is known on a new origin`, async () => {
    const { origin, ada } = newWorld({ method });
    pushOutside(origin, { other: "x\n" });
    for (const text of ["1\n", "2\n"]) await land(ada, `Write ${text}`, { a: text });
    const moved = tempDir();
    git(moved, "init", "-q", "--bare", "-b", "main");
    git(makeAgent(origin).dir, "push", "-q", moved, "main");
    git(ada.dir, "remote", "set-url", "origin", moved);
    await land(ada, "Write 3", { a: "3\n" });
    assert.equal(git(moved, "show", "main:a"), "3");
  });
}

scenario("a merge by git is corrected even if another file was resolved by hand", async () => {
  const { origin, ada, files, read } = await afterDeletion();
  change(ada, "Extend the list", { list: "one\nada\n" });
  pushOutside(origin, { list: "one\nben\n" });
  tryGit(ada.dir, ["pull", "-q", "--no-rebase"]);
  change(ada, "Merge main", { list: "one\nben\nada\n" });
  await repairAfterRefusal(ada);
  await runJson(ada, ["submit"]);
  assert.deepEqual([files(), read("list")], [["login", "news"], "one\nben\nada\n"]);
});

scenario("an amend of a landed merge becomes a commit of its own", async () => {
  const { origin, ada, files } = newWorld({ method: "merge" });
  pushOutside(origin, { other: "x\n" });
  await land(ada, "Add login", { debug: "debug\n", login: "login\n" });
  await runJson(ada, ["sync"]);
  git(ada.dir, "rm", "-q", "debug");
  git(ada.dir, "commit", "-q", "--amend", "--no-edit");
  await repair(ada);
  await runJson(ada, ["submit"]);
  assert.deepEqual(files(), ["login", "other"]);
});

scenario("a rebuild with a conflict keeps a waiting ticket's commit apart", async () => {
  const { origin, ada, files } = await afterDeletion();
  await runJson(ada, ["sync"]);
  await land(ada, "Add notes", { notes: "notes\n" }, "--no-wait");
  pushOutside(origin, { leak: "placeholder\n" });
  await runJson(ada, ["sync"]);
  change(ada, "Extend the list", { list: "one\nada\n" });
  git(origin.dir, "update-ref", "refs/heads/main", "main~");
  pushOutside(origin, { list: "one\nben\n" });
  await runJson(ada, ["sync"], 1);
  change(ada, "Extend the list", { list: "one\nben\nada\n" });
  change(ada, "Replace notes", { notes: null, docs: "docs\n" });
  await runJson(ada, ["wait", "2"]);
  await repair(ada);
  // The deletion undoes a whole ticket, so the gate asks whether that is intended.
  const { report } = await runJson(ada, ["submit"], 1);
  await follow(ada, /agentq submit --accept \w+/.exec(report)[0]);
  assert.deepEqual(files(), ["docs", "login", "news"]);
});
